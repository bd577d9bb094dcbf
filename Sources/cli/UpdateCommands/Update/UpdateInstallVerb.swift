package import ArgumentParser
internal import Base
internal import ClusterQueries
package import CommandBase
internal import UpdateOperations
internal import Wire

package struct UpdateInstallVerb: Verb {
    package static let examples = [
        Example(
            "Send a release to a machine", "martlet update install martlet-2.update --machine m1")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "install", "Write a release bundle or a delta to a machine's passive slot.",
            more: """
                The machine verifies the signature, writes the slot, reads it back and makes it boot \
                next, with three tries. It does not reboot. The release that was in that slot is \
                lost; the running one is not touched. --timeout applies to each MiB, and defaults to 10m.
                """)
    }

    @Argument(help: "The local path of the release bundle.") package var file: String
    @Flag(help: "Accept a version below the highest that the machine has run.") package
        var allowDowngrade = false
    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let upload = try CommandError.mapping(
            BundleUpload(file, installs: true, allowsDowngrade: allowDowngrade))
        let answers = try target.resolveAll(session).map { machine in
            UpdateAnswer(
                target: machine,
                result: Result { () throws(CommandError) in try send(upload, to: machine, session) }
            )
        }
        try target.report(answers, "install '\(file)' on", session) {
            $0.text {
                "installed \($1.nextSlot?.title ?? "it") on \($0.name). Start it with 'martlet update reboot\(target.arguments)'"
            }
        }
    }

    private func send(_ upload: BundleUpload, to machine: UpdateTarget, _ session: CommandContext)
        throws(CommandError) -> UpdateStatusResponse
    {
        let client = try [machine].client(session)
        let timeout = globalOptions.timeout?.span ?? UpdateLimits.installPart
        let progress = ProgressReporter(session, "installing", unit: .bytes) {
            (upload.sent, upload.size, 0)
        }
        defer { progress.end() }
        return try OperationRunner(session).wait {
            upload.send(to: machine, through: client, partTimeout: timeout, then: $0)
        }
    }
}

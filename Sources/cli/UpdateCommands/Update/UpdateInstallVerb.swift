package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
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
        let upload = try BundleUpload(file, installs: true, allowsDowngrade: allowDowngrade)
        let answers = try target.resolveAll(session).map { machine in
            UpdateAnswer(
                target: machine,
                result: Result { () throws(CommandError) in try upload.send(to: machine, session) })
        }
        try target.report(answers, "install '\(file)' on", session) {
            $0.text {
                "installed \($1.nextSlot?.title ?? "it") on \($0.name). Start it with 'martlet update reboot\(target.arguments)'"
            }
        }
    }
}

/// Sends a local file to a machine in parts, for its passive slot or for its cache.
struct BundleUpload {
    private let file: String
    private let size: Int64
    private let installs: Bool
    private let allowsDowngrade: Bool

    init(_ file: String, installs: Bool, allowsDowngrade: Bool = false) throws(CommandError) {
        let descriptor = try Descriptor.openToRead(file)
        defer { Descriptor.close(descriptor) }
        guard let size = Descriptor.size(of: descriptor) else {
            throw .failed("cannot install '\(file)': it is not a regular file")
        }
        self.file = file
        self.size = size
        self.installs = installs
        self.allowsDowngrade = allowsDowngrade
    }

    /// The error has only the reason.
    func send(to target: UpdateTarget, _ session: CommandContext) throws(CommandError)
        -> UpdateStatusResponse
    {
        let descriptor = try Descriptor.openToRead(file)
        defer { Descriptor.close(descriptor) }
        let line = try target.connect(session)
        defer { line.close() }
        var sent: Int64 = 0
        let progress = ProgressReporter(
            session, installs ? "installing" : "uploading", unit: .bytes
        ) { (sent, size, 0) }
        defer { progress.end() }
        let timeout = session.globalOptions.timeout?.span ?? UpdateLimits.installPart
        while true {
            let bytes = try read(descriptor, remaining: size - sent)
            let part = UpdateInstallRequest(
                offset: UInt64(sent), bytes: bytes, size: UInt64(size),
                allowDowngrade: allowsDowngrade)
            let status = try session.awaitUpdate {
                (installs ? line.install : line.upload)(part, timeout, $0)
            }
            .mapError { CommandError.failed(target.reason($0)) }.get()
            sent += Int64(bytes.count)
            if sent == size { return status }
        }
    }

    private func read(_ descriptor: Int32, remaining: Int64) throws(CommandError) -> [UInt8] {
        guard remaining > 0 else { return [] }
        let bytes = try Descriptor.read(
            from: descriptor, limit: min(UpdateLimits.part, Int(remaining))
        )
        .mapError { CommandError.failed("cannot read the file: \($0.message)") }.get()
        guard !bytes.isEmpty else { throw .failed("the file shrank while it was read") }
        return bytes
    }
}

package import ArgumentParser
internal import Base
internal import Client
internal import Wire

package struct UpdateInstallVerb: Verb {
    package static let examples = [
        Example(
            "Send a release to a machine", "martlet update install martlet-2.update --machine m1")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "install", "Write a release bundle to a machine's passive slot.",
            more: """
                The machine verifies the signature, writes the slot, reads it back and makes it boot \
                next, with three tries. The release that was in that slot is lost; the running one is \
                not touched. --timeout applies to each MiB, and defaults to 10m.
                """)
    }

    @Argument(help: "The local path of the release bundle.") package var file: String
    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let descriptor = try Descriptor.openToRead(file)
        defer { Descriptor.close(descriptor) }
        guard let size = Descriptor.size(of: descriptor) else {
            throw .failed("cannot install '\(file)': it is not a regular file")
        }
        let target = try target.resolve(session)
        let status = try upload(descriptor, size: size, to: target, session)
        session.print(
            status.json,
            or: "installed \(status.nextSlot?.title ?? "it") on \(target.name). Start it with "
                + "'martlet update reboot\(self.target.arguments)'")
    }

    private func upload(
        _ descriptor: Int32, size: Int64, to target: UpdateTarget, _ session: CommandContext
    ) throws(CommandError) -> UpdateStatusResponse {
        let line = try target.connect(session)
        defer { line.close() }
        var sent: Int64 = 0
        let progress = ProgressReporter(session, "installing", unit: .bytes) { (sent, size, 0) }
        defer { progress.end() }
        let timeout = globalOptions.timeout?.span ?? UpdateLimits.installPart
        while true {
            let bytes = try read(descriptor, remaining: size - sent)
            let part = UpdateInstallRequest(offset: UInt64(sent), bytes: bytes, size: UInt64(size))
            let status = try session.awaitUpdate { line.install(part, within: timeout, then: $0) }
                .mapError { target.commandError("install '\(file)' on \(target.name)", $0) }.get()
            sent += Int64(bytes.count)
            if sent == size { return status }
        }
    }

    private func read(_ descriptor: Int32, remaining: Int64) throws(CommandError) -> [UInt8] {
        guard remaining > 0 else { return [] }
        let bytes = try Descriptor.read(
            from: descriptor, limit: min(UpdateLimits.part, Int(remaining))
        )
        .mapError { CommandError.failed("cannot read '\(file)': \($0.message)") }.get()
        guard !bytes.isEmpty else {
            throw .failed("cannot install '\(file)': it shrank while it was read")
        }
        return bytes
    }
}

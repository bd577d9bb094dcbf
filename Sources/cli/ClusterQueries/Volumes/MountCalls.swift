internal import Base
package import CommandBase
internal import Tickets
package import VolumeFiles
package import Volumes
package import Wire

/// Compares and edits one machine's volume of a relative mount.
package struct MountCalls {
    private let name: VolumeName
    private let shell: MachineShell
    private let project: String?

    /// The machine says nothing while it reads the files.
    private static let silence = Instant.Span.seconds(3_600)

    /// With a `project`, the calls need only its role, and no shell.
    package init(_ name: VolumeName, on shell: MachineShell, as project: String?) {
        (self.name, self.shell, self.project) = (name, shell, project)
    }

    package var machine: String { shell.machine }

    private func start(_ verb: MountHelper.Call, _ listings: [MountEntry]...) throws(CommandError)
        -> ShellCall
    {
        let call = try ShellCall(
            (project == nil ? ["martlet-scheduler"] : []) + MountHelper.arguments(verb, name),
            project.map(Ticket.Purpose.project) ?? .shell, on: shell, silence: MountCalls.silence)
        for entries in listings { try write(entries, to: call) }
        return call
    }

    private func write(_ entries: [MountEntry], to call: ShellCall) throws(CommandError) {
        try call.write(Frames.encode(MountListing(entries: entries).encoded))
    }

    private func listing(from call: ShellCall) throws(CommandError) -> [MountEntry] {
        var bytes: [UInt8] = []
        while case let more = try call.read(), !more.isEmpty { bytes += more }
        try call.finish()
        guard let listing = try? MountListing(decoding: bytes.span) else {
            throw .failed("'\(machine)' has not sent a list of files")
        }
        return listing.entries
    }

    /// What the workstation had at the last deployment; nil if the machine does not have the volume.
    package func sent() throws(CommandError) -> [MountEntry]? {
        let call = try start(.sent)
        let exit = try call.exit()
        guard exit.code != UInt32(MountHelper.missingCode) else { return nil }
        if exit.code == 0, !exit.message.isEmpty {
            shell.session.note("warning: on '\(machine)', \(exit.message)")
        }
        return try listing(from: call)
    }

    /// What the volume has at the paths of these entries.
    package func inspect(_ entries: [MountEntry]) throws(CommandError) -> [MountEntry] {
        try listing(from: start(.inspect, entries.map { MountEntry(path: $0.path) }))
    }

    /// Makes the edits, and records `local` as sent.
    package func send(_ edits: [MountMerge.Edit], from tree: MountTree, local: [MountEntry])
        throws(CommandError)
    {
        let call = try start(.edit, edits.map(\.present), edits.map(\.local))
        for entry in edits.map(\.local) where entry.isFile {
            let next = try CommandError.describing { try tree.reader(of: entry.path) }
            while case let bytes = try CommandError.describing(next),
                try call.write(Frames.encode(bytes)), !bytes.isEmpty
            {}
        }
        try write(local, to: call)
        try call.finish()
    }
}

extension CommandError {
    /// For errors that have their own message.
    package static func describing<Value>(_ body: () throws -> Value) throws(CommandError) -> Value
    {
        do { return try body() } catch { throw .failed("\(error)".printable) }
    }
}

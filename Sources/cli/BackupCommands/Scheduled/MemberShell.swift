internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
internal import CommandBase
internal import ObjectStorage
internal import Tickets
internal import Wire

/// What backups do on a member's machine.
extension MachineShell {
    /// The members whose machines are online, by name.
    static func members(_ session: CommandContext) throws(CommandError) -> [MachineShell] {
        let view = try session.read(ClusterReader([.machines], in: nil), "read the machines").view
        let answer: MemberListResponse = try session.call("list the members") {
            $0.members(session.retryPolicy, then: $1)
        }
        return answer.members.map { view.machines.machine(ofMember: $0.name, at: $0.peerAddress) }
            .filter { view.machines[$0] != nil }.sorted()
            .map { MachineShell($0, view, session) }
    }

    static func volumeBackupMember(_ session: CommandContext) throws(CommandError) -> MachineShell?
    {
        try members(session).first { $0.view.machines[$0.machine]?.copiesVolumes == true }
    }

    /// Returns what `martlet backup run --json` prints there, or nil if the member's release has no
    /// such command.
    func runBackup(_ options: [String], silence: Instant.Span = .seconds(1_800))
        throws(CommandError) -> JSON?
    {
        var output: [UInt8] = []
        let exit = try run(
            Ticket.backupCommand + ["--json"] + options, silence: silence
        ) {
            output += $0
            return output.count <= Limits.remoteResult
        }
        if exit.code == 2 { return nil }
        guard exit.code == 0 else { throw .failed("on '\(machine)': \(exit.message)") }
        if !exit.message.isEmpty { session.note("on '\(machine)': \(exit.message)") }
        return (try? JSON(parsing: output)) ?? .null
    }

    func place(_ directory: String) -> BackupPlace {
        BackupPlace("\(machine):\(directory)", RemoteDirectory(path: directory, shell: self))
    }
}

/// A directory on a member.
private struct RemoteDirectory: ObjectSource {
    let path: String
    let shell: MachineShell

    func list(prefix: String) throws(StorageFailure) -> [StoredObject] {
        var output: [UInt8] = []
        let tests = ["-maxdepth", "1", "-type", "f", "-name", prefix + "*"]
        try run(["find", "-H", path] + tests + ["-printf", #"%s/%f\0"#]) {
            output += $0
            return true
        }
        return output.split(separator: 0).compactMap { line in
            let parts = String(decoding: line, as: UTF8.self).split(separator: "/")
            guard parts.count == 2, let size = Int(parts[0]) else { return nil }
            return StoredObject(name: String(parts[1]), size: size)
        }.sorted { $0.name < $1.name }
    }

    func get(_ name: String, receive: ([UInt8]) -> Bool) throws(StorageFailure) {
        try run(["cat", "\(path)/\(name)"], receive: receive)
    }

    private func run(_ arguments: [String], receive: ([UInt8]) -> Bool) throws(StorageFailure) {
        let exit: MachineShell.Exit
        do throws(CommandError) { exit = try shell.run(arguments, receive: receive) } catch {
            throw StorageFailure(error.message)
        }
        guard exit.code == 0 else { throw StorageFailure(exit.message) }
    }
}

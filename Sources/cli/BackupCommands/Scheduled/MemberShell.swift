internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import ObjectStorage
internal import Tickets
internal import UserOperations
internal import Wire

/// Runs commands on a member's machine, as `martlet machine shell` does.
struct MemberShell {
    struct Exit {
        let code: UInt32
        /// Its standard error as one line, without the program's name.
        let message: String
    }

    let machine: String
    private let view: ClusterView
    private let session: CommandContext

    /// The members whose machines are online, by name.
    static func all(_ session: CommandContext) throws(CommandError) -> [MemberShell] {
        let view = try session.read(ClusterReader([.machines], in: nil), "read the machines").view
        let answer: MemberListResponse = try session.call("list the members") {
            $0.members(session.retryPolicy, then: $1)
        }
        return answer.members.map { view.machines.machine(ofMember: $0.name, at: $0.peerAddress) }
            .filter { view.machines[$0] != nil }.sorted()
            .map { MemberShell(machine: $0, view: view, session: session) }
    }

    /// `receive` gets the standard output, and returns false to end the command.
    func run(_ arguments: [String], receive: ([UInt8]) -> Bool) throws(CommandError) -> Exit {
        let address = try CommandError.mapping(view.agentAddress(of: machine))
        var (output, errors) = ([UInt8](), [UInt8]())
        var outcome: Result<UInt32, ClientFailure>?
        let call = TicketedCall(
            try session.client(), to: address, .shell, on: machine,
            CallTicket(arguments: arguments),
            onOutput: { part in
                output += part.output
                errors += part.errors.prefix(Limits.remoteErrors - errors.count)
            }, then: { outcome = $0 })
        defer { call.cancel() }
        let silence = session.globalOptions.timeout?.span ?? Limits.remoteSilence
        while outcome == nil || !output.isEmpty {
            guard session.loop.run(for: silence, until: { outcome != nil || !output.isEmpty })
            else {
                throw .failed("'\(machine)' has not finished in time. Try a longer --timeout")
            }
            guard receive(exchange(&output, with: [])) else {
                throw .failed("the transfer was stopped")
            }
        }
        switch outcome! {
        case .success(let code): return Exit(code: code, message: Self.line(errors))
        case .failure(let failure):
            throw CommandError(
                .agent("run a command on '\(machine)'", on: machine, address, failure), session)
        }
    }

    private static func line(_ errors: [UInt8]) -> String {
        String(decoding: errors, as: UTF8.self).split(separator: "\n")
            .map { String($0.trimmingPrefix("martlet: ")).printable }.joined(separator: "; ")
    }

    /// Returns what `martlet backup run --json` prints there, or nil if the member's release has no
    /// such command. Without HOME it reads the machine's config file, and not one of root's own.
    func runBackup(_ options: [String]) throws(CommandError) -> JSON? {
        var output: [UInt8] = []
        let exit = try run(["env", "-u", "HOME", "martlet", "backup", "run", "--json"] + options) {
            output += $0
            return output.count <= Limits.remoteErrors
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
    let shell: MemberShell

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
        let exit: MemberShell.Exit
        do throws(CommandError) { exit = try shell.run(arguments, receive: receive) } catch {
            throw StorageFailure(error.message)
        }
        guard exit.code == 0 else { throw StorageFailure(exit.message) }
    }
}

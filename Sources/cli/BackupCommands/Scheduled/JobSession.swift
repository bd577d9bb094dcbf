internal import BackupOperations
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Tickets
internal import UnitFiles
internal import Volumes
internal import Wire

/// Lends a command's connections to the jobs of `BackupOperations`.
final class JobSession: BackupSession {
    private let context: CommandContext
    private lazy var thread = BlockingCalls(context)

    init(_ context: CommandContext) { self.context = context }

    var loop: Loop { context.loop }
    var retryPolicy: CallPolicy { context.retryPolicy }

    func client() throws -> Client { try context.client() }

    func call<Answer>(_ what: String, _ begin: (Client, @escaping Client.Then<Answer>) -> Void)
        throws -> Answer
    {
        try context.call(what, begin)
    }

    func readKey(_ key: [UInt8], _ what: String) throws -> KeyValue? {
        try context.readKey(key, what)
    }

    func blocking<Value>(_ body: @escaping () throws -> Value) throws -> Value {
        try thread.run { Result { try body() } }.get()
    }

    func volumeView() throws -> ClusterView { try VolumeClient(context).view }

    func runBackupCommand(_ command: String, in unit: UnitName, on machine: String) throws {
        let exit = try MachineShell(machine, try volumeView(), context).run(
            ["/bin/sh", "-c", "exec </dev/null >/dev/null; " + command], as: .exec(unit),
            silence: Limits.backupCommand
        ) { _ in true }
        guard exit.code != 0 else { return }
        throw CommandError.failed(
            "BackupCommand= of '\(unit)' exited with \(exit.code): \(exit.message)")
    }

    func export(_ group: VolumeGroup, receive: ([UInt8]) throws -> Void) throws {
        try VolumeClient(context).export(group.data, from: group.machine, pause: group.exportPause)
        {
            bytes throws(CommandError) in try job(receive(bytes))
        }
    }

    func lossHistory(of group: VolumeGroup) throws -> LossHistory {
        try VolumeClient(context).lossHistory(of: group)
    }

    func dumpOnMember(_ request: [UInt8]) throws -> ByteSource {
        guard let member = try MachineShell.volumeBackupMember(context) else {
            throw CommandError.failed("no member is online to read it instead")
        }
        let stream = try RemoteStream(
            Ticket.backupCommand + ["--dump"], request: request, on: member,
            silence: Limits.volumeBackups)
        return { try stream.read() }
    }
}

extension CommandError: BackupError {}

/// Returns the value of a call into `BackupOperations`, or throws its error as the command's.
func job<Value>(_ value: @autoclosure () throws -> Value) throws(CommandError) -> Value {
    do { return try value() } catch {
        throw error as? CommandError ?? .failed(BackupFailure(error).message.printable)
    }
}

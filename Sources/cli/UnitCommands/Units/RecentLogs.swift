internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import UnitFiles
internal import UserOperations
internal import Wire

extension CommandContext {
    /// A unit's most recent log lines from each of its machines that accepts remote calls.
    func lastLines(_ name: UnitName, _ count: UInt32, _ view: ClusterView) throws(CommandError)
        -> [String]
    {
        var text: [UInt8] = []
        let reader = JournalReader(
            try OperationRunner(self).caller(), name, CallTicket(lines: count)
        ) { text += $0 }
        defer { reader.close() }
        reader.connect(at: view)
        _ = loop.run(for: CommandBase.Limits.memberTimeout) { reader.isDone }
        for failure in reader.failures { note(CommandError(failure, self).message) }
        return String(decoding: text, as: UTF8.self).split(separator: "\n").map(String.init)
    }
}

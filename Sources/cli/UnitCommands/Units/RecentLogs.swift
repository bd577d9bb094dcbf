internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Logs
internal import UnitFiles
internal import UserOperations
internal import Wire

extension CommandContext {
    /// A unit's most recent log lines, from those of its machines that accept remote calls.
    func lastLines(_ name: UnitName, _ count: UInt32, _ view: ClusterView) throws(CommandError)
        -> [String]
    {
        var lines: [String] = []
        let reader = JournalReader(
            try OperationRunner(self).caller(), [.unit(name)],
            CallTicket(lines: count, journal: JournalRequest(withSystem: true)), on: .current)
        defer { reader.close() }
        reader.onLines = { lines += $0.flatMap(\.journalTexts) }
        reader.onGap = { [self] in note(CommandError($0.error, self).message) }
        reader.start(at: view)
        _ = loop.run(for: CommandBase.Limits.memberTimeout) { reader.isDone }
        if let failure = reader.failure { note(CommandError(failure, self).message) }
        return lines
    }
}

package import Base
package import ClusterOperations
package import CommandBase
internal import EventLoop

extension ClusterMirror {
    private static let reminder = Instant.Span.seconds(10)

    /// Waits until `isOver` returns true, and returns false if the time is up first. Every ten
    /// seconds, it says why the view is out of date, or else calls `remind`.
    package func follow(
        _ what: String, in session: CommandContext, for span: Instant.Span?,
        remind: () -> Void = {}, until isOver: () -> Bool
    ) -> Bool {
        let (loop, refusals) = (session.loop, RefusalNotes(session))
        defer { refusals.close() }
        let end = span.map { loop.now + $0 } ?? .never
        while !loop.run(for: min(Self.reminder, end.since(loop.now)), until: isOver) {
            guard loop.now < end, !loop.isStopping else { return false }
            if let staleness {
                session.note("cannot follow \(what): \(staleness); retrying")
            } else {
                remind()
            }
        }
        return true
    }
}

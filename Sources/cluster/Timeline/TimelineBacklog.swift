package import Base

/// The events that wait to be written. Every candidate for leader keeps one, so that a new leader can
/// write the events that the old one missed, such as the loss of its own machine.
package struct TimelineBacklog: Sendable {
    private typealias Item = (entry: TimelineRecorder.Entry, since: Instant)

    private var waiting: [Item] = []
    private var writing: [Item] = []
    private var writtenSinceTrim = TimelineBacklog.trimInterval

    /// A burst of more changes than this loses its oldest events.
    private static let limit = 1_000
    private static let retention = Instant.Span.seconds(60)
    private static let batch = 100
    private static let trimInterval = 200

    package init() {}

    /// False while a batch is being written.
    package var hasWork: Bool { !waiting.isEmpty && writing.isEmpty }

    package mutating func add(_ entries: [TimelineRecorder.Entry], at now: Instant) {
        waiting += entries.map { ($0, now) }
        waiting.removeFirst(max(0, waiting.count - TimelineBacklog.limit))
    }

    /// The entries to write now. Unless it is empty, `finishBatch` must follow.
    package mutating func beginBatch(at now: Instant) -> [TimelineRecorder.Entry] {
        waiting.removeAll { now.since($0.since) > TimelineBacklog.retention }
        guard hasWork else { return [] }
        writing = Array(waiting.prefix(TimelineBacklog.batch))
        waiting.removeFirst(writing.count)
        return writing.map(\.entry)
    }

    /// Returns whether the stored events should now be trimmed to `Timeline.capacity`.
    package mutating func finishBatch(succeeded: Bool) -> Bool {
        if succeeded { writtenSinceTrim += writing.count } else { waiting = writing + waiting }
        writing = []
        guard succeeded, writtenSinceTrim >= TimelineBacklog.trimInterval else { return false }
        writtenSinceTrim = 0
        return true
    }
}

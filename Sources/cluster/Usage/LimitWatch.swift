package import Base
package import Wire

/// Decides which limits of one confined namespace count as reached on a machine.
package struct LimitWatch: Equatable, Sendable {
    /// What the kernel says of the namespace.
    package struct Reading: Equatable, Sendable {
        /// How often its own limits have refused it memory, and a process.
        package var memoryRefusals: UInt64 = 0
        package var processRefusals: UInt64 = 0
        /// What its quota still takes; nil if it has none.
        package var freeBytes: UInt64?
        package var freeFiles: UInt64?
        package var lacksQuota = false

        package init() {}
    }

    /// A refusal is over at once, so it is reported for this long, unless the limit changes.
    private static let memory = Instant.Span.seconds(300)

    private struct Counter: Equatable {
        var count: UInt64?
        /// The limit and the time of the last refusal.
        var limit: UInt64 = 0
        var time: Instant?

        mutating func isReached(_ new: UInt64, limit current: UInt64, at now: Instant) -> Bool {
            if new > count ?? new { (limit, time) = (current, now) }
            count = new
            return current > 0 && limit == current
                && time.map { now.since($0) < LimitWatch.memory } == true
        }
    }

    private var kills = Counter()
    private var forks = Counter()

    package init() {}

    /// The refusals of the first reading may be old, and do not count.
    package mutating func observe(
        _ reading: Reading, of namespace: String, _ limits: Confinement, at now: Instant
    ) -> [ReachedLimit] {
        let (processes, files) = (UInt64(limits.processes), limits.disk / UnitSlices.bytesPerFile)
        let isShort = { (free: UInt64?, limit: UInt64) in limit > 0 && free ?? .max <= limit / 50 }
        let all = [
            (
                "memory", limits.memory,
                kills.isReached(reading.memoryRefusals, limit: limits.memory, at: now)
            ),
            (
                "processes", processes,
                forks.isReached(reading.processRefusals, limit: processes, at: now)
            ),
            ("disk", limits.disk, isShort(reading.freeBytes, limits.disk)),
            ("files", files, isShort(reading.freeFiles, files)),
        ]
        let unenforced = ReachedLimit(
            namespace: namespace, resource: "disk", limit: limits.disk, unenforced: true)
        return all.filter(\.2).map {
            ReachedLimit(namespace: namespace, resource: $0.0, limit: $0.1)
        }
            + (reading.lacksQuota && limits.disk > 0 ? [unenforced] : [])
    }
}

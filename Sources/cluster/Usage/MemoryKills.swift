/// Counts the processes of one unit that the kernel has killed for lack of memory, over all of its runs.
///
/// systemd reports only the exit status for a container, because podman has its own cgroups.
package struct MemoryKills: Equatable, Sendable {
    package private(set) var total: UInt32 = 0
    /// Those of this run, and the count of the unit's slice when the run began.
    private var own: UInt64 = 0
    private var sliceAtStart: UInt64?

    package init() {}

    package mutating func beginRun(slice: UInt64?) { (own, sliceAtStart) = (0, slice) }

    /// Takes `oom_kill` of the unit's `memory.events`.
    package mutating func observe(_ count: UInt64) {
        total &+= UInt32(clamping: count - min(count, own))
        own = count
    }

    /// systemd's account of a failure, with its cause if that is a lack of memory. `count` is nil if the
    /// unit's cgroup is gone already. Then a kill that its slice has counted during the run is its own.
    package mutating func explain(_ failure: String, count: UInt64?, slice: UInt64?) -> String {
        let isNamed = failure.contains("result 'oom-kill'")
        guard
            isNamed || failure.contains("exited with status 137")
                || failure.contains("killed by signal 9 ")
        else { return failure }
        if let count {
            observe(count)
        } else if own == 0, isNamed || slice ?? 0 > sliceAtStart ?? .max {
            observe(1)
        }
        return own == 0 && !isNamed ? failure : "killed: out of memory"
    }
}

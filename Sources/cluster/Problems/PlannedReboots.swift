internal import Base
internal import ClusterModel
internal import Wire

/// The coordinated reboots that are under way and have not overrun.
struct PlannedReboots {
    /// The machines that hold the reboot lock.
    private(set) var machines: Set<String> = []
    /// Whether any machine holds the lock, or is being drained for it.
    private(set) var isAnyUnderWay = false

    init(_ view: ClusterView, at now: Instant) {
        let seconds = UInt64(view.activeRollout?.rebootSeconds ?? 0)
        let limit = seconds == 0 ? Limits.reboot : .seconds(seconds)
        for (machine, lock) in view.rebootLocks {
            guard now.since(Instant(nanoseconds: max(lock.granted, lock.asked))) < limit else {
                continue
            }
            if lock.granted != 0 { machines.insert(machine) }
            if lock.granted != 0 || view.machines[machine] != nil { isAnyUnderWay = true }
        }
    }
}

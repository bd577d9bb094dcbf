internal import Base
internal import ClusterModel
internal import Volumes
internal import Wire

/// For how long the units of a group of volumes have been down, as far as this leader has seen it.
struct Downtime {
    private struct Outage {
        let start: Instant
        var end: Instant
    }

    /// The unannounced absences of their machine that reach into `Limits.dropoutWindow`.
    private var outages: [Outage] = []
    /// The ID of the standby copy that `stopped` is about.
    private var copy: UInt64?
    /// Since that copy was made.
    private(set) var stopped = Instant.Span.seconds(0)
    /// The time of the last step, if the units were down then.
    private var lastSeenDown: Instant?

    /// How long their machine has lately been offline, in all.
    func recentAbsence(at now: Instant) -> Instant.Span {
        let ago = { (time: Instant) in min(now.since(time), Limits.dropoutWindow).nanoseconds }
        let parts = outages.map { ago($0.start) - ago($0.end) }
        return Instant.Span(nanoseconds: parts.reduce(0, +))
    }

    /// Call it in each step. Only the time between two steps that both find the units down counts.
    mutating func observe(_ group: VolumeGroup, _ standby: VolumeCopy?, _ draft: Draft) {
        let now = draft.context.now
        outages.removeAll { now.since($0.end) >= Limits.dropoutWindow }
        let isOffline = !group.isOnline(draft.view.machines)
        if isOffline, !draft.isRebooting(group.machine) {
            if draft.duration(of: "dropped out \(group.machine)") == .seconds(0) || outages.isEmpty
            {
                outages.append(Outage(start: now, end: now))
            }
            outages[outages.count - 1].end = now
        }
        let last = exchange(&lastSeenDown, with: nil)
        if exchange(&copy, with: standby?.id) != standby?.id { stopped = .seconds(0) }
        guard isOffline || Downtime.isStopped(group, draft) else { return }
        lastSeenDown = now
        guard let last, now.since(last) <= Limits.gap else { return }
        stopped.nanoseconds += now.since(last).nanoseconds
    }

    private static func isStopped(_ group: VolumeGroup, _ draft: Draft) -> Bool {
        group.data.units.allSatisfy { unit in
            guard let location = draft.location(of: unit, on: group.machine) else { return true }
            return ["inactive", "failed"].contains(location.report?.active)
        }
    }
}

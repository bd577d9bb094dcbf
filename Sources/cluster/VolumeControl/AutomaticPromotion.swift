internal import Base
internal import ClusterModel
internal import Placement
internal import UnitFiles
internal import Volumes
internal import Wire

/// Decides whether the standby copy of a group takes over by `promote=`, while its machine is offline.
struct AutomaticPromotion {
    enum Verdict: Equatable {
        case wait
        case promote(VolumeCopy)
        /// It will not happen as things are. The reason stays the same for as long as it holds.
        case refuse(String)
    }

    let group: VolumeGroup
    /// The value of `promote=`.
    let limit: Instant.Span
    let downtime: Downtime
    let draft: Draft

    /// `absence` is how long this leader has seen the machine offline without a break.
    func verdict(on standby: VolumeCopy?, after absence: Instant.Span) -> Verdict {
        let isRebooting = draft.isRebooting(group.machine)
        guard absence >= (isRebooting ? Limits.away : Limits.dropout) else { return .wait }
        guard let standby else { return .refuse("there is no standby copy") }
        if let reason = obstacle(to: standby, absence) { return .refuse(reason) }
        let isDue = max(absence, downtime.recentAbsence(at: draft.context.now)) >= Limits.lost
        return isDue ? .promote(standby) : .wait
    }

    private func obstacle(to standby: VolumeCopy, _ absence: Instant.Span) -> String? {
        let copy = "the copy on '\(standby.machine)'"
        if draft.isInDoubt(group) { return "the store was restored, and \(copy) may be outdated" }
        if let anchor = group.anchor { return anchor }
        if draft.view.runningUnits(of: group).isEmpty { return "no service needs it" }
        if standby.contents.volumes != group.data.volumes {
            return "\(copy) is not of the volumes that the units have now"
        }
        if !standby.fenced || !draft.isFenced(group) {
            return "the units may still run on '\(group.machine)', which is not known to have "
                + "their present files with Exclusive=yes"
        }
        if lag(of: standby, absence) > limit {
            return "\(copy) may lack the writes of more than \(limit.words), "
                + "which is the limit of promote="
        }
        return draft.view.machines.has(standby.machine, id: standby.machineID)
            ? nil : "'\(standby.machine)', which has the standby copy, is offline too"
    }

    /// For how long the units can have run since the copy was made. An earlier leader may have
    /// recorded when the present outage began.
    private func lag(of standby: VolumeCopy, _ absence: Instant.Span) -> Instant.Span {
        let now = Instant(nanoseconds: draft.context.time)
        let began = draft.view.outages[group.machine].flatMap {
            $0.isOffline ? $0.beginnings.last : nil
        }
        let recorded = began.map { now.since(Instant(nanoseconds: UInt64(clamping: $0))) }
        let stopped = max(downtime.stopped, absence, recorded ?? absence)
        return now.since(Instant(nanoseconds: standby.time) + stopped)
    }
}

extension Draft {
    /// Whether the machine has the reboot lock, or has announced a plain reboot.
    func isRebooting(_ machine: String) -> Bool {
        view.holdsRebootLock(machine) || work.hasAnnouncedReboot(machine)
    }
}

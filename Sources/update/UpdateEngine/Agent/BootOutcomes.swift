internal import Base
internal import BootSlots
internal import ClusterModel
internal import Omaha
internal import ReleaseBundle
package import Wire

/// Brings the journal up to date with what the slots show, and reports both.
extension UpdateAgent {
    mutating func settle(_ view: MachineView) {
        let table = view.table
        if journal.pending?.version == table.runningRelease, journal.pending?.booted == 0 {
            journal.pending?.booted = view.time
        }
        guard !table.isTrialBoot else { return }
        if let pending = journal.pending { settle(pending, view) }
        if table.state(of: table.passive) == .bad, let entry = table.entry(of: table.passive) {
            journal.reject(entry.release)
        }
        if view.staged == nil || view.startsTrial { journal.followsRollback = false }
        restoreFloor(view)
        journal.floor = floor(view)
        settleOffer(view)
        if let cluster = view.cluster, cluster.rebootLocks[view.name] == nil {
            journal.baseline = []
        }
        guard !journal.rebootedFrom.isEmpty, journal.rebootedFrom != view.boot else { return }
        journal.rebootedFrom = ""
        if let staged = view.staged { noteMissedBoot(of: staged, view) }
    }

    /// GRUB passes over a trial once if a power cut has torn its count. A boot loader that always
    /// does so must not cause a loop of reboots.
    private mutating func noteMissedBoot(of staged: String, _ view: MachineView) {
        let reason = "the boot loader did not start slot \(view.table.passive)"
        if let pending = journal.pending, pending.missedBoots < Limits.repeatedReboots,
            pending.origin == .rollout || rebootsUnasked
        {
            journal.pending?.missedBoots += 1
            return journal.note("\(reason); trying again", at: view.time)
        }
        fail(
            staged, reason,
            attempt: view.cluster?.activeRollout?.attempt ?? journal.pending?.attempt ?? 0, view)
        if journal.pending?.origin == .source { journal.pending?.origin = .manual }
    }

    private mutating func settle(_ pending: PendingUpdate, _ view: MachineView) {
        guard view.staged != pending.version else { return }
        journal.pending = nil
        if view.table.runningRelease == pending.version {
            (journal.confirmed, journal.floor, journal.failure) = (pending, pending.version, nil)
            journal.rejected.removeAll { $0 == pending.version }
            journal.note("confirmed version \(pending.version)", at: view.time)
            report(.rebooted, of: pending.version, for: pending.origin)
        } else if view.table.state(of: view.table.passive) == .bad, let failure = view.bootFailure,
            failure.release == pending.version
        {
            fail(pending.version, failure.reason, attempt: pending.attempt, booted: true, view)
            report(.fellBack, of: pending.version, for: pending.origin)
            beginDiagnosis(view)
        }
    }

    mutating func fail(
        _ version: String, _ reason: String, attempt: UInt64, booted: Bool = false,
        _ view: MachineView
    ) {
        let reason = String(reason.prefix(Limits.reason))
        // A rollout that has not heard of its failure would have the release installed again.
        let earlier = journal.failure?.attempt ?? 0
        let mayBeAwaited = view.cluster.map { $0.activeRollout?.attempt == earlier } ?? true
        if attempt != 0 || booted || earlier == 0 || !mayBeAwaited {
            journal.failure = UpdateFailure(
                version: version, attempt: attempt, booted: booted, reason: reason)
        }
        journal.note(
            "\(booted ? "fell back from" : "cannot change to") version \(version): \(reason)",
            at: view.time)
    }

    /// The source hears only of the releases that it has offered.
    mutating func report(_ event: OmahaEvent, of version: String, for origin: UpdateOrigin) {
        guard policy.hasSource, origin == .source || journal.offer?.version == version else {
            return
        }
        reports.append(event)
    }

    /// The highest version that was confirmed since the last downgrade.
    package func floor(_ view: MachineView) -> String {
        let running = view.table.runningRelease
        return ReleaseVersion(journal.floor) > ReleaseVersion(running) ? journal.floor : running
    }

    /// For the store, without the address.
    package func record(_ view: MachineView) -> UpdateRecord {
        var record = UpdateRecord(
            version: view.table.runningRelease, confirmed: !view.table.isTrialBoot,
            staged: view.staged ?? "", floor: floor(view), bundles: view.bundles,
            progress: progress,
            hold: journal.hold, failure: diagnosisEnd == nil ? journal.failure : nil,
            alarms: alarms(view), windows: policy.windows.map(\.text), releases: journal.releases)
        if view.table.hasFallback {
            let running = [journal.pending, journal.confirmed].first {
                $0?.version == record.version
            }
            record.updated = running??.booted ?? 0
        }
        describeRollout(in: &record, view)
        describePatches(in: &record, view)
        return record
    }

    /// Time only raises alarms. If it could block updates, a wrong clock would block them for good.
    private func alarms(_ view: MachineView) -> [String] {
        guard view.time + Limits.clockSlack >= view.buildTime else {
            return [
                "the clock is wrong: it is before \(UTC.text(seconds: view.buildTime)), when this release was built"
            ]
        }
        let running =
            journal.confirmed?.version == view.table.runningRelease ? journal.confirmed : nil
        guard let release = journal.pending ?? running,
            (1..<max(1, view.time)).contains(release.expires)
        else { return [] }
        return [
            "version \(release.version) expired at \(UTC.text(seconds: release.expires)): newer releases are not arriving, or the clock is wrong"
        ]
    }
}

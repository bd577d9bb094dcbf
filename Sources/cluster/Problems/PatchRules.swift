internal import Base
internal import ClusterModel
internal import Patches
internal import ReleaseBundle
internal import Wire

/// Machines that security updates do not reach.
struct PatchRules {
    private let view: ClusterView
    private let plan: PatchPlan
    private let status: PatchStatus
    private let time: UInt64

    init(_ view: ClusterView, at now: Instant) {
        (self.view, plan, time) = (view, PatchPlan(view), now.seconds)
        status = PatchStatus(view, at: time)
    }

    var findings: [Finding] {
        [failedJob, overdueUpdates, oldReleases].compactMap { $0 } + machinesBehind
    }

    private var failedJob: Finding? {
        guard view.patches.settings.on || plan.startingMachine != nil else { return nil }
        let problem = { (cause: String, command: String) in
            Problem(
                "patches", .patchFailed, .warning, .init(.cluster, "cluster"),
                "cannot build patches\(cause)", run: command)
        }
        if let member = plan.startingMachine {
            return Finding(
                problem(
                    ": martlet-patch.service on '\(member)' does not get them started",
                    "martlet machine shell \(member.shellWord) -- journalctl -u martlet-patch"),
                after: Limits.patchJobStart)
        }
        let isPlanned = view.activeRollout != nil
        if let obstacle = status.obstacle {
            return Finding(problem(": \(obstacle)", "martlet update patches on"))
                .excused(if: isPlanned)
        }
        if let run = view.patches.record.run, run.failures > 0 {
            let command =
                "martlet machine shell \(run.machine.shellWord) -- journalctl -u martlet-patch"
            // The problem lasts while the job tries again.
            guard let failure = status.failure else {
                return run.failures == 1
                    ? nil : Finding(problem(", and tries again on '\(run.machine)'", command))
            }
            return Finding(problem(" on '\(run.machine)': \(failure)", command))
                .excused(if: isPlanned && run.ended == 0)
        }
        guard plan.isJobDue(at: time) else { return nil }
        return Finding(
            problem(": \(plan.reasonForNoJob)", "martlet update status --all"),
            after: Limits.patchJobStart
        )
        .excused(if: isPlanned)
    }

    private var overdueUpdates: Finding? {
        guard status.missedWindows >= Limits.patchWindows else { return nil }
        return Finding(
            Problem(
                "patches/overdue", .patchOverdue, .warning, .init(.cluster, "cluster"),
                "has security updates that have waited for \(status.missedWindows) windows: "
                    + status.changes.filter(\.security).summary, run: "martlet update status --all")
        )
    }

    private var oldReleases: Finding? {
        let names = view.machines {
            !$0.hasSource && !plan.reaches($0) && $0.built != 0
                && time > $0.built &+ Limits.releaseDays * PatchLimits.day
        }
        guard !names.isEmpty else { return nil }
        return Finding(
            Problem(
                "release-old", .releaseOld, .warning, .init(.cluster, "cluster"),
                "gets no security updates: the release of \(listed(machines: names)) is over "
                    + "\(Limits.releaseDays) days old, and nothing replaces it",
                run: view.patches.settings.on
                    ? "martlet update status --all" : "martlet update patches on"))
    }

    /// The cluster's release, or else the one that most members run.
    private var usualVersion: String? {
        let versions = view.updateRecords.values.filter(\.buildsPatches).map(\.version)
        let rank = { (version: String) in
            (versions.count { $0 == version }, ReleaseVersion(version))
        }
        return plan.current ?? versions.max { rank($0) < rank($1) }
    }

    private var machinesBehind: [Finding] {
        guard let usual = usualVersion, !view.rejectedVersions.contains(usual) else { return [] }
        let names = view.machines {
            $0.version != usual && ReleaseVersion($0.version) < ReleaseVersion(usual)
        }
        return names.filter { view.machines[$0] != nil }.map { name in
            let record = view.updateRecords[name]!
            let isAutomatic = record.followsSource && record.hold.isEmpty
            let problem = Problem(
                "release-behind/\(name)", .releaseBehind, .warning, .init(.machine, name),
                "runs version \(record.version), and the cluster has version \(usual)",
                run: isAutomatic || !record.hold.isEmpty
                    ? "martlet update why --machine \(name.shellWord)"
                    : "martlet update plan \(usual.shellWord)")
            return Finding(
                problem, after: isAutomatic ? Limits.behind.automatic : Limits.behind.manual
            )
            .excused(if: view.activeRollout != nil)
        }
    }
}

internal import Base
internal import ClusterModel
internal import Problems
internal import UnitFiles
internal import Wire

/// Decides which problems were there before the rollout, and so do not judge it.
extension RolloutController {
    /// A unit that is only starting would count as broken before the rollout, and not be judged.
    mutating func areApplicationsSteady() -> Bool {
        let (start, findings) = (max(rollout.stepSince, rollout.since), findings)
        if time < start + RolloutLimits.deployment,
            let project = findings.baseline.compactMap(deployingProject).first
        {
            if rollout.phase == .running {
                report(
                    waitingFor: "the deployment of '\(project)'",
                    until: start + RolloutLimits.deployment)
            }
            return false
        }
        let end = start + RolloutLimits.steady
        // A problem may be from before an outage, until the machines have renewed their reports.
        let isStale = inputs.watchedSince.map { time < $0 + RolloutLimits.freshReports } == true
        let conditions = UnitConditions(cluster)
        let passing = findings.baseline.filter { isStale || isRecovering($0, conditions) }
        let starting = (findings.transitions + passing).first {
            $0.isOfApplication && !findings.isOnChanged($0)
        }
        guard time < end, let starting else { return true }
        if rollout.phase == .running { report(waitingFor: findings.describe(starting), until: end) }
        return false
    }

    /// What a deployment has broken works again after its rollback.
    private func deployingProject(with problem: Problem) -> String? {
        guard let unit = problem.unit,
            let project = UnitName(exactly: unit)?.namespace.map(String.init)
        else { return nil }
        return cluster.projects[project]?.isChangingUnits == true ? project : nil
    }

    /// A crash loop stays listed for a moment after its repair. A start that is only withheld, as
    /// after a restore of the store, is reported as a failure that is not final.
    private func isRecovering(_ problem: Problem, _ conditions: UnitConditions) -> Bool {
        guard let unit = problem.unit else { return false }
        if problem.kind == .unitFailed {
            return cluster.currentLocations(unit).contains { $0.report?.hopeless == false }
        }
        guard problem.kind == .crashLoop else { return false }
        return cluster.currentLocations(unit).contains {
            $0.report?.isActive == true || conditions.condition(of: unit, $0) == .starting
        }
    }

    /// Problems on changed machines are never accepted.
    mutating func takeBaseline() {
        let findings = findings
        let bans = cluster.banList.filter { !findings.changed.contains($0.machine) }
        // A unit that waits because it has failed everywhere is broken.
        let failed = Set(bans.map(\.unit))
        rollout.knownProblems += findings.baseline.filter { !findings.isOnChanged($0) }.map {
            failed.contains($0.subject.name) ? $0.id : $0.knownID
        }
        rollout.knownProblems += bans.map(\.id) + findings.ahead
        rollout.knownProblems = rollout.knownProblems.withoutRepeats
        (rollout.hasBaseline, cachedFindings) = (true, nil)
    }
}

internal import Base
internal import ClusterModel
internal import RolloutEngine
internal import Wire

/// Starts rollouts by their plans, and pauses, resumes and restores them.
extension World {
    /// The rollouts begin when the applications run.
    func beginRollouts() {
        var options = RolloutPlan.Options()
        options.soak = .seconds(40)
        options.rebootTimeout = .seconds(120)
        if names.count < World.largeCluster { options.parallel = 1 + Int(generator.below(4)) }
        var release = RolloutPlan.Release(version: "2")
        release.content = "2"
        if scenario == .rollout { machines[machines.count - 1].receive(release: 2) }
        let config = ConfigChange(jobSeconds: 5, confirmationSeconds: 30, selector: "all")
        for kind in kinds {
            let change: RolloutPlan.Change =
                kind == .release
                ? .release(release) : .config(config, machines: cluster.machines.keys.sorted())
            let plan = RolloutPlan(change, options, cluster, at: now)
            guard let rollout = try? plan.rollout(at: now) else {
                return fail("the plan is blocked: \(plan.blockers)")
            }
            report.plannedWaves = max(report.plannedWaves, plan.waves)
            write(rollout.writes(in: cluster))
        }
    }

    func operateRollouts() {
        guard hasStore else { return }
        for kind in RolloutKind.allCases {
            guard let rollout = cluster.active(kind) else { continue }
            if rollout.phase == .running {
                guard isMeddled, happens(perMillion: 5_000) else { continue }
                control(generator.below(8) == 0 ? .rollBack : .pause, kind)
                hasInterference = true
            } else if generator.below(10) == 0 {
                isRestored =
                    isRestored && cluster.active(kind.other)?.phase == .paused && kind == .config
                report.halts += rollout.phase == .halted ? 1 : 0
                let aborts = rollout.phase == .halted && hasGivenUp
                control(aborts ? .rollBack : .resume(skipping: []), kind)
            }
        }
        guard isMeddled else { return }
        if lastBackup == nil, happens(perMillion: 10_000) { lastBackup = backup }
        if let lastBackup, report.restores == 0, happens(perMillion: 5_000) {
            restore(lastBackup)
            (isRestored, hasInterference, lastFault) = (cluster.activeRollout != nil, true, time)
        }
    }

    /// An operator who sees the same halt again and again gives up. A drain takes half an hour to
    /// halt if an earlier cloud-config has broken its unit's only other machine, so time counts there.
    private var hasGivenUp: Bool {
        if report.halts > 20 { return true }
        guard time > Self.calmTime / 2 else { return false }
        return machines.contains { machine in
            applications.contains { isBroken($0, by: .config, on: machine) }
        }
    }

    private func control(_ control: RolloutControl, _ kind: RolloutKind) {
        if let rollout = try? control.apply(to: kind, in: cluster, at: now) {
            write(rollout.writes(in: cluster))
        }
    }
}

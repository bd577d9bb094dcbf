internal import Base
internal import ClusterModel
internal import Problems
internal import Wire

/// Takes the machines of a wave through the trial of a cloud-config. A machine that has `changed`
/// is being rolled back, by a trial as well.
extension RolloutController {
    mutating func followConfig() {
        for index in rollout.machines.indices where rollout.machines[index].stage.isChanging {
            var machine = rollout.machines[index]
            var cause: String?
            switch machine.stage {
            case .changing: request(&machine)
            case .trying, .confirmed: cause = followTrial(&machine)
            default: recover(&machine)
            }
            if machine.stage != rollout.machines[index].stage { machine.since = time }
            if !machine.stage.isChanging {
                (machine.request, machine.closed, machine.objection) = ("", [], "")
            }
            rollout.machines[index] = machine
            if let cause, !rollout.rollingBack { turnBack(because: cause) }
        }
    }

    private var quorum: RebootSurvey {
        var survey = RebootSurvey()
        survey.voters = voters
        return survey
    }

    /// The addresses that peers cannot connect to; nil until that is known. A service stands for its
    /// address, whose port may change when it restarts.
    private func closedAddresses(of machine: RolloutMachine) -> [String]? {
        let services = cluster.serviceAddresses(on: machine.name)
        return cluster.probe(of: machine, inputs).flatMap { inputs.probes[$0] }?.map { address in
            services.first { $0.address == address }.map { "the service '\($0.service)'" }
                ?? address
        }
    }

    private mutating func request(_ machine: inout RolloutMachine) {
        guard rollout.phase == .running else {
            machine.stage = machine.changed ? .done : .pending
            return
        }
        let (name, lock) = (machine.name, cluster.rebootLocks[machine.name])
        let awaited: String
        if cluster.machines[name] == nil {
            awaited = "to be online"
        } else if let obstacle = quorum.quorumObstacle(forConfigOf: name) {
            awaited = "to be allowed to change: \(obstacle)"
        } else if lock?.keepsUnits != true || lock?.wave != rollout.waveID || lock?.granted == 0 {
            awaited = "to take the reboot lock"
        } else if let closed = closedAddresses(of: machine) {
            (machine.stage, machine.closed, machine.since) = (.trying, closed, time)
            machine.request = RolloutRequestID(machine.changed ? .undo : .change, in: rollout).text
            return awaitPickup(&machine)
        } else {
            awaited = "to be probed by a peer"
        }
        wait(for: "'\(name)' \(awaited)", within: RolloutLimits.wait)
    }

    /// Returns why the change has failed, if it has.
    private mutating func followTrial(_ machine: inout RolloutMachine) -> String? {
        let name = machine.name
        guard let report = inputs.report(to: machine) else {
            awaitPickup(&machine)
            return nil
        }
        let reason =
            machine.objection.isEmpty ? report.error : "\(machine.objection) (\(report.error))"
        switch report.state {
        case .accepted: awaitReport(of: machine, "to apply the cloud-config and report back")
        case .trial: prove(&machine)
        case .done: keep(report, on: &machine)
        case .reverted where !machine.changed:
            (machine.stage, machine.objection) = (.reverted, "")
            awaitReport(of: machine, "to recover from the change")
            return "'\(name)' has reverted the change: \(reason)"
        case .reverted, .failed:
            halt("'\(name)' could not \(machine.changed ? "undo" : "make") the change: \(reason)")
            machine.stage = machine.changed ? .done : .pending
        }
        return nil
    }

    private mutating func awaitPickup(_ machine: inout RolloutMachine) {
        // Nobody can read the request while the store is unavailable.
        let deadline = max(machine.since, inputs.watchedSince ?? 0) + RolloutLimits.pickup
        report(waitingFor: "'\(machine.name)' to accept the request", until: deadline)
        guard time >= deadline else { return }
        halt("'\(machine.name)' does not answer. Check that its martlet-provision runs")
        machine.stage = machine.changed ? .done : .pending
    }

    private mutating func awaitReport(of machine: RolloutMachine, _ awaited: String) {
        let silence =
            cluster.machines[machine.name] == nil ? "; it is offline, and reverts by itself" : ""
        wait(
            for: "'\(machine.name)' \(awaited)\(silence)", within: rollout.reportSeconds,
            since: machine.since)
    }

    private mutating func prove(_ machine: inout RolloutMachine) {
        if rollout.rollingBack, !machine.changed {
            return awaitReport(of: machine, "to revert the change")
        }
        if machine.stage == .trying, let closed = closedAddresses(of: machine) {
            // An undo need not bring the units back.
            let problem = machine.changed ? nil : findings.first(on: [machine.name])
            let objection = objection(to: closed, of: machine) ?? problem?.sentence
            // The last objection is kept: what has ended it may be the machine's revert.
            machine.objection = objection ?? machine.objection
            if objection == nil { machine.stage = .confirmed }
        }
        let reason =
            machine.objection.isEmpty || machine.stage == .confirmed ? "" : ": \(machine.objection)"
        awaitReport(of: machine, "to pass its trial\(reason)")
    }

    private func objection(to closed: [String], of machine: RolloutMachine) -> String? {
        let lost = closed.filter { !machine.closed.contains($0) }
        return lost.isEmpty ? nil : "its peers cannot connect to \(lost.joined(separator: ", "))"
    }

    private func keep(_ report: ChangeReport, on machine: inout RolloutMachine) {
        guard !machine.changed else {
            machine.changed = false
            machine.stage = machine.name == rollout.suspect?.machine ? .verifying : .pending
            return
        }
        machine.changed = report.outcome["result"]?.text != "unchanged"
        machine.previous = report.previousGeneration.map(String.init) ?? machine.previous
        machine.stage =
            rollout.rollingBack
            ? (machine.changed ? .done : .pending) : (machine.changed ? .verifying : .done)
    }

    /// A revert restores files and units, but not what they have done, such as a firewall rule.
    private mutating func recover(_ machine: inout RolloutMachine) {
        let closed = closedAddresses(of: machine)
        let reason = closed.map { objection(to: $0, of: machine) } ?? "no peer has reached it"
        guard let reason else {
            machine.stage = .pending
            return
        }
        if machine.stage != .rebooting, time >= machine.since + RolloutLimits.recovery,
            closed != nil, quorum.quorumObstacle(for: machine.name) == nil
        {
            (machine.stage, machine.since) = (.rebooting, time)
            machine.request = RolloutRequestID(.reboot, in: rollout).text
        }
        let isRebooting = machine.stage == .rebooting
        let limit = isRebooting ? RolloutLimits.recoveryByReboot : RolloutLimits.recovery
        let after = isRebooting ? "its reboot" : "the revert"
        report(
            waitingFor: "'\(machine.name)' to recover after \(after): \(reason)",
            until: machine.since + limit)
        guard time >= machine.since + limit else { return }
        halt("'\(machine.name)' has not recovered after \(after): \(reason)")
        machine.stage = .pending
    }
}

extension ReleaseRollout {
    /// How long a machine waits for the confirmation, and its unit jobs twice: for the change, and
    /// for the revert.
    var reportSeconds: UInt64 {
        2 * UInt64(config?.jobSeconds ?? 0) + UInt64(config?.confirmationSeconds ?? 0)
            + RolloutLimits.report
    }
}

extension RolloutInputs {
    func report(to machine: RolloutMachine) -> ChangeReport? {
        reports[machine.name].flatMap { $0.id == machine.request ? $0 : nil }
    }
}

extension ChangeReport {
    fileprivate var error: String {
        outcome["messages"]?.items?.first { $0["kind"]?.text == "error" }?["message"]?.text
            ?? "its trial was interrupted"
    }
}

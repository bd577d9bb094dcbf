internal import Base
internal import NetworkModel
package import Wire

/// The disruption budget of machines: whether one may go down, given the store's members and the
/// services. Coordinated reboots, automatic updates, rollouts and their plans all ask it.
package struct RebootSurvey: Equatable, Sendable {
    package struct Voter: Equatable, Sendable {
        /// The machine that the member runs on.
        package var machine: String
        /// Why it cannot be counted on, such as "is down"; nil if it takes new entries.
        package var fault: String?
        package var isLeader: Bool

        package init(machine: String, fault: String? = nil, isLeader: Bool = false) {
            self.machine = machine
            self.fault = fault
            self.isLeader = isLeader
        }
    }

    package var voters: [Voter] = []
    package var instances: [Instance] = []
    /// The machine's assignments, by unit.
    package var assignments: [String: AssignmentTarget] = [:]
    /// Those of its units that stay with their data.
    package var unitsWithData: Set<String> = []
    package var lock: RebootRecord?
    /// The other machines of its wave that may be down at the same time.
    package var goingDown: Set<String> = []
    /// The checks of a trial boot that the machine fails already.
    package var failures: [String] = []
    /// What a peer sees of the machine.
    package var probe: [ProbedService] = []

    package init() {}

    /// Why the machine must not ask for the lock or, if it has it, reboot.
    package func obstacle(for machine: String) -> String? {
        if let obstacle = quorumObstacle(for: machine) { return obstacle }
        guard lock != nil else { return nil }
        if let unit = assignments.filter({ $0.value == .gone }).keys.min() {
            return "'\(unit)' is still stopping"
        }
        return serviceObstacle(for: machine)
    }

    /// A store of one member is unavailable during every reboot, and must still be updated.
    package func quorumObstacle(for machine: String) -> String? {
        guard voters.count > 1, voters.contains(where: { $0.machine == machine }) else {
            return nil
        }
        let others = voters.filter { $0.machine != machine }
        let faults = others.compactMap { voter in
            voter.fault.map { "the member on '\(voter.machine)' \($0)" }
        }
        guard others.count - faults.count <= voters.count / 2 else { return nil }
        return "the store would lose its quorum: "
            + (faults.isEmpty ? "it needs a third member" : faults.joined(separator: ", and "))
    }

    /// The same for the trial of a cloud-config. That at most restarts a member, and reverts without
    /// the store, so one of two members may try it while the other is healthy.
    package func quorumObstacle(forConfigOf machine: String) -> String? {
        let hasHealthyPeer = voters.contains { $0.machine != machine && $0.fault == nil }
        return voters.count == 2 && hasHealthyPeer ? nil : quorumObstacle(for: machine)
    }

    /// Why a trial boot would fail whatever the release.
    package func trialObstacle(for machine: String) -> String? {
        let fault = voters.first { $0.machine == machine }?.fault.map { "its store member \($0)" }
        return (fault ?? failures.first).map { "it is unhealthy already: \($0)" }
    }

    /// `moving` are units that the drain starts elsewhere first.
    package func serviceObstacle(for machine: String, moving: Set<String> = []) -> String? {
        for own in instances where own.machine == machine && own.condition == .healthy {
            guard !moving.contains(own.unit) else { continue }
            let others = instances.filter { $0.serviceID == own.serviceID && $0.machine != machine }
            let healthy = others.count {
                $0.condition == .healthy
                    && (!goingDown.contains($0.machine) || moving.contains($0.unit))
            }
            var minimum = max(Int(own.minimum), min(1, others.count))
            // No successor will start elsewhere, so waiting for one would never end.
            if unitsWithData.contains(own.unit) { minimum = min(minimum, others.count) }
            guard healthy < minimum else { continue }
            return
                "service '\(own.service)' would have \(counted(healthy, "healthy instance")), and needs \(minimum)"
        }
        return nil
    }

    /// What the machine must offer again after its reboot.
    package var baseline: [ProbedService] {
        probe.filter(\.failure.isEmpty).map {
            ProbedService(
                service: $0.service, unit: $0.unit, scheduled: assignments[$0.unit] != nil)
        }
    }

    /// What a peer reached before the reboot and does not now, unless the scheduler has moved it.
    package func regressions(from baseline: [ProbedService]) -> [String] {
        baseline.filter { !$0.scheduled || assignments[$0.unit] == .running }.compactMap { old in
            let now = probe.filter { $0.service == old.service && $0.unit == old.unit }
            guard !now.contains(where: \.failure.isEmpty) else { return nil }
            return
                "its peers cannot use '\(old.service)' (\(now.first?.failure ?? "not registered"))"
        }
    }
}

extension StoreReport {
    /// Nil unless the list of members is known.
    package func voters(on machines: [String: MachineRecord]) -> [RebootSurvey.Voter]? {
        guard members.contains(where: { !$0.peerAddress.isEmpty }) else { return nil }
        return members.filter { !$0.isLearner }.map { member in
            RebootSurvey.Voter(
                machine: machines.machine(ofMember: member.name, at: member.peerAddress),
                fault: votingFault(of: member), isLeader: member.id == leading?.id)
        }
    }

    private func votingFault(of member: Member) -> String? {
        guard let status = member.status else { return "is down" }
        guard leading != nil else { return "has no leader" }
        switch fault(of: member) {
        case .unreachable: return "is down"
        case .cutOff: return "is cut off from its peers"
        case .withoutRoom, .stalled: return "takes no new entries"
        case nil: break
        }
        if lag(status) > Limits.voterLag { return "is \(lag(status)) entries behind" }
        let alarm = alarms.alarms.first {
            $0.member == member.id && [.disk, .corrupt].contains($0.kind)
        }
        return alarm.map { "has the alarm '\($0.kind.word)'" }
    }
}

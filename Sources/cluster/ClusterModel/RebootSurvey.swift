internal import Base
package import Wire

/// What the cluster looks like just before a machine reboots.
package struct RebootSurvey: Equatable, Sendable {
    package struct Voter: Equatable, Sendable {
        /// The machine that the member runs on.
        package var machine: String
        package var isHealthy: Bool
        package var isLeader: Bool

        package init(machine: String, isHealthy: Bool, isLeader: Bool = false) {
            self.machine = machine
            self.isHealthy = isHealthy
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
    /// What a peer sees of the machine.
    package var probe: [ProbedService] = []

    package init() {}

    package static func voters(
        _ members: [(member: MemberInfo, status: StatusResponse?)],
        machines: [String: MachineRecord]
    ) -> [Voter] {
        let commit = members.compactMap { $0.status?.commitIndex }.max() ?? 0
        return members.map { member, status in
            return Voter(
                machine: machines.machine(ofMember: member.name, at: member.peerAddress),
                isHealthy: status.map {
                    $0.leaderID != 0 && $0.appliedIndex + Limits.voterLag >= commit
                } == true,
                isLeader: status?.leaderID == member.id)
        }
    }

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
        guard others.count(where: \.isHealthy) <= voters.count / 2 else { return nil }
        let down = others.filter { !$0.isHealthy }.map { "'\($0.machine)'" }
        return "the store would lose its quorum: "
            + (down.isEmpty
                ? "it needs a third member"
                : "the member on \(down.joined(separator: ", ")) is down")
    }

    /// `moving` are units that the drain starts elsewhere first.
    package func serviceObstacle(for machine: String, moving: Set<String> = []) -> String? {
        for own in instances where own.machine == machine && own.condition == .healthy {
            guard !moving.contains(own.unit) else { continue }
            let others = instances.filter { $0.service == own.service && $0.machine != machine }
            let healthy = others.count { $0.condition == .healthy }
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

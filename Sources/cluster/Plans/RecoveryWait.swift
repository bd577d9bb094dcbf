internal import Wire

/// Follows a recovery until every member machine that has responded votes in the new cluster.
package struct RecoveryWait: Equatable, Sendable {
    package enum Progress: Equatable, Sendable {
        case waiting(String)
        case failed(String)
        /// The voters by name, and the addresses that have never responded.
        case done(members: [String], missing: [String])
    }

    private let id: UInt64
    private let address: String
    /// A machine is silent for a moment when it changes its cluster, and is waited for all the same.
    private var expected: [String] = []

    /// The recovery `id` began at `address`, after this survey.
    package init(id: UInt64, at address: String, after survey: RecoverySurvey) {
        (self.id, self.address) = (id, address)
        expect(survey)
    }

    package mutating func progress(_ survey: RecoverySurvey) -> Progress {
        expect(survey)
        guard let first = survey.machines.first(where: { $0.address == address }),
            let status = first.status
        else { return .waiting("'\(address)': it does not respond") }
        guard status.failedID != id else { return .failed("it was undone: \(status.failure)") }
        guard !status.isRecovering, status.recovery?.id == id else {
            // A store that has just started has not applied the record yet.
            let isOther =
                status.activity.isEmpty && !status.isRecovering
                && status.store.map { $0.leaderID != 0 && $0.appliedIndex == $0.lastIndex } == true
            return isOther
                ? .failed("another recovery has taken its place")
                : .waiting("'\(first.name)': \(first.state(in: first.clusterID))")
        }
        let voters = status.members.filter { !$0.learner }
        let pending = survey.machines.filter { machine in
            expected.contains(machine.address)
                && !(machine.status?.activity == "" && machine.clusterID == first.clusterID
                    && machine.store?.leaderID != 0
                    && voters.contains { $0.id == machine.store?.header?.memberID })
        }
        guard pending.isEmpty else {
            let states = pending.map { "'\($0.name)': \($0.state(in: first.clusterID))" }
            return .waiting(states.joined(separator: "; "))
        }
        return .done(
            members: voters.map(\.name).sorted(),
            missing: survey.machines.map(\.address).filter { !expected.contains($0) }.sorted())
    }

    private mutating func expect(_ survey: RecoverySurvey) {
        expected += survey.machines.filter { $0.status != nil && !expected.contains($0.address) }
            .map(\.address)
    }
}

extension RecoverySurvey.Machine {
    fileprivate func state(in cluster: String?) -> String {
        guard let status else { return summary }
        guard status.activity.isEmpty else { return status.activity }
        guard store != nil else { return "its store does not respond" }
        return clusterID == cluster ? "catching up" : "still in the replaced cluster"
    }
}

internal import UnitFiles

/// What deployments, and the rollouts of releases and cloud-configs, ask of placement.
package struct RolloutHints: Equatable, Sendable {
    /// Why a machine should get fewer units, so that each unit moves about once.
    package enum Outlook: Comparable, Sendable {
        case drainedLater
        case drainedSoon
        /// It is about to go down, or has a change that has failed.
        case avoided

        fileprivate var penalty: Double {
            switch self {
            case .drainedLater: Limits.drainedLater
            case .drainedSoon: Limits.drainedSoon
            case .avoided: Limits.avoided
            }
        }
    }

    package var machines: [String: Outlook] = [:]
    /// By unit, the machine of its `Trial`. When that ends, a unit with two copies keeps the better.
    package var trials: [String: String] = [:]
    /// A rollout is changing or judging machines, so no replica moves only to be spread.
    package var holdsReplicas = false
    /// The namespaces in which no such move begins, because they are being deployed.
    package var deployments: Set<String> = []

    package init() {}

    func apply(to placement: inout Placement) {
        let old = exchange(&placement.hints, with: self)
        guard self != old else { return }
        for name in Set(old.machines.keys).union(machines.keys).sorted()
        where old.machines[name] != machines[name] {
            let host = placement.machines.place(of: name)
            placement.machines.capacities[host].rolloutPenalty = machines[name]?.penalty ?? 0
        }
        for unit in Set(old.trials.keys).union(trials.keys).sorted() {
            if let job = placement.places[unit] { placement.touch(Int(job)) }
        }
        placement.shortlists.forget()
    }
}

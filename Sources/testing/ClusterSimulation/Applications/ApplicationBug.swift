import ClusterModel
import Wire

/// Faults that Martlet once had where its features meet. The checks must find each.
package enum ApplicationBug: String, CaseIterable, Sendable {
    /// Each machine takes a release from its source by itself, and no application judges it.
    case unjudgedUpdates
    /// A service without data may run twice, and is tried on a machine with a new cloud-config.
    case secondCopies
    /// A service that has ended passes for one that runs.
    case forgottenEnds

    /// The rollout of a cloud-config with the trial that its controller used to add, if that is missing.
    func corrupt(_ rollout: ReleaseRollout) -> ReleaseRollout? {
        let unit = "\(DrawnProject.name):cache@1.service"
        guard self == .secondCopies, rollout.phase == .running, rollout.wave == 1,
            let canary = rollout.machines.first(where: { $0.stage == .verifying }),
            !rollout.trials.contains(where: { $0.unit == unit })
        else { return nil }
        var rollout = rollout
        rollout.trials.append(RolloutTrial(unit: unit, machine: canary.name))
        return rollout
    }

    /// Makes a converted unit say what the controllers used to assume.
    func corrupt(_ text: String) -> String {
        switch self {
        case .unjudgedUpdates: text
        case .secondCopies:
            text.contains("Count=") ? text + "[X-Lifecycle]\nOverlap=yes\n" : text
        case .forgottenEnds: text.replacing("Ends=on-exit", with: "Ends=never")
        }
    }
}

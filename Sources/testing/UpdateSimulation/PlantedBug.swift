internal import BootSlots

/// A wrong order of writes, which tests the simulation: it must find each.
package enum PlantedBug: String, CaseIterable, Sendable {
    case entryNotRemoved
    case removalNotSynced
    case kernelNotSynced
    case entryBeforeVerification
    case progressBeforeSync
    case loaderNotSynced
    case triesResetBeforeRename

    func apply(to steps: [DiskStep]) -> [DiskStep] {
        var steps = steps
        switch self {
        case .entryNotRemoved: steps.removeAll { if case .removeEntry = $0 { true } else { false } }
        case .removalNotSynced:
            if case .removeEntry? = steps.first { steps.removeAll { $0 == .syncEntries } }
        case .kernelNotSynced:
            steps.removeAll { if case .sync(.kernel) = $0 { true } else { false } }
        case .entryBeforeVerification:
            let index = steps.firstIndex { if case .verify(.kernel) = $0 { true } else { false } }
            if let index { steps.append(steps.remove(at: index)) }
        case .progressBeforeSync:
            if case .saveProgress(_?)? = steps.last, case .sync? = steps.dropLast().last {
                steps.swapAt(steps.count - 1, steps.count - 2)
            }
        case .loaderNotSynced: steps.removeAll { $0 == .sync(.newLoader) }
        case .triesResetBeforeRename:
            if case .resetTries? = steps.last {
                steps = [steps[steps.count - 1]] + steps.dropLast()
            }
        }
        return steps
    }
}

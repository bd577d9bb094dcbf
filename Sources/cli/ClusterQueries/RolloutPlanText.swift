internal import Base
internal import ClusterModel
internal import CommandBase
package import RolloutEngine
internal import Wire

extension RolloutPlan {
    package var text: String {
        guard !steps.isEmpty else {
            return (["no machine needs \(draft.subject)"] + notes).joined(separator: "\n")
        }
        let isRelease = draft.kind == .release
        var table = Table(
            ["WAVE", "MACHINE", "ROLE"] + (isRelease ? ["FROM", "TO", "DOWN", "MOVES"] : []))
        for step in steps {
            let release = [
                step.version.isEmpty ? "-" : step.version, draft.version, cell(step.outages),
                cell(
                    step.switches.map { $0 + " (standby)" } + step.moves
                        + step.trials.map { $0 + " (trial)" }),
            ]
            table.add(
                ["\(step.wave)" + (step.isCanary ? " (canary)" : ""), step.machine, step.role]
                    + (isRelease ? release : []))
        }
        let minutes = counted((estimatedSeconds + 59) / 60, "minute")
        return ([table.text, "\(counted(waves, "wave")), about \(minutes)"] + notes).joined(
            separator: "\n")
    }

    /// The warnings and the blockers, a line each.
    package var notes: [String] {
        (warnings.map { "warning: \($0)" } + blockers.map { "blocker: \($0)" }).map(\.printable)
    }

    private func cell(_ items: [String]) -> String {
        let more = items.count > 3 ? " and \(items.count - 3) more" : ""
        return items.isEmpty ? "-" : items.prefix(3).joined(separator: ", ") + more
    }
}

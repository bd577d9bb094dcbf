internal import Base
internal import CommandBase
internal import UpdateOperations

extension RolloutPlan {
    var text: String {
        var table = Table(["ORDER", "MACHINE", "ROLE", "FROM", "TO", "MOVES"])
        for (index, step) in steps.enumerated() {
            let more = step.moves.count > 3 ? " and \(step.moves.count - 3) more" : ""
            let moves =
                step.moves.isEmpty ? "-" : step.moves.prefix(3).joined(separator: ", ") + more
            table.add([
                index == 0 ? "canary" : "\(index + 1)", step.machine, step.role,
                step.version.isEmpty ? "-" : step.version, release.version, moves,
            ])
        }
        let notes = warnings.map { "warning: \($0)" } + blockers.map { "blocker: \($0)" }
        let head = steps.isEmpty ? "no machine needs version \(release.version)" : table.text
        return ([head] + notes.map(\.printable)).joined(separator: "\n")
    }
}

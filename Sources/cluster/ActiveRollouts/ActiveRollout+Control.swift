package import ClusterModel
package import Plans
package import UnitFiles
internal import Wire

extension ActiveRollout {
    /// The operation that carries out a `RolloutControl`.
    package enum Action: Equatable {
        case control(RolloutKind)
        case edit(UnitName, UnitEdit)
    }

    /// Refuses what this kind of rollout cannot do, and names what it can.
    package func action(for control: RolloutControl) throws(PlanRefusal) -> Action {
        switch subject {
        case .machines(let kind): return .control(kind)
        case .unit(let unit, let record): return .edit(unit, try edit(for: control, unit, record))
        case .project(_, let record) where record.phase == .removing:
            throw .failed(
                "cannot \(control.verb) '\(name)': a removal runs until its services have stopped. "
                    + "After that, 'martlet compose up' deploys the project again")
        case .project(let project, _):
            throw .failed(
                "cannot \(control.verb) '\(name)': a Compose deployment runs until it is healthy, or "
                    + "rolls back by itself. To replace it now, run 'martlet compose up' with the "
                    + "previous file; 'martlet compose -p \(project) stop' stops its services")
        }
    }

    private func edit(for control: RolloutControl, _ unit: UnitName, _ record: RolloutRecord)
        throws(PlanRefusal) -> UnitEdit
    {
        let refusal = "cannot \(control.verb) '\(name)'"
        switch control {
        case .resume(let skipped) where !skipped.isEmpty:
            throw .usage("--skip is for the machines of 'os' and 'cloud-config', not for a unit")
        case .pause where state == .halted, .resume where state == .halted:
            throw .failed("\(refusal): it has halted: \(reason). \(waysOut)")
        case .pause: return .update(text: nil, pause: true)
        case .resume: return .update(text: nil, resume: true)
        case .abort:
            let pause = state == .running ? ", or hold it with \(command("pause"))" : ""
            throw .failed(
                "\(refusal): a unit has one file, so its instances cannot stay on two. "
                    + waysOut + pause)
        case .rollBack:
            guard canRollBack else {
                throw .failed("\(refusal): it has no other good file to return to. \(waysOut)")
            }
            return try .revert(unit, record)
        }
    }

    /// What an operator can do about a rollout that waits for one.
    var advice: String? {
        switch state {
        case .running, .rollingBack: nil
        case .paused: "Continue with \(command("resume"))"
        case .halted where kind == .unit: waysOut
        case .halted: "Continue with \(command("resume")), or use \(command("abort"))"
        }
    }

    private var waysOut: String {
        canRollBack
            ? "Roll it back with 'martlet rollout abort \(name) --roll-back'"
            : "Give it another file with 'martlet unit update \(name) --file FILE'"
    }

    private func command(_ verb: String) -> String { "'martlet rollout \(verb) \(name)'" }
}

internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Wire

/// The findings about confined projects.
struct ConfinementRules {
    let view: ClusterView

    var problems: [Problem] {
        view.confinements.sorted { $0.key < $1.key }.flatMap { project, confinement in
            [refusedUnits(of: project, confinement), earlierMachine(for: project)].compactMap { $0 }
        }
    }

    private func refusedUnits(of project: String, _ confinement: Confinement) -> Problem? {
        confinement.refusal(of: ConfinedProjects(view).units(of: project), in: project).map {
            Problem(
                "confinement/\(project)", .unitRefused, .warning, .init(.project, project),
                "has a unit that is not run: \($0)",
                run: "martlet compose confine \(project.shellWord)")
        }
    }

    /// It is a warning, so that it holds up no rollout, which is its remedy.
    private func earlierMachine(for project: String) -> Problem? {
        let earlier = view.machines.filter { !$0.value.confinesUnits }.keys
        guard let machine = earlier.min() else { return nil }
        return Problem(
            "unconfined/\(project)", .confinementIgnored, .warning, .init(.project, project),
            "is not confined on '\(machine)', which runs an earlier release, so its deployers can "
                + "become root. Update that machine, or delete their users until then",
            run: "martlet user list")
    }
}

internal import Base
internal import ClusterModel
internal import Placement
internal import Records
internal import UnitFiles
package import Wire

/// Finds the templates whose replicas placement could spread better.
struct SpreadRules {
    let view: ClusterView

    func findings(_ reboots: PlannedReboots) -> [Finding] {
        let isBusy =
            reboots.isAnyUnderWay
            || RolloutKind.allCases.compactMap(view.active).contains {
                $0.isAtWork && $0.phase != .halted
            }
        // Planned work begins no problem, and nobody should wait for the replicas meanwhile.
        let templates = suspects.filter {
            !isBusy && !isChanging($0) || view.problemRecords["spread/\($0)"]?.ended == 0
        }
        guard !templates.isEmpty else { return [] }
        return ReplicaMove.all(of: templates, in: view.placement()).map(finding)
    }

    private func isChanging(_ template: String) -> Bool {
        let project = UnitName(exactly: template)?.namespace.flatMap { view.projects[String($0)] }
        return view.rollingUpdates[template]?.phase == .spreading
            || project?.isChangingUnits == true
    }

    /// Placement takes long to build, and has no move for any template but these.
    private var suspects: [String] {
        var counts: [String: [String: Int]] = [:]
        var moving: Set<String> = []
        for (unit, places) in view.locations {
            guard let template = unit.templateName else { continue }
            if places.count > 1 { moving.insert(template) }
            for place in places where place.assignment?.target != .gone {
                counts[template, default: [:]][place.machine, default: 0] += 1
            }
        }
        let open = view.machines.keys.filter { view.marks[$0]?.cordoned != true }
        return counts.filter { template, counts in
            guard let desired = view.desiredStates[template], desired.target == .launched,
                counts.values.reduce(0, +) > 1, let most = counts.values.max()
            else { return false }
            return most > 1
                && (moving.contains(template)
                    || open.contains { counts[$0, default: 0] + 1 < most })
                || UnitFile(desired.text).value("X-Martlet", "Spread") != nil
        }.keys.sorted()
    }

    private func finding(_ move: ReplicaMove) -> Finding {
        let (template, count) = (move.template.description, counted(move.count, "replica"))
        let place = move.label.map { "with the same '\($0)' as" } ?? "on"
        let problem = Problem(
            "spread/\(template)", .replicasTogether, .warning, .init(.unit, template),
            "has \(count) \(place) '\(move.source)', although '\(move.target)' could take one",
            run: "martlet unit why \(move.unit.description.shellWord)")
        return Finding(problem, after: Limits.spreading)
    }
}

extension ReleaseRollout {
    /// Whether it is changing or judging machines, or has halted at that. One that is paused between
    /// two waves, or waits without a deadline, as for a maintenance window, may rest for days.
    package var isAtWork: Bool {
        guard !isPlanning else { return false }
        return phase == .halted || !waveMachines.isEmpty
            || phase == .running && (waiting.isEmpty || deadline != 0)
    }
}

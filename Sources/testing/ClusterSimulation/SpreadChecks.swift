import Base
import Placement
import Scheduling
import UnitFiles
import Wire

/// Requires that replicas are spread once the faults have ended. It counts what runs on the machines.
enum SpreadChecks {
    /// For the templates of `SimulatedUsers` whose options and programs leave them free to move.
    static func divergence(_ view: LeaderView, _ world: World) -> String? {
        let wanted = view.wanted.filter { $0.desired.target == .launched }
        let leaders = wanted.flatMap {
            world.unitSpec($0.desired.text, of: $0.name)?.machineOf ?? []
        }
        for (name, desired) in wanted where !leaders.contains(name) {
            guard let template = name.template, view.desiredState(of: template) == desired,
                let spec = world.unitSpec(desired.text, of: name), isFree(spec, desired.text),
                [nil, .done, .reverted].contains(view.rollouts[template.description]?.phase),
                !view.mayBeHeldByData(name, world)
            else { continue }
            let counts = world.nodes.map { replicas(of: template, on: $0, world).count }
            let home = world.nodes.firstIndex { view.isUp(name.description, on: $0.name) }
            guard let own = home else { continue }
            let better = world.nodes.indices.first { other in
                let (node, zone) = (world.nodes[other], world.nodes[other].zone)
                guard counts[other] + 1 < counts[own],
                    isEligible(node, for: name, spec, view, world)
                else { return false }
                if spec.spread == nil || zone == world.nodes[own].zone { return true }
                return isEmpty(zone, of: counts, world)
            }
            if let better {
                return "\(counts[own]) replicas of '\(template)' run on \(world.nodes[own].name), "
                    + "and \(counts[better]) on \(world.nodes[better].name), which is eligible"
            }
        }
        return nil
    }

    /// For the web tier, which may run on every machine unless it shares the database's volume.
    static func divergence(_ trial: ApplicationTrial) -> String? {
        let counts = trial.hosts.map { $0.copies.count { $0.role == .web } }
        guard !trial.project.webSharesData, counts.max()! > counts.min()! + 1 else { return nil }
        return "the replicas of 'web' are not spread: \(counts)"
    }

    private static func isEligible(
        _ node: Node, for name: UnitName, _ spec: UnitSpec, _ view: LeaderView, _ world: World
    ) -> Bool {
        let views = [view, view.withGlobalUnitsUpdated(world)]
        return views.allSatisfy { $0.obstacle(name, spec, on: node.name, world) == nil }
            && !view.isReplaced(name, spec, on: node.name, world)
    }

    private static func isFree(_ spec: UnitSpec, _ text: String) -> Bool {
        let isPlain = ["/bin/steady", "/bin/slow"].contains { text.contains($0) }
        return isPlain && !spec.isJob && !spec.isGlobal && !spec.isExclusive && !spec.keepsData
            && !spec.packs && spec.sticky == nil && spec.machineOf.isEmpty && spec.replaces.isEmpty
    }

    private static func replicas(of template: UnitName, on node: Node, _ world: World) -> [String] {
        node.systemd.units.filter { $1.isRunning && world.unitName($0).template == template }
            .keys.sorted()
    }

    private static func isEmpty(_ zone: Int, of counts: [Int], _ world: World) -> Bool {
        zip(world.nodes, counts).allSatisfy { $0.zone != zone || $1 == 0 }
    }
}

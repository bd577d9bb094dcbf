import Base
import ClusterModel
import Membership
import Simulation
import VolumeControl
import Volumes
import Wire

/// Performs `machine retire` beside the other orders, and then adds the machine again.
///
/// The simulated store has no member list, so only the steps for data and records are taken.
final class SimulatedRetirements {
    static let action = "retire"

    private(set) var current: Retirement?
    private unowned let trial: ApplicationTrial
    private var generator: SeededGenerator
    private let isOn: Bool

    private var world: World { trial.world }

    init(_ trial: ApplicationTrial, _ options: ClusterSimulation.Options) {
        self.trial = trial
        generator = SeededGenerator(seed: options.seed, name: "cluster.retirements")
        isOn = generator.once(in: 3) && !options.without.contains(SimulatedRetirements.action)
    }

    /// A command that fails, or is under way when the faults end, is not run again.
    func tick() {
        guard isOn, world.nodes.count >= 3, world.store.unavailableSince == nil, !world.isHealed
        else {
            current = nil
            return
        }
        guard let retirement = current else { return begin() }
        let step = retirement.next(trial.view, members: [])
        if case .wait = step { return }
        world.note("user: retire \(retirement.machine): \(step)")
        if perform(step, on: world.node(retirement.machine)) {
            current?.finished(step)
        } else {
            current = nil
        }
    }

    private func begin() {
        let node = generator.pick(world.nodes)
        guard trial.user.isFileDeployed, generator.once(in: 20),
            trial.view.machines[node.name] != nil
        else { return }
        current = Retirement(of: node.name, trial.view, isForced: false, mayPromote: false)
    }

    /// False if the command ends.
    private func perform(_ step: Retirement.Step, on node: Node) -> Bool {
        switch step {
        case .drain:
            let mark = MachineMark(cordoned: true, draining: true, movesVolumes: true)
            world.commit([.put(SystemKeys.machineMarks + node.name.utf8, mark.encoded)])
        case .stop:
            if node.isRegistered, world.database.runs(on: node) {
                world.fail("\(node.name) is told to stop while it runs the database")
            }
            node.powerOff()
        case .forget:
            if trial.view.volumeGroups.contains(where: { $0.machine == node.name }) {
                world.fail("\(node.name) is removed with the current copy of a volume")
            }
            guard node.remove() else { return false }
            node.reset()
            world.commit(trial.host(node).registration)
            world.after(generator.around(Limits.reboot)) { node.comeBack() }
            return false
        case .promoteCopy, .restore:
            world.fail("data is given up for a machine that was online")
        case .promote, .removeMember, .wait, .refuse: return false
        }
        return true
    }
}

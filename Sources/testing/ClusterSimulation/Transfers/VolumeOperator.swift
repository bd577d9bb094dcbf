import Base
import ClusterModel
import Problems
import Simulation
import UnitFiles
import VolumeControl
import Volumes
import Wire

/// Runs the command that `martlet health` suggests for a database that stays down after the faults.
final class VolumeOperator {
    private unowned let world: World
    private var lastChange: Moment?
    /// An error says why the unit waits, and no copy is left that a command could use.
    private(set) var hasGivenUp = false

    private var database: SimulatedDatabase { world.database }
    private var namespace: String { String(world.unitName(database.unit).namespace ?? "") }

    init(_ world: World) { self.world = world }

    func tick() {
        if lastChange == nil || !database.writers.isEmpty { lastChange = world.now }
        guard world.now.since(lastChange!) >= Limits.operatorDelay else { return }
        lastChange = world.now
        let view = world.store.view
        // A doubt becomes a problem after a delay, and most transfers have no tracker for that.
        let (problems, transitions) = view.assessment(at: world.wall)
        let errors = (problems + transitions.filter { $0.kind == .volumeInDoubt }).filter {
            $0.subject.kind == .volume && $0.severity == .error
        }
        for error in errors { world.note("health: \(error.sentence); \(error.command)") }
        let hasActed = errors.contains { run($0.command, view) || compareFiles($0.cause, view) }
        hasGivenUp =
            !errors.isEmpty && !hasActed
            && world.nodes.contains { $0.membership != .member && $0.disk.current != nil }
    }

    private func run(_ command: String, _ view: ClusterView) -> Bool {
        let words = command.split(separator: " ").map(String.init)
        let value = { (flag: String) in words.firstIndex(of: flag).map { words[$0 + 1] } }
        if words.contains("promote") { return promote(from: value("--from"), view) }
        return value("--use").map { use($0, view) } ?? false
    }

    /// Does what a problem asks for if it recommends none of the copies that it names.
    private func compareFiles(_ cause: String, _ view: ClusterView) -> Bool {
        guard cause.contains("--use MACHINE") else { return false }
        let named = world.nodes.filter { $0.isRegistered && cause.contains("copy on '\($0.name)'") }
        let newest = named.max { ($0.disk.current ?? -1) < ($1.disk.current ?? -1) }
        return newest.map { use($0.name, view) } ?? false
    }

    private func promote(from machine: String?, _ view: ClusterView) -> Bool {
        let request = try? VolumeRequest(
            database.volume.name, namespace: namespace, machine: nil, in: view)
        guard let (operation, copy) = try? request?.promote(from: machine) else { return false }
        follow(to: world.node(copy.machine).disk.copies[copy.id]?.content)
        database.submit(operation)
        return true
    }

    private func use(_ machine: String, _ view: ClusterView) -> Bool {
        guard
            let change = try? Abandonment(
                .init(database.volume.name, namespace: namespace, replacement: machine),
                records: view.volumes ?? [], machines: view.machines,
                files: view.desiredStates.mapValues(\.text), copies: view.volumeTransfers.copies)
        else { return false }
        follow(to: world.node(machine).disk.current)
        database.choose(world.node(machine))
        world.commit(
            change.puts.map { .put($0.key, $0.encoded) } + change.deletions.map { .delete($0.key) })
        return true
    }

    private func follow(to content: Int?) {
        world.note("user: runs that command")
        world.count(\.suggestedCommands)
        database.checkIsNewest(content, chosenBy: "the suggested command")
    }
}

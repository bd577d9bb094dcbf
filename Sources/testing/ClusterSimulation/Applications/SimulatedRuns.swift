import Base
import ClusterModel
import Placement
import Projects
import Records
import Simulation
import UnitFiles
import Wire

/// The clients of `martlet compose run`, and their commands.
///
/// A command of the database has its volume. It must find the data in place for as long as it runs,
/// and no move may take its last pass meanwhile. In the end, nothing of a run is left.
final class SimulatedRuns {
    private struct Session {
        let run: OneOffRun
        let lease: Int64
        let hasVolume: Bool
        /// The client is killed then, and leaves its lease to expire.
        let death: Moment
        /// The machine on which its command was started.
        var node: Node?

        var unit: String { run.unit.description }
    }

    private unowned let trial: ApplicationTrial
    private var sessions: [Session] = []

    private var world: World { trial.world }

    init(_ trial: ApplicationTrial) { self.trial = trial }

    func begin(_ role: Role) {
        guard let lease = world.store.grant(seconds: 30, at: world.now),
            let run = try? OneOffRun(
                trial.project.oneOff(role), of: DrawnProject.name, .init([], lease: lease),
                trial.view)
        else { return }
        for case .put(let put)? in run.writes.map(\.operation?.operation) {
            _ = world.store.commit([.put(put.key, put.value)], lease: put.lease)
        }
        world.storeChanged()
        let death = world.now + trial.generator.around(.seconds(40))
        sessions.append(Session(run: run, lease: lease, hasVolume: role == .db, death: death))
    }

    func tick() { sessions = sessions.compactMap(advance) }

    /// Nil when the client has ended.
    private func advance(_ session: Session) -> Session? {
        var session = session
        if session.node == nil, case .ready(let machine) = session.run.stage(in: trial.view) {
            session.node = world.node(machine)
            if isRunning(session) { world.count(\.commands) }
        }
        if isRunning(session), session.hasVolume, session.node?.disk.current == nil {
            world.fail("'\(session.unit)' runs without the data of its volume")
        }
        let isKilled = world.now >= session.death
        if isRunning(session), isKilled || trial.generator.once(in: 15) {
            session.node?.systemd.finishOneOff(session.unit)
        }
        guard !isKilled, world.store.renew(session.lease, at: world.now) else { return nil }
        guard session.node != nil, !isRunning(session), world.store.unavailableSince == nil else {
            return session
        }
        world.store.revoke(session.lease)
        world.storeChanged()
        return nil
    }

    private func isRunning(_ session: Session) -> Bool {
        guard let unit = session.node?.systemd.units[session.unit] else { return false }
        return unit.fact.sub == "start" && unit.running?.contains(Hex.id(session.lease)) == true
    }

    func willSendLastPass(from node: Node) {
        for session in sessions
        where session.hasVolume && session.node === node && isRunning(session) {
            world.fail("the volume leaves \(node.name) while '\(session.unit)' writes to it")
        }
    }

    /// What is left of a run; nil if there is nothing.
    var divergence: String? {
        let running = world.nodes.flatMap { $0.systemd.units.filter(\.value.isRunning).keys }
        return (running + trial.view.desiredStates.keys + trial.view.locations.keys)
            .filter(OneOff.isName).min().map { "'\($0)' is left behind" }
    }
}

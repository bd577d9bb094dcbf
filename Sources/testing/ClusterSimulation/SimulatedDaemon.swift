import Base
import Scheduling

/// One machine's martlet-scheduler: the shipped cores, connected to the models.
final class SimulatedDaemon {
    let process: Process
    let agent: AgentHost
    let dispatcher: DispatcherHost?
    let volumes: VolumeHost?

    init(_ node: Node) {
        process = Process(node)
        agent = AgentHost(process)
        dispatcher = node.number <= Limits.candidates ? DispatcherHost(process) : nil
        volumes = node.world.scenario.hasUsers ? nil : VolumeHost(process)
    }
}

extension Node {
    /// Runs `StandIn`, which systemd starts when the scheduler stays away.
    func startStandIn() -> Process {
        let process = Process(self)
        process.after(Limits.standIn) { [unowned self] in
            guard membership != .left else { return }
            var core = StandIn(machine: name, saved: notes.keys.sorted())
            _ = SimulatedReplica(process, core.prefix) { [unowned self] update in
                for unit in core.unitsToStop(after: update) {
                    systemd.taken.remove(unit)
                    systemd.stop(unit)
                }
            }
        }
        return process
    }
}

extension Process {
    /// Runs a core with this process's clocks. `afterTick` is sent after each of its ticks.
    func drive<Machine: Core>(
        _ core: Machine, afterTick: Machine.Event? = nil,
        perform: @escaping (Machine.Effect) -> Void
    ) -> Driver<Machine> {
        let alarm = Alarm(self)
        weak var running: Driver<Machine>?
        let tick = {
            running?.tick()
            if let afterTick { running?.send(afterTick) }
        }
        let driver = Driver(
            core, clock: { [self] in time }, arm: { alarm.set(at: $0, tick) },
            perform: perform)
        running = driver
        return driver
    }
}

import Base
import ClusterModel
import Scheduling
import Simulation
import UnitFiles
import VolumeControl
import Wire

/// The copies of one volume on a machine. A number stands for the content of each.
struct SimulatedDisk {
    var current: Int?
    var incoming: Int?
    var copies: [UInt64: Int] = [:]
    /// The copy that `current` came from.
    var installed: UInt64?
}

/// Runs `VolumeWorker` on a model of a machine's disk.
final class VolumeHost {
    private let process: Process
    private let reports: SimulatedOwnRecords
    private let alarm: Alarm
    private var worker = VolumeWorker()

    private var node: Node { process.node }
    private var world: World { process.world }

    init(_ process: Process) {
        (self.process, reports) = (process, SimulatedOwnRecords(process))
        alarm = Alarm(process)
        reports.begin()
        _ = SimulatedReplica(process, SystemKeys.volumeTasks + node.name.utf8) {
            [unowned self] update in
            if case .snapshot = update {} else if update.writes.isEmpty { return }
            _ = worker.set(
                VolumeTasks(stored: update.writes.last?.value), cluster: process.clusterID)
            planTasks()
        }
    }

    /// Jobs are not stopped, as if that always came too late.
    private func planTasks() {
        let effects = worker.plan(at: process.now) { _ in
            node.notes[world.database.unit].map { _ in world.database.unit }
        }
        for case .start(let task) in effects {
            let content = node.disk.current
            node.daemon?.agent.send(.task(task, isDone: false))
            process.after(world.systemd.around(.milliseconds(300))) { [unowned self] in
                let failure = perform(task, read: content)
                world.note("\(node.name): \(task.action) \(failure ?? "done")")
                if node.disk.current == nil {
                    node.removeVolumes()
                } else {
                    node.create([world.database.volume])
                }
                world.transfer?.step()
                process.after(.milliseconds(5)) { [unowned self] in
                    if failure == nil { node.daemon?.agent.send(.task(task, isDone: true)) }
                    worker.finished(
                        .init(name: task.name, done: failure == nil, failure: failure ?? ""),
                        at: process.now)
                    planTasks()
                }
            }
        }
        alarm.set(at: worker.due) { [unowned self] in planTasks() }
        reports.set(SystemKeys.volumeReports + node.name.utf8, worker.reports?.encoded)
    }

    private func perform(_ task: VolumeTask, read content: Int?) -> String? {
        var disk = node.disk
        defer { node.disk = disk }
        switch task.action {
        case .receive, .discard:
            disk.copies = disk.copies.filter {
                task.keep.contains(Hex.id($0.key)) || $0.key == task.copy && task.action == .receive
            }
        case .send, .sendFrozen, .sendStopped: return send(content, task)
        case .install where disk.installed != task.copy:
            guard disk.copies[task.copy] != nil else { return "the copy is not on the disk" }
            if disk.current != nil { world.fail("\(node.name) installs a copy over another") }
            (disk.current, disk.installed) = (disk.copies.removeValue(forKey: task.copy), task.copy)
        case .uninstall where disk.installed == task.copy,
            .retire where disk.copies[task.copy] == nil:
            (disk.copies[task.copy], disk.current, disk.installed) = (disk.current, nil, nil)
        case .install, .uninstall, .retire, .unrecognized: break
        }
        return nil
    }

    private func send(_ content: Int?, _ task: VolumeTask) -> String? {
        let peer = world.node(task.peer)
        guard node.reaches(peer),
            peer.daemon?.volumes?.worker.receiver(named: task.peerTask)?.secret == task.secret,
            peer.disk.copies[task.copy] == nil
        else { return "cannot send to '\(task.peer)'" }
        if task.action != .sendStopped || world.transfer?.plan.skipsLastPass != true {
            peer.disk.incoming = content
        }
        if task.action != .send { peer.disk.copies[task.copy] = peer.disk.incoming }
        return nil
    }
}

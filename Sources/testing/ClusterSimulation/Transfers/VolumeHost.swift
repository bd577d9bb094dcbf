import Base
import ClusterModel
import Scheduling
import Simulation
import UnitFiles
import VolumeControl
import Wire

/// Runs `VolumeWorker` on a model of a machine's disk.
final class VolumeHost {
    private let process: Process
    private let reports: SimulatedOwnRecords
    private let alarm: Alarm
    private var worker = VolumeWorker()
    private var hasStarted = false

    private var node: Node { process.node }
    private var world: World { process.world }

    init(_ process: Process) {
        (self.process, reports) = (process, SimulatedOwnRecords(process))
        alarm = Alarm(process)
    }

    /// The cluster has admitted the machine.
    func start() {
        guard !exchange(&hasStarted, with: true) else { return }
        reports.begin()
        // This withdraws the notice of a reboot.
        reports.write(SystemKeys.volumeReports + node.name.utf8)
        _ = SimulatedReplica(process, SystemKeys.volumeTasks + node.name.utf8) {
            [unowned self] update in
            if case .snapshot = update {} else if update.writes.isEmpty { return }
            let list = VolumeTasks(stored: update.writes.last?.value)
            if let notes = list?.notes, notes.cluster == process.clusterID {
                node.daemon?.agent.send(.notes(notes))
            }
            _ = worker.set(list, cluster: process.clusterID)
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
                let report = perform(task, read: content)
                world.note("\(node.name): \(task.action) \(report.done ? "done" : report.failure)")
                world.database.diskChanged(on: node)
                if node.disk.current == nil {
                    node.removeVolumes()
                } else {
                    node.create([world.database.volume])
                }
                world.handoverFaults?.step()
                process.after(.milliseconds(5)) { [unowned self] in
                    if report.done { node.daemon?.agent.send(.task(task, isDone: true)) }
                    worker.finished(report, at: process.now)
                    planTasks()
                }
            }
        }
        alarm.set(at: worker.due) { [unowned self] in planTasks() }
        reports.set(SystemKeys.volumeReports + node.name.utf8, worker.reports?.encoded)
    }

    private func perform(_ task: VolumeTask, read content: Int?) -> VolumeTaskReport {
        var report = VolumeTaskReport(name: task.name)
        switch task.action {
        case .receive: node.disk.prepare(task)
        case .send, .sendFrozen, .sendStopped: report.failure = send(content, task) ?? ""
        case .install:
            let hasSetAside = node.disk.install(task)
            (report.setAside, report.permanent) = (hasSetAside == true, hasSetAside == nil)
            if hasSetAside == nil { report.failure = "the copy is not on the disk" }
        case .uninstall: node.disk.uninstall(task)
        case .retire: node.disk.retire(task)
        case .discard: node.disk.discard(task)
        case .find: report.missing = !node.disk.find(task)
        case .unrecognized: break
        }
        report.done = report.failure.isEmpty
        return report
    }

    private func send(_ content: Int?, _ task: VolumeTask) -> String? {
        guard content != nil || !task.mustExist else { return "the volume does not exist" }
        if task.action == .sendStopped { world.application?.runs.willSendLastPass(from: node) }
        let peer = world.node(task.peer)
        guard node.reaches(peer),
            peer.daemon?.volumes?.worker.receiver(named: task.peerTask)?.secret == task.secret,
            peer.disk.copies[task.copy] == nil
        else { return "cannot send to '\(task.peer)'" }
        if task.action != .sendStopped || world.transfer?.plan.bug != .noLastPass {
            peer.disk.incoming = content
        }
        if task.action != .send { peer.disk.copies[task.copy] = .init(content: peer.disk.incoming) }
        return nil
    }
}

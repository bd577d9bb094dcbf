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

/// Runs `VolumeWorker` on a model of a machine's disk, and `VolumeController` while its scheduler leads.
final class VolumeHost {
    static let cluster: UInt64 = 1

    private let process: Process
    private let reports: SimulatedOwnRecords
    private var worker = VolumeWorker()
    private var controller = VolumeController()
    private var (view, work) = (ClusterView(), VolumeWork())
    private var unread: Set<[UInt8]> = []
    private var isBusy = false

    private var node: Node { process.node }
    private var world: World { process.world }

    init(_ process: Process, mayLead: Bool) {
        (self.process, reports) = (process, SimulatedOwnRecords(process))
        reports.begin()
        _ = SimulatedReplica(process, SystemKeys.volumeTasks + node.name.utf8) {
            [unowned self] update in
            if update == .changes([]) { return }
            _ = worker.set(
                VolumeTasks(stored: update.writes.last?.value), cluster: VolumeHost.cluster)
            planTasks()
        }
        if mayLead {
            for kind in RecordKind.scheduling + [.volumes, .reboots] {
                follow(
                    kind.prefix, reset: { $0.view.removeAll(kind) },
                    apply: { $0.view.apply($1, $2) })
            }
            follow(
                SystemKeys.transfers, reset: { $0.work = VolumeWork() },
                apply: { $0.work.apply($1, $2) })
        }
        tick()
    }

    private func tick() {
        process.after(.seconds(1)) { [unowned self] in
            planTasks()
            lead()
            tick()
        }
    }

    // MARK: The leader

    /// Each prefix has its own watch, so the view of one may lag behind that of another.
    private func follow(
        _ prefix: [UInt8], reset: @escaping (VolumeHost) -> Void,
        apply: @escaping (VolumeHost, KeyValue, [UInt8]?) -> Void
    ) {
        unread.insert(prefix)
        _ = SimulatedReplica(process, prefix) { [unowned self] update in
            if case .snapshot(let pairs) = update {
                unread.remove(prefix)
                reset(self)
                for pair in pairs { apply(self, pair, pair.value) }
            } else if case .changes(let events) = update {
                for event in events {
                    apply(self, event.kv!, event.type == .put ? event.kv!.value : nil)
                }
            }
            lead()
        }
    }

    private func lead() {
        guard let leadership = node.daemon?.dispatcher?.leadership else {
            controller = VolumeController()
            return
        }
        let context = VolumeController.Context(
            now: process.now, time: Limits.epoch * 1_000_000_000 + world.now.nanoseconds,
            leadership: leadership,
            cluster: VolumeHost.cluster
        ) { [world] in Array("\(world.now.nanoseconds)".utf8) }
        guard !isBusy, unread.isEmpty, let step = controller.step(view, work, context) else {
            return
        }
        isBusy = true
        process.ask {
            $0.transact(step.transaction)
        } then: { [unowned self] _ in
            process.after(.milliseconds(20)) { [unowned self] in
                isBusy = false
                lead()
            }
        }
    }

    // MARK: Tasks

    /// Jobs are not stopped, as if that always came too late.
    private func planTasks() {
        let effects = worker.plan(at: process.now) { _ in
            node.notes[TransferTrial.unit].map { _ in TransferTrial.unit }
        }
        for case .start(let task) in effects {
            let content = node.disk.current
            process.after(world.systemd.around(.milliseconds(300))) { [unowned self] in
                let failure = perform(task, read: content)
                world.note("\(node.name): \(task.action) \(failure ?? "done")")
                world.transfer?.step()
                process.after(.milliseconds(5)) { [unowned self] in
                    worker.finished(
                        .init(name: task.name, done: failure == nil, failure: failure ?? ""),
                        at: process.now)
                    planTasks()
                }
            }
        }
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

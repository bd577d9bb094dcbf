import Base
import ClusterModel
import Problems
import Records
import VolumeControl
import Volumes
import Wire

/// A cluster of records with the database on m1. Its machines do each task, and follow each binding, at once.
final class Bench {
    private(set) var view = ClusterView()
    private(set) var tasks: [String: [VolumeTask]] = [:]
    private(set) var standbyImages: [String: [String]] = [:]
    var (cluster, term) = (UInt64(1), Int64(1))
    var failing: VolumeAction?
    var isPermanent = true
    var isHealthy = true
    /// The machine on which the unit fails in any case.
    var broken: String?
    /// What the sending tasks report.
    var freshStarts: [VolumeFreshStart] = []
    /// The copies whose machines do not find them.
    var missing: [UInt64] = []
    var pulls = StandbyImages()
    private var work = VolumeWork()
    private var controller = VolumeController()
    private var now = Instant.zero + .seconds(1_000_000)

    init(_ options: String = "", zones: [String] = ["a", "a", "a"]) {
        for (index, zone) in zones.enumerated() { boot("m\(index + 1)", zone: zone) }
        submit(options)
        view.apply(
            .volume(
                VolumeRecord(
                    name: "db", kind: .stateDirectory, unit: "db.service", machine: "m1",
                    machineID: "m1"), isStored: true))
        placeUnit()
    }

    var home: String? { view.volumes?.first { !$0.abandoned }?.machine }
    var copies: [String] { view.volumeTransfers.copies.map { "\($0.role) \($0.machine)" }.sorted() }
    var last: VolumeOperation? { view.volumeTransfers.operations.last }
    var request: VolumeRequest {
        get throws { try VolumeRequest("db", namespace: nil, machine: nil, in: view) }
    }
    var problems: [String] {
        view.problems(at: now).filter { $0.subject.kind == .volume }.map(\.sentence)
    }

    func apply(_ record: ClusterRecord) { view.apply(record) }

    var losses: [Problem] { view.problems(at: now).filter(\.kind.isDataLoss) }
    var time: UInt64 { now.nanoseconds }

    func commit(_ writes: [GuardedWrite]) {
        for case .put(let put)? in writes.map(\.operation?.operation) {
            view.apply(put.key, put.value)
        }
    }

    func boot(_ name: String, zone: String = "a") {
        let volumes = name == "m1" ? [VolumeUsage(name: "db", kind: .stateDirectory)] : []
        view.machines[name] = MachineRecord(
            id: name, labels: [MachineLabel(name: "zone", value: zone)],
            cpu: name == "m1" ? 4_000 : 1_000,
            memory: 1 << 30, inventory: VolumeInventory(volumes: volumes), copiesVolumes: true)
    }

    func submit(_ options: String) {
        let text = "[Service]\nExecStart=/bin/db\nStateDirectory=db\n[X-Martlet]\n\(options)\n"
        view.apply(.unit("db.service", DesiredUnitRecord(text: text, target: .launched)))
    }

    func submit(_ draft: VolumeOperation?) {
        guard var operation = draft else { return }
        if operation.id == 0 {
            (operation.id, operation.cluster) = (now.nanoseconds + 1_000, cluster)
        }
        view.apply(operation.key, operation.encoded)
    }

    func put(_ record: some VolumeSetRecord) { view.apply(record.key, record.encoded) }

    /// A new store has these copies and losses. The bindings stay as they are.
    func restore(_ backup: VolumeTransfers) {
        let present = view.volumeTransfers
        for copy in present.copies { view.apply(copy.key, nil) }
        for loss in present.losses { view.apply(loss.key, nil) }
        for operation in present.operations { view.apply(operation.key, nil) }
        for copy in backup.copies { put(copy) }
        for loss in backup.losses { put(loss) }
        cluster += 1
    }

    func announceReboot(of machine: String) {
        let key = SystemKeys.volumeReports + machine.utf8
        work.apply(KeyValue(key: key), VolumeTaskReports(rebooting: true).encoded)
    }

    func withdrawRebootNotice(of machine: String) {
        work.apply(KeyValue(key: SystemKeys.volumeReports + machine.utf8), nil)
    }

    /// The scheduler that leads from now on has seen nothing of what came before.
    func changeLeader() { (controller, term) = (VolumeController(), term + 1) }

    func stall(for span: Instant.Span) { now = now + span }

    /// One step a second.
    func run(_ seconds: Int = 30, until phase: VolumePhase? = nil) {
        for _ in 0..<seconds where phase == nil || last?.phase != phase {
            now = now + .seconds(1)
            let context = VolumeController.Context(
                now: now, time: now.nanoseconds, leadership: Compare(number: term), cluster: cluster
            ) { [7] }
            for write in controller.step(view, work, context)?.transaction.success ?? [] {
                let value: [UInt8]? =
                    if case .put(let put) = write.operation { put.value } else { nil }
                view.apply(write.key, value)
                work.apply(KeyValue(key: write.key), value)
                if write.key.starts(with: SystemKeys.volumeTasks) {
                    answer(VolumeTasks(stored: value), Array(write.key.suffix(2)))
                }
            }
            placeUnit()
        }
    }

    private func answer(_ list: VolumeTasks?, _ machine: [UInt8]) {
        tasks[String(decoding: machine, as: UTF8.self)] = list?.tasks
        standbyImages[String(decoding: machine, as: UTF8.self)] = list?.standbyImages.map(\.image)
        if let notes = list?.notes {
            view.machines[String(decoding: machine, as: UTF8.self)]?.ledger?.notes = notes
        }
        let reports = (list?.tasks ?? []).map {
            VolumeTaskReport(
                name: $0.name, done: $0.action != failing,
                failure: $0.action == failing ? "no space" : "", permanent: isPermanent,
                freshStarts: freshStarts, missing: missing.contains($0.copy))
        }
        work.apply(
            KeyValue(key: SystemKeys.volumeReports + machine),
            pulls.addingFailures(to: VolumeTaskReports(reports: reports))?.encoded)
    }

    private func placeUnit() {
        let desired = view.desiredStates["db.service"]!
        for name in ["m1", "m2", "m3"] {
            let runs = view.volumes!.contains {
                $0.machine == name && !$0.abandoned && $0.movingTo.isEmpty
                    && $0.unit == "db.service"
            }
            let report = UnitReport(
                active: isHealthy && name != broken ? "active" : "failed", hash: desired.hash)
            view.apply(
                .assignment(
                    of: "db.service", on: name,
                    runs ? Assignment(text: desired.text, target: .running) : nil))
            view.apply(
                .report(
                    of: "db.service", on: name, runs && view.machines[name] != nil ? report : nil))
        }
    }
}

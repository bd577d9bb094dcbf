import Base
import ClusterModel
import IngressModel
import Plans
import Records
import Testing
import UnitFiles
import Wire

@testable import Projects

/// A store, the project controller, and one machine on which a unit behaves as its `Exec=` says.
///
/// `Exec=ok N` is healthy after N seconds, `crash` exits again and again, and `hang` never passes
/// its check. `missing` has no image. A job ends after N seconds. A unit takes two seconds to stop.
struct TestCluster {
    private(set) var view = ClusterView()
    private(set) var second: UInt64 = 0
    /// Such as "3 put shop:web.service" and "5 gone shop:db.service".
    private(set) var events: [String] = []
    var controller = ProjectController()
    /// These units crash whatever their file says.
    var broken: Set<String> = []
    /// So do the units with these values of `Image=`.
    var brokenImages: Set<String> = []
    var restarts: UInt32 = 0
    /// The ingress's plan and the reports of domains are written too.
    var planner: IngressPlanner?
    private(set) var store: [[UInt8]: KeyValue] = [:]
    private var revision: Int64 = 0
    private var running: [String: (version: UInt64, since: UInt64)] = [:]
    private var stopping: [String: UInt64] = [:]

    init() {
        put(
            SystemKeys.machines + Array("m1".utf8),
            MachineRecord(runsProjects: true, dividesWrites: true).encoded)
    }

    var record: ProjectRecord? { view.projects["shop"] }
    var now: Instant { .zero + .seconds(second) }

    /// The plan of `martlet compose rollback`, which is not committed yet.
    func rollback(to version: UInt64?, secrets: Set<String> = []) throws(PlanRefusal) -> Rollback {
        let history = DeploymentHistory(of: "shop", view)
        let key = try Rollback.target(version, in: history).unitsKey
        let pairs = store.values.filter { $0.key.starts(with: key) }
            .sorted { $0.key.lexicographicallyPrecedes($1.key) }
        let values = secrets.map { ($0, store[history.keys.secret($0)]?.value ?? []) }
        return try Rollback(
            to: version, in: history, units: DeploymentHistory.joined(pairs),
            secrets: Dictionary(uniqueKeysWithValues: values), by: "ann",
            id: 1_000 + second, at: now)
    }

    static func service(
        _ name: String, _ behaviour: String = "ok 0", after: [String: DependencyCondition] = [:],
        count: Int? = nil, _ more: String = "", restartsWith: [String] = []
    ) -> DeploymentRequest.Service {
        DeploymentRequest.Service(
            name, unit: try! UnitName("shop:\(name)\(count == nil ? "" : "@").service"),
            text: "[Container]\nImage=a\nExec=\(behaviour)\n\(more)\n[X-Martlet]\n"
                + (count.map { "Count=\($0)\n" } ?? ""),
            dependencies: after.sorted { $0.key < $1.key }.map {
                ServiceDependency(service: $0, condition: $1, restarts: restartsWith.contains($0))
            })
    }

    /// Begins a deployment, and returns its plan.
    @discardableResult
    mutating func up(
        _ services: [DeploymentRequest.Service],
        _ edit: (inout DeploymentRequest) -> Void = { _ in }
    ) throws -> DeploymentPlan {
        var request = DeploymentRequest("shop", services)
        edit(&request)
        let plan = try DeploymentPlan(request, view, id: UInt64(revision) + 1, at: now)
        commit(plan.writes)
        events = []
        return plan
    }

    mutating func deploy(_ services: [DeploymentRequest.Service]) throws {
        try up(services)
        #expect(settle() == .succeeded)
    }

    mutating func down() throws {
        commit(try ProjectRemoval(of: "shop", view, id: 99, at: now).writes)
        events = []
    }

    mutating func commit(_ writes: [GuardedWrite]) {
        var requests = GuardedWrite.transactions(writes)
        while let request = requests.first {
            transact(request)
            let revision = request.success.last.flatMap { store[$0.key]?.modRevision } ?? 0
            requests = requests.dropFirst().map { $0.following(request, storedAt: revision) }
        }
    }

    @discardableResult
    mutating func settle() -> DeploymentProgress.Outcome? {
        for _ in 0..<2_000 where record?.isActive == true { tick() }
        return record.flatMap { DeploymentProgress(of: "shop", $0, view).outcome }
    }

    mutating func run(seconds: Int) { for _ in 0..<seconds { tick() } }

    /// Lets time pass in which nothing happens.
    mutating func skip(seconds: UInt64) { second += seconds }

    /// The `Exec=` of each stored unit.
    var stored: [String: String] {
        view.desiredStates.compactMapValues { UnitFile($0.text).value("Container", "Exec") }
    }

    /// The events without their times.
    var order: [String] { events.map { String($0.drop { $0 != " " }.dropFirst()) } }

    private mutating func tick() {
        second += 1
        report()
        for step in controller.step(view, at: now, time: now) {
            for part in step.transaction.divided(keepingLast: step.atomicCount) { transact(part) }
        }
        for (_, request) in DeploymentHistory.upkeep(view) {
            for part in request.divided(keepingLast: 1) { transact(part) }
        }
        guard planner != nil else { return }
        while let plan = planner?.transaction(for: view, leader: "m1") { transact(plan) }
        for request in view.domainReportWrites(at: now) { transact(request) }
    }

    // MARK: The store

    mutating func put(_ key: [UInt8], _ value: [UInt8]?) {
        guard store[key]?.value != value else { return }
        revision += 1
        let pair = KeyValue(key: key, modRevision: revision, value: value ?? [])
        store[key] = value == nil ? nil : pair
        view.apply(pair, value)
        guard key.starts(with: SystemKeys.units) else { return }
        let unit = String(decoding: key.dropFirst(SystemKeys.units.count), as: UTF8.self)
        events.append("\(second) \(value == nil ? "delete" : "put") \(unit)")
    }

    /// The only comparison of a range is that nothing below a prefix has changed.
    func holds(_ request: TxnRequest) -> Bool {
        request.compare.allSatisfy { compare in
            guard compare.rangeEnd.isEmpty else {
                return store.allSatisfy {
                    !$0.starts(with: compare.key) || $1.modRevision < compare.number
                }
            }
            let pair = store[compare.key]
            return compare.target == .value
                ? pair?.value == compare.value : pair?.modRevision ?? 0 == compare.number
        }
    }

    mutating func transact(_ request: TxnRequest) {
        let (refusal, isCurrent) = (request.refusal, holds(request))
        #expect(refusal == nil && isCurrent)
        for operation in request.success {
            if case .put(let request)? = operation.operation { put(request.key, request.value) }
            guard case .deleteRange(let range)? = operation.operation else { continue }
            let end = range.rangeEnd.isEmpty ? range.key + [0] : range.rangeEnd
            for key in range.rangeEnd.isEmpty ? [range.key] : Array(store.keys)
            where !key.lexicographicallyPrecedes(range.key) && key.lexicographicallyPrecedes(end) {
                put(key, nil)
            }
        }
    }

    // MARK: The machine

    private mutating func report() {
        var wanted: Set<String> = []
        for (owner, spec) in view.desiredStates where spec.target == .launched {
            let name = try! UnitName(owner)
            let options = UnitSpec(spec.text, of: name)
            let count = spec.instanceCount(options) ?? 0
            for unit in name.isTemplate ? (0..<count).map({ name.instance($0 + 1) }) : [name] {
                wanted.insert(unit.description)
                run(
                    unit.description, spec,
                    isJob: options.isJob || options.lifecycle.ending != .never)
            }
        }
        for unit in running.keys.sorted() where !wanted.contains(unit) {
            let began = stopping[unit] ?? second
            stopping[unit] = began
            guard second >= began + 2 else { continue }
            (running[unit], stopping[unit]) = (nil, nil)
            put(SystemKeys.report(of: unit, by: "m1"), nil)
            put(SystemKeys.assignments + "m1/\(unit)".utf8, nil)
            register(unit, false)
            events.append("\(second) gone \(unit)")
        }
    }

    private mutating func register(_ unit: String, _ isServing: Bool) {
        let name = String(unit.drop { $0 != ":" }.dropFirst().prefix { !"@.".contains($0) })
        let instance = Instance(
            service: name, machine: "m1", unit: unit, address: "10.0.0.1", port: 80,
            condition: .healthy)
        put(SystemKeys.services + "\(name)/m1/\(unit)/80".utf8, isServing ? instance.encoded : nil)
    }

    private mutating func run(_ unit: String, _ spec: DesiredUnitRecord, isJob: Bool) {
        let version = UnitReport.version(spec.hash, spec.restarts)
        if running[unit]?.version != version { running[unit] = (version, second) }
        stopping[unit] = nil
        put(SystemKeys.assignments + "m1/\(unit)".utf8, nil)
        let words = UnitFile(spec.text).value("Container", "Exec")!.split(separator: " ")
        let isDue = second - running[unit]!.since >= words.last.flatMap { UInt64($0) } ?? 0
        var report = UnitReport(active: "active", hash: spec.hash, restarts: spec.restarts)
        report.health = words[0] == "ok" && isDue || isJob ? .unchecked : .unproven
        let isBroken = broken.contains(unit) || brokenImages.contains(where: spec.text.contains)
        if words[0] == "crash" && !isJob || isBroken {
            (report.active, report.sub) = ("activating", "auto-restart")
            report.failure = "exited with status 1"
        }
        report.automaticRestarts = restarts
        if words[0] == "missing" { (report.health, report.trouble) = (.unwell, "cannot pull") }
        put(SystemKeys.report(of: unit, by: "m1"), report.encoded)
        register(unit, spec.text.contains("Domain=") && report.health == .unchecked)
        if let earlier = spec.earlierRun, earlier.version == version {
            return put(SystemKeys.jobs + Array(unit.utf8), earlier.encoded)
        }
        guard isJob, isDue else { return }
        let record = JobRecord(
            version: version, through: 1, failed: words[0] == "crash" ? [1] : [], ended: 1,
            attempts: [JobAttempt(instance: 1, machine: "m1")],
            isService: spec.text.contains("Ends="))
        put(SystemKeys.jobs + Array(unit.utf8), record.encoded)
    }
}

extension DeploymentProgress.Outcome {
    var message: String { if case .failed(let message, _) = self { message } else { "" } }
}

import Base
import Placement
import Records
import Scheduling
import Testing
import Wire

/// Drives an `Agent`. Files, reloads and lists complete at once; tests answer jobs and store calls.
struct AgentHarness {
    static let record = MachineRecord(id: "abc", boot: "1", address: "10.0.0.1")
    static let prefix = SystemKeys.assignments(of: "m1")

    var agent: Agent
    var now = Instant.zero + .seconds(1)
    var states: [String: Reconciler.SystemdState] = [:]
    var listFailure: BusFailure?
    var reloadFailure: BusFailure?
    /// The descriptions of the volumes on the disk.
    var volumes: [String] = []
    private(set) var ledger = VolumeLedger()
    var files: [String: String] = [:]
    private(set) var pulls: [String: String] = [:]
    private(set) var images: [String: String] = [:]
    /// A start finds the image that the unit had before.
    var recallsImages = false
    private(set) var calls: [Agent.Call: StoreRequest] = [:]
    private(set) var published: [[UInt8]: [UInt8]] = [:]
    private(set) var isPublishing = false
    private(set) var hasSavedClusterID = false
    private(set) var probed: [[String]] = []
    var republished: [[UInt8]] = []
    private(set) var admission = Admission.admitted
    private(set) var log: [String] = []
    private(set) var connections = 0
    private(set) var gates: [String: Instant] = [:]
    private(set) var watches = 0
    private var notes: [String: Reconciler.DesiredUnit] = [:]
    private var savedConfinements: [String: Confinement] = [:]
    /// Those that the units' files were written with.
    private(set) var confinements: [String: Confinement] = [:]
    var markers: Set<String> = []
    /// The last job of each unit, and all jobs since `takeJobs`.
    private var lastJobs: [String: SystemdJob] = [:]
    private var jobs: [String] = []

    init(registers: Bool = true, isWorker: Bool = false) {
        agent = Agent(machine: "m1", record: Self.record, workerRequests: isWorker ? [1] : nil)
        send(.start(saved: []))
        if registers { register() }
    }

    mutating func register(_ assignments: [KeyValue] = []) {
        reply(.readMachines, .pairs([]))
        reply(.claimMachineID, .granted(lease: 1, ttl: 10))
        send(.store(.update(prefix: Self.prefix, .snapshot(assignments))))
    }

    /// Replaces the process by one that has only the files.
    mutating func restart(assigning text: String? = nil, registers: Bool = true) {
        agent = Agent(machine: "m1", record: Self.record)
        calls = [:]
        let names = notes.keys.sorted()
        let saved = names.map {
            var unit = SavedUnit(
                $0, notes[$0]!, installed: files[$0], wasStarted: markers.contains($0))
            unit.confinement = savedConfinements[$0]
            return unit
        }
        send(.start(saved: saved))
        send(.ledger(.loaded(ledger)))
        guard registers else { return }
        register(
            names.map { Self.pair($0, Assignment(text: text ?? notes[$0]!.text, target: .running)) }
        )
    }

    /// Only the saved assignments are left.
    mutating func reboot(registers: Bool = true) {
        (files, markers, states, published) = ([:], [], [:], [:])
        restart(registers: registers)
    }

    static func pair(_ unit: String, _ assignment: Assignment) -> KeyValue {
        KeyValue(key: prefix + Array(unit.utf8), value: assignment.encoded)
    }

    mutating func assign(
        _ unit: String, _ text: String = "[Service]", _ target: AssignmentTarget = .running,
        in confinement: Confinement? = nil
    ) {
        let pair = Self.pair(
            unit,
            Assignment(text: target == .gone ? "" : text, target: target, confinement: confinement))
        send(.store(.update(prefix: Self.prefix, .changes([Event(type: .put, kv: pair)]))))
    }

    mutating func reply(_ call: Agent.Call, _ reply: StoreReply) {
        #expect(calls.removeValue(forKey: call) != nil, "\(call) is open")
        send(.store(.reply(call, reply)))
    }

    mutating func set(_ unit: String, _ active: String...) {
        for active in active {
            states[unit] =
                active == "inactive" ? Reconciler.SystemdState.none : .init(active: active, sub: "")
            send(.bus(.changed(UnitState(unit, states[unit]!))))
        }
    }

    /// Accepts the unit's job, takes the unit through these states, and ends the job.
    mutating func run(
        _ unit: String, through path: [String] = ["activating", "active"], failure: String? = nil
    ) {
        queue(unit)
        for state in path { set(unit, state) }
        finish(unit, failure: failure)
    }

    mutating func queue(_ unit: String) { answer(unit) { .queued($0) } }

    mutating func finish(_ unit: String, failure: String? = nil) {
        answer(unit) { .finished($0, failure: failure) }
    }

    mutating func fail(_ unit: String, _ kind: BusFailure.Kind, _ message: String = "error") {
        answer(unit) { .failed($0, BusFailure(kind, message)) }
    }

    private mutating func answer(_ unit: String, _ event: (SystemdJob) -> BusEvent) {
        guard let job = lastJobs[unit] else {
            _ = Issue.record("'\(unit)' has no job")
            return
        }
        send(.bus(event(job)))
    }

    mutating func takeJobs() -> [String] { exchange(&jobs, with: []) }

    func report(_ unit: String) -> UnitReport? {
        published[SystemKeys.report(of: unit, by: "m1")].flatMap {
            try? UnitReport(decoding: $0.span)
        }
    }

    mutating func wait(_ seconds: UInt64) {
        let end = now + .seconds(seconds)
        while agent.due <= end {
            now = max(now, agent.due)
            settle()
        }
        now = end
    }

    mutating func send(_ event: Agent.Event) {
        perform(agent.step(event, at: Time(now: now, wall: 0)))
        settle()
    }

    private mutating func settle() {
        for _ in 0..<100 where agent.due <= now { perform(agent.tick(at: Time(now: now, wall: 0))) }
        precondition(agent.due > now, "the agent comes to rest")
    }

    private mutating func perform(_ effects: [Agent.Effect]) {
        for event in effects.compactMap({ perform($0) }) {
            perform(agent.step(event, at: Time(now: now, wall: 0)))
        }
    }

    private mutating func perform(_ effect: Agent.Effect) -> Agent.Event? {
        switch effect {
        case .store(.call(let call, let request, _)): calls[call] = request
        case .store(.cancel(let call)): calls[call] = nil
        case .store(.watch): watches += 1
        case .publish(let key, let value): published[key] = value
        case .republish(let key): republished.append(key)
        case .startPublishing: isPublishing = true
        case .readClusterID: break
        case .saveClusterID: hasSavedClusterID = true
        case .bus(let effect): return perform(effect).map(Agent.Event.bus)
        case .file(let operation):
            perform(operation)
            if case .findVolumes = operation { return .file(operation, .done(volumes)) }
            if case .findImage(let unit, _) = operation, recallsImages, let image = images[unit] {
                return .file(operation, .done([image]))
            }
            return .file(operation, .done([]))
        case .gate(let unit, let end): gates[unit] = end
        case .admission(let new): admission = new
        case .probePeers(let peers): probed.append(peers)
        case .log(let line): log.append(line.text)
        case .image(.pull(let image, let unit)): pulls[unit] = image
        case .image(.cancel(let unit)): pulls[unit] = nil
        case .store, .monitor, .image: break
        }
        return nil
    }

    private mutating func perform(_ effect: BusEffect) -> BusEvent? {
        switch effect {
        case .connect: connections += 1
        case .listUnits:
            let units = states.keys.sorted().map { UnitState($0, states[$0]!) }
            return .listed(listFailure.map { .failure($0) } ?? .success(units))
        case .reload(let purpose): return .reloaded(purpose, reloadFailure)
        case .enqueue(let job):
            lastJobs[job.unit] = job
            jobs.append("\(job.kind) \(job.unit)")
        case .disconnect, .resetFailed, .readExit: break
        }
        return nil
    }

    private mutating func perform(_ operation: FileOperation) {
        switch operation {
        case .install(let unit, let text, let confinement):
            (files[unit], confinements[unit]) = (text, confinement)
        case .remove(let unit): files[unit] = nil
        case .save(let unit, let desired, let confinement):
            (notes[unit], savedConfinements[unit]) = (desired, confinement)
            markers.remove(unit)
        case .markStarted(let unit): markers.insert(unit)
        case .saveImage(let image, let unit, _): images[unit] = image
        case .saveLedger(let new): ledger = new
        case .findVolumes: break
        case .findHostUnit, .findSecret, .writeSecret, .installFenceUnits, .findImage: break
        }
    }
}

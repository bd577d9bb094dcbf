import Base
import Placement
import Records
import Scheduling
import UnitFiles
import Volumes
import Wire

/// Performs the effects of `Agent` on a simulated machine.
final class AgentHost {
    private let process: Process
    private let records: SimulatedOwnRecords
    private var driver: Driver<Agent>!
    private var store: SimulatedCalls<Agent.Call>!
    private(set) var bus: SimulatedBus!
    /// The units whose checks the agent has asked for.
    private var monitored: Set<String> = []

    var hasFollowers: Bool { driver.core.hasFollowers }
    private var node: Node { process.node }
    private var world: World { process.world }

    init(_ process: Process) {
        self.process = process
        records = SimulatedOwnRecords(process)
        store = SimulatedCalls(process) { [unowned self] in
            if process.cluster != nil { send(.cluster(process.clusterID)) }
            driver.send(.store($0))
        }
        bus = SimulatedBus(process) { [unowned self] in driver.send(.bus($0)) }
        driver = process.drive(Agent(machine: node.name, record: node.record)) { [unowned self] in
            perform($0)
        }
        driver.send(.peers(world.nodes.filter { $0 !== node }.map(\.name)))
        driver.send(.start(saved: node.notes.keys.sorted().map(saved)))
        send(.loaded(node.ledger))
        if !node.inventory.volumes.isEmpty { measureVolumes() }
    }

    /// Generations need the volume controller, which does not run beside simulated users.
    func send(_ event: LedgerEvent) { if !world.scenario.hasUsers { driver.send(.ledger(event)) } }

    func measureVolumes() {
        process.after(.seconds(2)) { [unowned self] in
            driver.send(.volumes(world.database?.inventory(of: node) ?? node.inventory))
        }
    }

    func reportHealth(of unit: String) {
        process.after(.zero) { [unowned self] in
            guard monitored.contains(unit), let host = node.host else { return }
            driver.send(.health(unit, host.passesChecks(unit) ? .well : .unproven))
        }
    }

    private func saved(_ name: String) -> SavedUnit {
        var desired = node.notes[name]!.desiredUnit
        if world.scenario.injectedBug == .amnesia { desired.isStarted = false }
        var unit = SavedUnit(
            name, desired, installed: node.systemd.files[name],
            wasStarted: node.systemd.taken.contains(name))
        unit.confinement = node.notes[name]?.confinement
        return unit
    }

    private func perform(_ effect: Agent.Effect) {
        switch effect {
        case .store(let effect): store.perform(effect)
        case .publish(let key, let value):
            if node.host == nil { world.checker.willPublish(world, node, key, value) }
            records.set(key, value)
        case .republish(let key): records.write(key)
        case .startPublishing:
            records.begin()
            node.daemon?.volumes?.start()
        case .readClusterID:
            driver.send(.savedCluster(isSame: node.savedCluster.map { $0 == process.cluster }))
        case .saveClusterID: node.savedCluster = process.cluster
        case .bus(let effect): bus.perform(effect)
        case .file(let operation): driver.send(.file(operation, .done(perform(operation))))
        case .image(.pull(_, let unit)): driver.send(.image(.pulled(for: unit, digest: nil)))
        case .gate(let unit, let end):
            if world.transfer?.plan.bug != .noGate { node.gates[unit] = end }
        case .monitor(let unit, isUp: true, _?):
            monitored.insert(unit)
            reportHealth(of: unit)
        case .monitor(let unit, _, _): monitored.remove(unit)
        case .image: break
        case .probePeers(let names):
            process.after(.seconds(1)) { [unowned self] in
                let peers = world.nodes.filter { names.contains($0.name) }
                let isAnswered =
                    node.isReachable && peers.contains { $0.isReachable && $0.hasPower }
                driver.send(.peersProbed(isAnswered: isAnswered))
            }
        case .admission(let admission): world.note("\(node.name): \(admission)")
        case .log(let line): world.note("\(node.name): \(line.text)")
        }
    }

    private func perform(_ operation: FileOperation) -> [String] {
        let systemd = node.systemd!
        switch operation {
        case .install(let name, let text, _): systemd.files[name] = text
        case .remove(let name): systemd.files[name] = nil
        case .save(let name, let desired, let confinement):
            node.notes[name] = desired.map { Assignment($0, confinement) }
            systemd.taken.remove(name)
        case .markStarted(let name): systemd.taken.insert(name)
        case .saveLedger(let ledger): node.ledger = ledger
        case .findVolumes: return node.inventory.volumes.compactMap { $0.volume?.description }
        case .installFenceUnits:
            let wasInstalled = exchange(&systemd.fences.isInstalled, with: true)
            return wasInstalled ? [] : FenceUnits.templates(isUser: false).map(\.name)
        case .findHostUnit, .findSecret, .writeSecret, .findImage, .saveImage: break
        }
        return []
    }
}

import Client
import Daemon
import DaemonMain
import EventLoop
import NetworkModel
import Placement
import Scheduling
import TLS
import UnitFiles
import Wire

/// Performs the effects of `Agent`.
final class AgentShell {
    var onAdmission: (Admission) -> Void = { _ in }
    let blobs: BlobStore
    let volumes: VolumeShell
    let gates: GateShell
    let usage: UsageSampler
    private let client: Client
    private var options: Options
    private let log: Log
    let installer: UnitInstaller
    private let runner: CoreRunner<Agent>
    private let store: StoreShell<Agent.Call>
    private let bus: BusShell
    private let images: ImageShell
    private let records: LeasedRecords
    private let healthChecker: HealthChecker
    private let containerWatcher: ContainerWatcher
    private let groups = UnitGroups()
    private let peers: PeerShell
    private let loadSampler: LoadSampler
    private let volumeSampler: VolumeSampler
    private let healthSampler: HealthSampler
    /// Holds the record of a conflict, since a refused machine writes no other.
    private let conflict: LeasedRecords
    private let memoryTrimmer: MemoryTrimmer
    private var admission = Admission.admitted
    private var wasRegistered = false
    private var hasNetwork: Bool
    /// The subnet with which the installed units were last compared.
    private var checkedSubnet: AddressRange?

    init(_ client: Client, _ keyring: Keyring?, _ options: Options, _ log: Log) throws(StartFailure)
    {
        let saved: [SavedUnit]
        (installer, saved) = try AgentShell.openDirectories(options, log)
        (self.client, self.options) = (client, options)
        self.log = log
        let loop = client.loop
        gates = GateShell(on: loop, options, installer, saved: saved.map(\.name), log)
        StandInService.prepare(options, installer, log)
        var record = options.record
        hasNetwork = UnitAddresses.subnet != nil
        record.hasNetwork = hasNetwork
        let requests = client.workerName.map { SystemKeys.request(by: $0, for: []) }
        let runner = CoreRunner(
            Agent(machine: options.machine, record: record, workerRequests: requests), on: loop)
        self.runner = runner
        store = StoreShell(client) {
            if let id = client.clusterID { runner.send(.ledger(.cluster(id))) }
            runner.send(.store($0))
        }
        bus = BusShell(on: loop, of: options.owner, groups) { runner.send(.bus($0)) }
        let isWorker = keyring?.context.certifiedKey?.certificate.isForUnitsOnly == true
        blobs = BlobStore(client, options, isWorker: isWorker, log)
        let pushed = PushedImageSource(client, blobs, options)
        images = ImageShell(on: loop, of: options.owner, pushed) { runner.send(.image($0)) }
        records = LeasedRecords(client) { AgentShell.logPublishing($0, log) }
        healthChecker = HealthChecker(client, options) { runner.send(.health($0, $1)) }
        containerWatcher = ContainerWatcher(on: loop)
        loadSampler = LoadSampler(
            on: loop, groups, cpu: Int(record.cpu), memory: Int(clamping: record.memory)
        ) {
            runner.send(.load($0))
        }
        usage = UsageSampler(on: loop, groups, directory: options.data)
        volumeSampler = VolumeSampler(on: loop, options) { runner.send(.volumes($0)) }
        volumes = VolumeShell(client, options, volumeSampler, images, log)
        healthSampler = HealthSampler(client, keyring, dataDirectory: options.data) {
            runner.send(.machineHealth($0))
        }
        conflict = LeasedRecords(client) { _ in }
        peers = PeerShell(client, options) { runner.send(.peers($0)) }
        memoryTrimmer = MemoryTrimmer(on: loop)
        volumes.onTask = { runner.send(.ledger(.task($0, isDone: $1))) }
        volumes.onNotes = { runner.send(.ledger(.notes($0))) }
        if let slices = installer.slices {
            healthSampler.limits = LimitSampler(on: loop, slices, groups)
            healthSampler.largestUnit = LargestUnitFinder(on: loop, groups, volumeSampler)
        }
        bus.onDaemon = healthSampler.observe
        bus.onShutdown = healthSampler.observe(isShuttingDown:)
        healthSampler.requireDaemons(options, on: bus)
        healthSampler.onSample = { [weak self] in self?.checkNetwork() }
        runner.perform = { [weak self] in self?.perform($0) }
        for unit in saved { track(unit.name, text: unit.desired.text) }
        runner.send(.start(saved: saved))
        runner.send(.ledger(.loaded(installer.ledger.load(log))))
    }

    private static func openDirectories(
        _ options: Options, _ log: Log
    ) throws(StartFailure) -> (UnitInstaller, [SavedUnit]) {
        do {
            let installer = try UnitInstaller(options)
            return (installer, try installer.savedUnits(log))
        } catch {
            throw StartFailure(
                "cannot use the directories '\(options.data)' and '\(options.units)': "
                    + "\(error); run as root, use --user, or choose others with --data and --units")
        }
    }

    private static func logPublishing(_ failure: String?, _ log: Log) {
        guard let failure else { return log.info("this machine is registered in the store again") }
        log.warning(
            "cannot update this machine's status in the store: \(failure); units keep running")
    }

    /// Nil once this machine's record has reached the store.
    var healthFailure: String? {
        if runner.core.isAdmitted, records.isSettled { wasRegistered = true }
        guard !wasRegistered else { return nil }
        return admission.reason ?? "this machine is not registered in the store yet"
    }

    func move(to address: String, listen: String) {
        options.record.address = address
        healthChecker.move(to: address)
        blobs.move(to: listen)
        runner.send(.moved(address: address, listen: listen))
    }

    private func perform(_ effect: Agent.Effect) {
        switch effect {
        case .store(let effect): store.perform(effect)
        case .publish(let key, let value): records.set(key, value)
        case .republish(let key): records.missed(key)
        case .startPublishing:
            records.resume()
            volumes.start()
            if runner.core.hasFollowers { volumes.withdrawRebootNotice() }
        case .readClusterID:
            let saved = UnitInstaller.text(at: clusterIDPath)
            runner.send(
                .savedCluster(isSame: saved.map { $0 == client.clusterID?.description ?? $0 }))
        case .saveClusterID: saveClusterID()
        case .bus(let effect): bus.perform(effect)
        case .image(let effect): images.perform(effect)
        case .file(let operation): runner.send(.file(operation, perform(operation)))
        case .monitor(let unit, let isUp, let policy): monitor(unit, isUp: isUp, policy)
        case .gate(let unit, let deadline): gates.set(unit, until: deadline)
        case .admission(let admission): setAdmission(admission)
        case .probePeers(let addresses):
            peers.probe(addresses) { [runner] in runner.send(.peersProbed(isAnswered: $0)) }
        case .log(let line): log.write(line)
        }
    }

    /// The name begins with a dot, because the other files there are assignments.
    private var clusterIDPath: String { installer.stateDirectory + "/.cluster" }

    private func saveClusterID() {
        guard let new = client.clusterID?.description else { return }
        let path = clusterIDPath
        do {
            try SmallFile.replace(path, Array(new.utf8), mode: 0o600)
        } catch {
            log.warning(
                "cannot update '\(path)': \(error); this scheduler may miss a restore while it is stopped"
            )
        }
    }

    private func checkNetwork() {
        let subnet = UnitAddresses.subnet
        if let subnet, subnet != checkedSubnet {
            checkedSubnet = subnet
            let units = installer.containers.addresses.units(outside: subnet)
            runner.send(.subnetChanged(units: units))
        }
        guard (subnet != nil) != hasNetwork else { return }
        hasNetwork.toggle()
        runner.send(.network(isReady: hasNetwork))
    }

    private func setAdmission(_ new: Admission) {
        if new.isRefused || admission.isRefused {
            let record = NameConflict(address: options.record.address, reason: new.reason ?? "")
            let key = SystemKeys.nameConflicts + Array(options.machine.utf8)
            conflict.set(key, new.isRefused ? record.encoded : nil)
            conflict.resume()
        }
        admission = new
        blobs.setAdmitted(!new.isRefused)
        onAdmission(new)
    }

    private func perform(_ operation: FileOperation) -> FileResult {
        memoryTrimmer.postpone()
        if case .install(let unit, let text, _) = operation {
            track(unit, text: text)
            let used = volumeSampler.volumes[unit] ?? []
            if let reason = volumes.departures.obstacle(to: unit, using: used) {
                return .failed(reason)
            }
        }
        if case .save(let unit, nil, _) = operation { track(unit, text: nil) }
        do {
            return .done(try installer.perform(operation, options))
        } catch {
            return .failed("\(error)")
        }
    }

    /// `text` is nil for a unit that has left this machine.
    private func track(_ unit: String, text: String?) {
        volumeSampler.track(unit, text: text)
        groups.track(unit, isPresent: text != nil)
    }

    private func monitor(_ unit: String, isUp: Bool, _ policy: HealthPolicy?) {
        containerWatcher.forget(unit)
        if isUp, let policy, policy.watchesContainer {
            containerWatcher.watch(unit) { [healthChecker] in
                healthChecker.update(unit, isUp: true, policy)
            }
        } else {
            healthChecker.update(unit, isUp: isUp, policy)
        }
        volumeSampler.stateChanged(of: unit)
        gates.track(unit, group: nil)
        guard isUp, unit.hasSuffix(".service") else { return }
        bus.controlGroup(of: unit) { [containerWatcher, gates] in
            gates.track(unit, group: $0)
            containerWatcher.set(group: $0, of: unit)
        }
    }

    /// Call it after `close`.
    func announceReboot(then done: @escaping () -> Void) {
        guard runner.core.hasFollowers else { return done() }
        RebootNotice(client: client, machine: options.machine, log: log).sendIfRebooting(then: done)
    }

    /// Exclusive units run for as long as their timers let them, and the next process restarts those.
    func close() {
        runner.close()
        store.close()
        bus.perform(.disconnect)
        images.close()
        blobs.close()
        volumes.close()
        if gates.isProgramReplaced { installer.ledger.removeLinks() }
        records.close()
        healthChecker.close()
        containerWatcher.close()
        loadSampler.close()
        usage.close()
        volumeSampler.close()
        healthSampler.close()
        conflict.close()
    }
}

internal import Base
package import NetworkModel
package import Volumes
package import Wire

/// The records of the cluster that a program has read, by unit or machine.
package struct ClusterView: Equatable, Sendable {
    package struct UnitLocation: Equatable, Sendable {
        package var machine: String
        package var assignment: Assignment?
        package var report: UnitReport?
    }

    package private(set) var desiredStates: [String: DesiredUnitRecord] = [:]
    /// Each unit's locations are sorted by machine.
    package private(set) var locations: [String: [UnitLocation]] = [:]
    /// The highest mod revision of the assignments that were read.
    package private(set) var assignmentRevision: Int64 = 0
    package private(set) var verdicts: [String: Verdict] = [:]
    package var jobs: [String: JobRecord] = [:]
    package var rollingUpdates: [String: RolloutRecord] = [:]
    package var projects: [String: ProjectRecord] = [:]
    /// By the unit's name.
    package var projectUnits: [String: ProjectUnit] = [:]
    /// The mod revisions of `projects`.
    package private(set) var projectRevisions: [String: Int64] = [:]
    /// By project and version.
    package var history: [String: [UInt64: DeploymentRecord]] = [:]
    /// By project.
    package var confinements: [String: Confinement] = [:]
    package var bans: [String: BanRecord] = [:]
    /// Sorted by key; nil until they have been read.
    package var volumes: [VolumeRecord]?
    package var volumeTransfers = VolumeTransfers()
    /// The mod revisions of those two, by key.
    package private(set) var volumeRevisions: [[UInt8]: Int64] = [:]
    package var pushedImages = ImageRecords()
    /// The digests that versions of units run, by "UNIT/VERSION".
    package var imagePins: [String: String] = [:]
    package var instances: [InstanceID: Instance] = [:]

    /// The machines that are online. A worker sees only itself here and in `rebootLocks`.
    package var machines: [String: MachineRecord] = [:]
    package private(set) var marks: [String: MachineMark] = [:]
    package var nodes: [String: NodeRecord] = [:]
    package var provisioning: [String: ProvisioningStatus] = [:]
    package var nameConflicts: [String: NameConflict] = [:]
    /// The addresses of the removed machines that still call the members.
    package var removedMachines: [String: String] = [:]
    package var rebootLocks: [String: RebootRecord] = [:]
    package var updateRecords: [String: UpdateRecord] = [:]
    package var releaseRollout: ReleaseRollout?
    package var configRollout: ReleaseRollout?
    /// The mod revisions of those two.
    package private(set) var rolloutRevisions: [RolloutKind: Int64] = [:]
    package var patches = PatchState()

    package var network = NetworkPlan()
    /// The mod revision of the plan's head.
    package private(set) var networkRevision: Int64 = 0
    package var networkStatuses: [String: NetworkStatus] = [:]
    package var ingress = IngressRecords()

    package var problemRecords: [String: ProblemRecord] = [:]
    package var webhookStatuses: [WebhookKind: WebhookStatus] = [:]
    package var outages: [String: OutageRecord] = [:]
    package var backups: [String: BackupStatus] = [:]
    package private(set) var isRotatingCA = false
    /// The former members whose disks still have the CA's key.
    package private(set) var exposedKeys: Set<String> = []
    /// By user, in seconds since 1970.
    package private(set) var credentialEnds: [String: Int64] = [:]
    /// The oldest comes first.
    package private(set) var clusterConfigs: [ClusterConfig] = []
    /// Nil unless the members have been asked.
    package var store: StoreReport?
    /// The certificate and the CA of the client that has read this view, if that is not a daemon.
    package var clientCertificates: MachineHealth?
    /// Only a client with the directory of `martlet cluster init` knows this.
    package var unrestoredBackups: UnrestoredBackups?

    package init() {}

    /// `value` is nil for a deleted key.
    package mutating func apply(_ pair: KeyValue, _ value: [UInt8]?) {
        if let kind = RolloutKind(key: pair.key) {
            rolloutRevisions[kind] = value == nil ? nil : pair.modRevision
        }
        if pair.key == SystemKeys.networkHead {
            networkRevision = value == nil ? 0 : pair.modRevision
        }
        if pair.key.starts(with: SystemKeys.volumes) {
            volumeRevisions[pair.key] = value == nil ? nil : pair.modRevision
        }
        let record = ClusterRecord(key: pair.key, value: value)
        if case .assignment? = record {
            assignmentRevision = max(assignmentRevision, pair.modRevision)
        }
        if case .project(let name, _)? = record {
            projectRevisions[name] = value == nil ? nil : pair.modRevision
        }
        if let record { apply(record) }
    }

    package mutating func apply(_ key: [UInt8], _ value: [UInt8]?) {
        if let record = ClusterRecord(key: key, value: value) { apply(record) }
    }

    package mutating func apply(_ record: ClusterRecord) {
        switch record {
        case .unit(let unit, let desired): desiredStates[unit] = desired
        case .assignment(let unit, let machine, let assignment):
            ClusterView.change(&locations[unit], on: machine) { $0.assignment = assignment }
        case .report(let unit, let machine, let report):
            ClusterView.change(&locations[unit], on: machine) { $0.report = report }
        case .verdict(let unit, let verdict): verdicts[unit] = verdict
        case .job(let unit, let record): jobs[unit] = record
        case .rollingUpdate(let unit, let record): rollingUpdates[unit] = record
        case .project(let name, let record): projects[name] = record
        case .projectUnit(let unit, let record): projectUnits[unit] = record
        case .deployment(let project, let version, let record):
            history[project, default: [:]][version] = record
            if history[project]?.isEmpty == true { history[project] = nil }
        case .confinement(let project, let record): confinements[project] = record
        case .volume(let record, let isStored): set(record, isStored: isStored)
        case .volumeTransfer(let key, let value): volumeTransfers.apply(key, value)
        case .machine(let name, let record): machines[name] = record
        case .pushedImages(let key, let value): pushedImages.apply(key, value)
        case .imagePin(let name, let digest): imagePins[name] = digest
        case .mark(let name, let mark): marks[name] = mark
        case .reboot(let name, let record): rebootLocks[name] = record
        case .update(let name, let record): updateRecords[name] = record
        case .rollout(let kind, let rollout): self[kind] = rollout
        case .patches(let key, let value): patches.apply(key, value)
        case .provisioning(let name, let status): provisioning[name] = status
        case .instance(let id, let instance): instances[id] = instance
        case .node(let name, let record): nodes[name] = record
        case .nameConflict(let name, let conflict): nameConflicts[name] = conflict
        case .removedMachine(let name, let address): removedMachines[name] = address
        case .ban(let unit, let record): bans[unit] = record
        case .problem(let id, let record): problemRecords[id] = record
        case .webhookStatus(let kind, let status): webhookStatuses[kind] = status
        case .outages(let name, let record): outages[name] = record
        case .backups(let name, let status): backups[name] = status
        case .caRotation(let isUnfinished): isRotatingCA = isUnfinished
        case .exposedKey(let machine, isStored: true): exposedKeys.insert(machine)
        case .exposedKey(let machine, isStored: false): exposedKeys.remove(machine)
        case .credential(let user, let end): credentialEnds[user] = end
        case .clusterConfigs(let record): clusterConfigs = record?.configs ?? []
        case .networkStatus(let name, let status): networkStatuses[name] = status
        case .networkPlan(let key, let value): network.apply(key, value)
        case .ingress(let key, let value): ingress.apply(key, value)
        }
    }

    /// Drops the records of a kind, before they are read again.
    package mutating func removeAll(_ kind: RecordKind) {
        switch kind {
        case .units: desiredStates = [:]
        case .assignments:
            changeAllLocations { $0.assignment = nil }
            assignmentRevision = 0
        case .reports: changeAllLocations { $0.report = nil }
        case .verdicts: verdicts = [:]
        case .jobs: jobs = [:]
        case .rollingUpdates: rollingUpdates = [:]
        case .projects: (projects, projectUnits, projectRevisions) = ([:], [:], [:])
        case .history: history = [:]
        case .confinements: confinements = [:]
        case .volumes: (volumes, volumeTransfers, volumeRevisions) = ([], VolumeTransfers(), [:])
        case .services: instances = [:]
        case .machines: machines = [:]
        case .pushedImages: pushedImages = ImageRecords()
        case .imagePins: imagePins = [:]
        case .marks: marks = [:]
        case .nodes: nodes = [:]
        case .network:
            (network, networkStatuses, networkRevision) = (NetworkPlan(), [:], 0)
            ingress = IngressRecords()
        case .provisioning: provisioning = [:]
        case .reboots: rebootLocks = [:]
        case .updates:
            (updateRecords, releaseRollout, configRollout, rolloutRevisions) = ([:], nil, nil, [:])
            (patches, clusterConfigs) = (PatchState(), [])
        case .health:
            removedMachines = [:]
            (bans, nameConflicts, problemRecords, webhookStatuses) = ([:], [:], [:], [:])
            (outages, backups, isRotatingCA) = ([:], [:], false)
            (exposedKeys, credentialEnds) = ([], [:])
        }
    }

    private static func change(
        _ locations: inout [UnitLocation]?, on machine: String, _ body: (inout UnitLocation) -> Void
    ) {
        var all = locations.take() ?? []
        let index = all.insertionIndex { $0.machine < machine }
        if index == all.count || all[index].machine != machine {
            all.insert(UnitLocation(machine: machine), at: index)
        }
        body(&all[index])
        if all[index].isEmpty { all.remove(at: index) }
        locations = all.isEmpty ? nil : all
    }

    private mutating func changeAllLocations(_ body: (inout UnitLocation) -> Void) {
        locations = locations.compactMapValues { locations in
            var all = locations
            for index in all.indices { body(&all[index]) }
            all.removeAll(where: \.isEmpty)
            return all.isEmpty ? nil : all
        }
    }

    private mutating func set(_ record: VolumeRecord, isStored: Bool) {
        var all = volumes.take() ?? []
        let key = record.key
        let index = all.insertionIndex { $0.key.lexicographicallyPrecedes(key) }
        if index < all.count, all[index].key == key { all.remove(at: index) }
        if isStored { all.insert(record, at: index) }
        volumes = all
    }
}

extension ClusterView.UnitLocation {
    fileprivate var isEmpty: Bool { assignment == nil && report == nil }
}

extension Array {
    /// The index of the first element that does not come before the wanted one. Keys are read in
    /// order, so that is usually the end.
    fileprivate func insertionIndex(_ isBefore: (Element) -> Bool) -> Int {
        guard let last, !isBefore(last) else { return count }
        return partition { !isBefore($0) }
    }
}

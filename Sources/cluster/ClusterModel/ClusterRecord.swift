internal import Base
package import NetworkModel
internal import Volumes
package import Wire

/// One system key, decoded. The payload is nil if the key was deleted or cannot be decoded.
package enum ClusterRecord: Equatable, Sendable {
    case unit(String, DesiredUnitRecord?)
    case assignment(of: String, on: String, Assignment?)
    case report(of: String, on: String, UnitReport?)
    case verdict(of: String, Verdict?)
    case job(String, JobRecord?)
    case rollingUpdate(of: String, RolloutRecord?)
    case project(String, ProjectRecord?)
    case projectUnit(String, ProjectUnit?)
    case deployment(of: String, version: UInt64, DeploymentRecord?)
    case confinement(of: String, Confinement?)
    case volume(VolumeRecord, isStored: Bool)
    /// `VolumeTransfers` decodes these.
    case volumeTransfer(key: [UInt8], value: [UInt8]?)
    /// `ImageRecords` decodes these.
    case pushedImages(key: [UInt8], value: [UInt8]?)
    /// The name is "UNIT/VERSION".
    case imagePin(String, digest: String?)
    case machine(String, MachineRecord?)
    case mark(of: String, MachineMark?)
    case reboot(of: String, RebootRecord?)
    case update(of: String, UpdateRecord?)
    case rollout(RolloutKind, ReleaseRollout?)
    /// `PatchState` decodes these.
    case patches(key: [UInt8], value: [UInt8]?)
    case provisioning(of: String, ProvisioningStatus?)
    case instance(InstanceID, Instance?)
    case node(String, NodeRecord?)
    case nameConflict(String, NameConflict?)
    case removedMachine(String, address: String?)
    case ban(of: String, BanRecord?)
    case problem(String, ProblemRecord?)
    case webhookStatus(WebhookKind, WebhookStatus?)
    case outages(of: String, OutageRecord?)
    case backups(of: String, BackupStatus?)
    case caRotation(isUnfinished: Bool)
    case exposedKey(on: String, isStored: Bool)
    case credential(of: String, end: Int64?)
    case clusterConfigs(ClusterConfigs?)
    case networkStatus(of: String, NetworkStatus?)
    /// `NetworkPlan` decodes these.
    case networkPlan(key: [UInt8], value: [UInt8]?)
    /// `IngressRecords` decodes these.
    case ingress(key: [UInt8], value: [UInt8]?)

    /// `value` is nil for a deleted key. Fails for a key that this version does not know.
    package init?(key: [UInt8], value: [UInt8]?) {
        guard let kind = RecordKind(key: key),
            let record = ClusterRecord.decode(key, value, as: kind)
        else { return nil }
        self = record
    }

    private static func decode(_ key: [UInt8], _ value: [UInt8]?, as kind: RecordKind) -> Self? {
        let rest = key.dropFirst(kind.prefix.count)
        var name: String { String(decoding: rest, as: UTF8.self) }
        switch kind {
        case .units: return .unit(name, DesiredUnitRecord(stored: value))
        case .assignments:
            return halves(rest).map { .assignment(of: $1, on: $0, Assignment(stored: value)) }
        case .reports:
            return halves(rest).map { .report(of: $0, on: $1, UnitReport(stored: value)) }
        case .verdicts: return .verdict(of: name, Verdict(stored: value))
        case .jobs: return .job(name, JobRecord(stored: value))
        case .rollingUpdates: return .rollingUpdate(of: name, RolloutRecord(stored: value))
        case .projects:
            guard name.hasSuffix(":") else { return .projectUnit(name, ProjectUnit(stored: value)) }
            let project = String(name.dropLast())
            guard !project.utf8.contains(UInt8(ascii: ":")) else { return nil }
            return .project(project, ProjectRecord(stored: value)?.bounded(to: project))
        case .history:
            let parts = name.split(separator: ":")
            guard parts.count == 2, let version = UInt64(parts[1], radix: 16) else { return nil }
            return .deployment(of: String(parts[0]), version: version, .init(stored: value))
        case .confinements:
            // A record that cannot be decoded still confines.
            let record = value.map { Confinement(stored: $0) ?? Confinement() }
            return name.hasSuffix(":") ? .confinement(of: String(name.dropLast()), record) : nil
        case .volumes:
            return VolumeRecord(key: key, value: value).map { .volume($0, isStored: value != nil) }
                ?? (rest.contains(UInt8(ascii: "+"))
                    ? .volumeTransfer(key: key, value: value) : nil)
        case .pushedImages: return .pushedImages(key: key, value: value)
        case .imagePins:
            return .imagePin(name, digest: value.map { String(decoding: $0, as: UTF8.self) })
        case .machines: return .machine(name, MachineRecord(stored: value))
        case .marks: return .mark(of: name, MachineMark(stored: value))
        case .reboots: return .reboot(of: name, RebootRecord(stored: value))
        case .provisioning: return .provisioning(of: name, ProvisioningStatus(stored: value))
        case .services: return InstanceID(rest).map { .instance($0, Instance(stored: value)) }
        case .nodes: return .node(name, NodeRecord(stored: value))
        case .updates, .health, .network: return decodeNested(key, value)
        }
    }

    private static func decodeNested(_ key: [UInt8], _ value: [UInt8]?) -> Self? {
        if let kind = RolloutKind(key: key) { return .rollout(kind, .init(stored: value)) }
        if let kind = WebhookKind.allCases.first(where: { $0.statusKey == key }) {
            return .webhookStatus(kind, .init(stored: value))
        }
        if PatchState.owns(key) { return .patches(key: key, value: value) }
        if key == SystemKeys.clusterConfigs { return .clusterConfigs(.init(stored: value)) }
        if key == SystemKeys.caRotation { return .caRotation(isUnfinished: value != nil) }
        let name = { (prefix: [UInt8]) in
            key.starts(with: prefix)
                ? String(decoding: key.dropFirst(prefix.count), as: UTF8.self) : nil
        }
        if key.starts(with: SystemKeys.networkPlan) { return .networkPlan(key: key, value: value) }
        if IngressRecords.owns(key) { return .ingress(key: key, value: value) }
        if let machine = name(SystemKeys.networkStatuses) {
            return .networkStatus(of: machine, NetworkStatus(stored: value))
        }
        if let machine = name(SystemKeys.removedMachines) {
            return .removedMachine(
                machine, address: value.map { String(decoding: $0, as: UTF8.self) })
        }
        if let machine = name(SystemKeys.exposedKeys) {
            return .exposedKey(on: machine, isStored: value != nil)
        }
        if let user = name(SystemKeys.credentialEnds) {
            return .credential(
                of: user, end: value.flatMap { Int64(String(decoding: $0, as: UTF8.self)) })
        }
        if let machine = name(SystemKeys.outages) {
            return .outages(of: machine, OutageRecord(stored: value))
        }
        return name(SystemKeys.updateRecords).map { .update(of: $0, .init(stored: value)) }
            ?? name(SystemKeys.problems).map { .problem($0, .init(stored: value)) }
            ?? name(SystemKeys.backupStatuses).map { .backups(of: $0, .init(stored: value)) }
            ?? name(SystemKeys.bans).map { .ban(of: $0, .init(stored: value)) }
            ?? name(SystemKeys.nameConflicts).map { .nameConflict($0, .init(stored: value)) }
    }

    private static func halves(_ name: ArraySlice<UInt8>) -> (String, String)? {
        guard let slash = name.firstIndex(of: UInt8(ascii: "/")) else { return nil }
        let halves = (name[..<slash], name[(slash + 1)...])
        guard !halves.0.isEmpty, !halves.1.isEmpty else { return nil }
        return (
            String(decoding: halves.0, as: UTF8.self), String(decoding: halves.1, as: UTF8.self)
        )
    }
}

/// The key of a service's instance: "SERVICE/MACHINE/UNIT/PORT".
package struct InstanceID: Hashable, Comparable, Sendable {
    package var service: String
    package var machine: String
    package var unit: String
    package var port: String

    package var serviceID: ServiceID { ServiceID(service, of: unit) }

    fileprivate init?(_ name: ArraySlice<UInt8>) {
        let parts = name.split(separator: UInt8(ascii: "/")).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard parts.count == 4 else { return nil }
        (service, machine, unit, port) = (parts[0], parts[1], parts[2], parts[3])
    }

    package static func < (left: InstanceID, right: InstanceID) -> Bool {
        (left.service, left.machine, left.unit, left.port)
            < (right.service, right.machine, right.unit, right.port)
    }
}

/// The parts of `martlet provision status --json` that concern the cluster; see proto/join.proto.
package struct ProvisioningStatus: Equatable, Sendable {
    package var generation: Int64?
    /// Of the cloud-config in force.
    package var digest: String?
    /// The first error of the last cloud-config, if it could not be applied.
    package var failure: String?

    init?(stored value: [UInt8]?) {
        guard let value, let json = try? JSON(parsing: value) else { return nil }
        (generation, digest) = (json["generation"]?.integer, json["digest"]?.text)
        guard json["result"]?.text == "failed" else { return }
        let error = json["messages"]?.items?.first { $0["kind"]?.text == "error" }
        failure = error?["message"]?.text ?? "no error was recorded"
    }
}

extension Operation {
    package static func put(_ key: [UInt8], _ value: [UInt8]) -> Operation {
        Operation(operation: .put(PutRequest(key: key, value: value)))
    }

    package static func delete(_ key: [UInt8]) -> Operation {
        Operation(operation: .deleteRange(DeleteRangeRequest(key: key)))
    }

    /// Deletes the key if there is no value.
    package static func write(_ key: [UInt8], _ value: [UInt8]?) -> Operation {
        value.map { put(key, $0) } ?? delete(key)
    }

    /// The key that it writes; empty if it writes none or several.
    package var key: [UInt8] {
        switch operation {
        case .put(let put): put.key
        case .deleteRange(let range): range.key
        case .range, .txn, nil: []
        }
    }
}

extension WireMessage {
    /// Nil if there is no value, or if it cannot be decoded.
    package init?(stored value: [UInt8]?) {
        guard let value, let message = try? Self(decoding: value.span) else { return nil }
        self = message
    }
}

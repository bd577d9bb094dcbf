internal import Base
internal import Client
internal import ClusterModel
internal import ServiceRegistration
internal import UnitFiles
package import Wire

/// What one worker may do, given its assignments and requests; see proto/join.proto.
package struct WorkerAccess: Equatable, Sendable {
    /// The role that all workers have.
    package static let sharedRole = "worker"

    /// What discovery reads, the CAs and revocations, and the member list for following the members.
    package static let sharedPermissions = [
        Permission(space: .cluster, right: .inspect), prefix(SystemKeys.pushedImages, .read),
        prefix(SystemKeys.services, .read), prefix(SystemKeys.nodes, .read),
        prefix(SystemKeys.trust, .read), prefix(SystemKeys.networkPlan, .read),
        Permission(space: .treePaths, mode: .read, key: Array("/skydns".utf8)),
        Permission(
            space: .treePaths, mode: .read, key: Array("/skydns/".utf8),
            rangeEnd: Array("/skydns0".utf8)),
    ]

    /// What an ingress machine needs besides; see proto/ingress.proto.
    package static let ingressPermissions = [
        prefix(SystemKeys.ingress, .read), prefix(SystemKeys.ingressKeys, .read),
        single(SystemKeys.floatingAddress, .readWrite),
    ]

    package private(set) var grants: [Permission] = []
    package private(set) var revocations: [Permission] = []
    /// Transactions that delete the assignments which the worker has finished with.
    package private(set) var releases: [TxnRequest] = []
    /// Some permissions were left out because of `Limits.permissions`.
    package private(set) var isOverLimit = false

    private let machine: String
    private var wanted: [Permission] = []
    private var wantedKeys: Set<[UInt8]> = []

    package static func workPrefix(of machine: String) -> [UInt8] {
        SystemKeys.assignments + Array("\(machine)/".utf8)
    }

    /// `held` is what the worker's own role permits now. `passwords` are the secrets of the domains.
    package init(
        of machine: String, work: [KeyValue], requests: [KeyValue], held: [Permission],
        isIngress: Bool = false, passwords: [String] = []
    ) {
        self.machine = machine
        let heldByKey = Dictionary(held.map { ($0.key, $0) }) { first, _ in first }
        addOwnKeys()
        if isIngress { for permission in WorkerAccess.ingressPermissions { add(permission) } }
        for name in passwords where isIngress {
            add(WorkerAccess.single(SystemKeys.secrets + name.utf8, .read))
        }
        for pair in work { add(assignment: pair, heldByKey) }
        for pair in requests { add(request: pair) }
        let wantedByKey = Dictionary(uniqueKeysWithValues: wanted.map { ($0.key, $0) })
        revocations = held.filter { wantedByKey[$0.key] != $0 }
        grants = wanted.filter { heldByKey[$0.key] != $0 }
    }

    private mutating func addOwnKeys() {
        for folder in [
            SystemKeys.machines, SystemKeys.nodes, SystemKeys.reboots, SystemKeys.updateRecords,
            SystemKeys.provisioning, SystemKeys.changeReports, SystemKeys.nameConflicts,
            SystemKeys.trustReports, SystemKeys.networkStatuses, SystemKeys.ingressStatuses,
            SystemKeys.workerBlobs, SystemKeys.volumeReports,
        ] {
            add(WorkerAccess.single(folder + Array(machine.utf8), .readWrite))
        }
        for folder in [
            SystemKeys.discoveryRequests, SystemKeys.requests, SystemKeys.key("calls/shell/"),
        ] {
            add(WorkerAccess.prefix(folder + Array("\(machine)/".utf8), .readWrite))
        }
        for key in [ChangeRequest.key(of: machine), ChangeRequest.textKey(of: machine)] {
            add(WorkerAccess.single(key, .read))
        }
        add(WorkerAccess.single(SystemKeys.volumeTasks + machine.utf8, .read))
        // The rollout, and the machines that it can fetch a release from.
        add(WorkerAccess.prefix(SystemKeys.updates, .read))
        // Never writable: a forged assignment could name any secret.
        add(WorkerAccess.prefix(WorkerAccess.workPrefix(of: machine), .read))
    }

    private mutating func add(assignment pair: KeyValue, _ held: [[UInt8]: Permission]) {
        let record = ClusterRecord(key: pair.key, value: pair.value)
        guard case .assignment(let name, _, let assignment?)? = record,
            let unit = try? UnitName(name)
        else { return }
        add(WorkerAccess.single(SystemKeys.report(of: unit.description, by: machine), .readWrite))
        var faults: [UnitFault] = []
        let unitSpec = UnitSpec(UnitFile(assignment.text), of: unit, &faults)
        // A claim is given back after the assignment has stopped asking for it.
        let claim = WorkerAccess.prefix(SystemKeys.unitLocks + Array("\(unit)/".utf8), .readWrite)
        if unitSpec.isExclusive || held[claim.key] != nil { add(claim) }
        guard assignment.target != .gone else { return }
        if let image = UnitImage(unitSpec, text: assignment.text, of: unit) {
            add(WorkerAccess.single(SystemKeys.key(image.pinKey), .readWrite))
        }
        let owner = unit.namespace.map { $0 + ":" } ?? ""
        for secret in unitSpec.secrets {
            add(WorkerAccess.single(SystemKeys.secrets + Array((owner + secret).utf8), .read))
        }
    }

    private mutating func add(request pair: KeyValue) {
        let key = Array(pair.key.dropFirst(SystemKeys.request(by: machine, for: []).count))
        guard key.count <= Limits.requestedKey, SystemKeys.owns(key) else { return }
        let parts = key.dropFirst().split(separator: 0x2F, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        switch (parts[0], parts.count) {
        case ("reports", 3) where parts[2] == machine, ("services", 5) where parts[2] == machine,
            ("calls", 5)
        where ["journal", "exec", "project"].contains(parts[1]) && parts[3] == machine,
            ("calls", 6) where parts[1] == "exec" && parts[3] == machine:
            add(WorkerAccess.single(key, .readWrite))
        case ("work", 3) where parts[1] == machine:
            releases.append(WorkerAccess.release(key, by: pair))
        default: break
        }
    }

    /// Deletes the request and, if it said GONE when the request was written, the assignment.
    private static func release(_ key: [UInt8], by request: KeyValue) -> TxnRequest {
        let assignment = TxnRequest(
            compare: [
                Compare(target: .value, key: key, value: Assignment(target: .gone).encoded),
                Compare(result: .less, target: .mod, key: key, number: request.modRevision),
            ], success: [Operation(operation: .deleteRange(DeleteRangeRequest(key: key)))])
        return TxnRequest(
            compare: [Compare(target: .mod, key: request.key, number: request.modRevision)],
            success: [
                Operation(operation: .txn(assignment)),
                Operation(operation: .deleteRange(DeleteRangeRequest(key: request.key))),
            ])
    }

    private mutating func add(_ permission: Permission) {
        guard !wantedKeys.contains(permission.key) else { return }
        guard wanted.count < Limits.permissions else {
            isOverLimit = true
            return
        }
        wantedKeys.insert(permission.key)
        wanted.append(permission)
    }

    private static func single(_ key: [UInt8], _ mode: PermissionMode) -> Permission {
        Permission(space: .keys, mode: mode, key: key)
    }

    private static func prefix(_ key: [UInt8], _ mode: PermissionMode) -> Permission {
        Permission(space: .keys, mode: mode, key: key, rangeEnd: SystemKeys.end(of: key))
    }
}

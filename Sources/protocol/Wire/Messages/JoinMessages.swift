// Made by proto/generate from proto/join.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

public enum JoinRole: RawRepresentable, Hashable, Sendable {
    case roleWorker
    case roleMember
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .roleWorker
        case 1: self = .roleMember
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .roleWorker: 0
        case .roleMember: 1
        case .unrecognized(let number): number
        }
    }
}

public enum RecoverAction: RawRepresentable, Hashable, Sendable {
    case recoverNone
    /// append `data` to the backup at `offset`; 0 begins a new one
    case recoverUpload
    /// with `recovery.backup` from the uploaded backup, else from the member's data
    case recoverStart
    /// set `finished` in the store's record
    case recoverFinish
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .recoverNone
        case 1: self = .recoverUpload
        case 2: self = .recoverStart
        case 3: self = .recoverFinish
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .recoverNone: 0
        case .recoverUpload: 1
        case .recoverStart: 2
        case .recoverFinish: 3
        case .unrecognized(let number): number
        }
    }
}

/// Needs no client certificate or token.
package struct JoinStatusRequest: WireMessage {
    /// The common name and the public key (in PEM) of the caller's certificate, if it wants to know
    /// whether it was removed. TLS refuses the certificate itself in that case.
    package var user: String
    package var publicKey: [UInt8]

    package init() { self.init(user: "") }

    package init(user: String = "", publicKey: [UInt8] = []) {
        self.user = user
        self.publicKey = publicKey
    }
}

extension JoinStatusRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension JoinStatusRequest: @unsafe Packed {
    package static var name: StaticString { "JoinStatusRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinStatusRequest>) {
        unsafe martlet__join__join_status_request__init(raw)
    }

    package init(unpacking raw: Martlet__Join__JoinStatusRequest) {
        self.init()
        user = unsafe String(unpacking: raw.user)
        publicKey = unsafe [UInt8](unpacking: raw.public_key)
    }

    package func pack(into raw: inout Martlet__Join__JoinStatusRequest, _ arena: MessageArena) {
        unsafe raw.user = arena.copy(user)
        unsafe raw.public_key = arena.copy(publicKey)
    }
}

package struct JoinStatusResponse: WireMessage {
    package var machine: String
    /// This machine has bootstrapped or joined the cluster.
    package var joined: Bool
    /// The CA certificate, in PEM. The caller checks it against the hash in its token.
    package var ca: [UInt8]
    /// It has not joined, but has seen a member that has. No cluster is bootstrapped beside that
    /// one.
    package var knowsCluster: Bool
    /// Of its cluster's RecoveryRecord. A member of one of these clusters moves its data aside and
    /// joins again; a worker that the store does not know, and whose certificate is older, joins
    /// again.
    package var replacedClusters: [String]
    package var recoveredAt: UInt64
    /// The member's "\0trust/cluster/ca", if the CA has ever been rotated. It lets a machine that
    /// missed
    /// a rotation get from the CA that it knows to the current one.
    package var authorities: [UInt8]
    /// The cluster has revoked the key in the request.
    package var isRemoved: Bool
    /// The ID of its store's cluster, and the one in "\0health/founding" (health.proto); 0 if
    /// unknown.
    package var clusterID: UInt64
    package var foundingID: UInt64

    package init() { self.init(machine: "") }

    package init(
        machine: String = "",
        joined: Bool = false,
        ca: [UInt8] = [],
        knowsCluster: Bool = false,
        replacedClusters: [String] = [],
        recoveredAt: UInt64 = 0,
        authorities: [UInt8] = [],
        isRemoved: Bool = false,
        clusterID: UInt64 = 0,
        foundingID: UInt64 = 0
    ) {
        self.machine = machine
        self.joined = joined
        self.ca = ca
        self.knowsCluster = knowsCluster
        self.replacedClusters = replacedClusters
        self.recoveredAt = recoveredAt
        self.authorities = authorities
        self.isRemoved = isRemoved
        self.clusterID = clusterID
        self.foundingID = foundingID
    }
}

extension JoinStatusResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension JoinStatusResponse: @unsafe Packed {
    package static var name: StaticString { "JoinStatusResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinStatusResponse>) {
        unsafe martlet__join__join_status_response__init(raw)
    }

    package init(unpacking raw: Martlet__Join__JoinStatusResponse) {
        self.init()
        machine = unsafe String(unpacking: raw.machine)
        joined = unsafe raw.joined != 0
        ca = unsafe [UInt8](unpacking: raw.ca)
        knowsCluster = unsafe raw.knows_cluster != 0
        replacedClusters = unsafe Array(unpacking: raw.replaced_clusters, raw.n_replaced_clusters)
        recoveredAt = unsafe raw.recovered_at
        authorities = unsafe [UInt8](unpacking: raw.authorities)
        isRemoved = unsafe raw.is_removed != 0
        clusterID = unsafe raw.cluster_id
        foundingID = unsafe raw.founding_id
    }

    package func pack(into raw: inout Martlet__Join__JoinStatusResponse, _ arena: MessageArena) {
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.joined = joined ? 1 : 0
        unsafe raw.ca = arena.copy(ca)
        unsafe raw.knows_cluster = knowsCluster ? 1 : 0
        unsafe raw.n_replaced_clusters = replacedClusters.count
        unsafe raw.replaced_clusters = arena.copy(replacedClusters)
        unsafe raw.recovered_at = recoveredAt
        unsafe raw.authorities = arena.copy(authorities)
        unsafe raw.is_removed = isRemoved ? 1 : 0
        unsafe raw.cluster_id = clusterID
        unsafe raw.founding_id = foundingID
    }
}

/// Requests a machine certificate: the first one with `token`, a renewal with the current
/// certificate as the client certificate.
package struct JoinRequest: WireMessage {
    package var token: String
    package var machine: String
    /// As in machine-id(5).
    package var machineID: String
    package var role: JoinRole
    /// The addresses to put in the certificate.
    package var addresses: [String]
    /// The machine's public key, in PEM. The private key never leaves the machine.
    package var publicKey: [UInt8]
    /// Those of its scheduler, each as NAME=VALUE.
    package var labels: [String]

    package init() { self.init(token: "") }

    package init(
        token: String = "",
        machine: String = "",
        machineID: String = "",
        role: JoinRole = JoinRole(rawValue: 0),
        addresses: [String] = [],
        publicKey: [UInt8] = [],
        labels: [String] = []
    ) {
        self.token = token
        self.machine = machine
        self.machineID = machineID
        self.role = role
        self.addresses = addresses
        self.publicKey = publicKey
        self.labels = labels
    }
}

extension JoinRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension JoinRequest: @unsafe Packed {
    package static var name: StaticString { "JoinRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinRequest>) {
        unsafe martlet__join__join_request__init(raw)
    }

    package init(unpacking raw: Martlet__Join__JoinRequest) {
        self.init()
        token = unsafe String(unpacking: raw.token)
        machine = unsafe String(unpacking: raw.machine)
        machineID = unsafe String(unpacking: raw.machine_id)
        role = unsafe JoinRole(rawValue: Int32(bitPattern: raw.role.rawValue))
        addresses = unsafe Array(unpacking: raw.addresses, raw.n_addresses)
        publicKey = unsafe [UInt8](unpacking: raw.public_key)
        labels = unsafe Array(unpacking: raw.labels, raw.n_labels)
    }

    package func pack(into raw: inout Martlet__Join__JoinRequest, _ arena: MessageArena) {
        unsafe raw.token = arena.copy(token)
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.machine_id = arena.copy(machineID)
        unsafe raw.role = .init(rawValue: UInt32(bitPattern: role.rawValue))
        unsafe raw.n_addresses = addresses.count
        unsafe raw.addresses = arena.copy(addresses)
        unsafe raw.public_key = arena.copy(publicKey)
        unsafe raw.n_labels = labels.count
        unsafe raw.labels = arena.copy(labels)
    }
}

package struct JoinResponse: WireMessage {
    /// In PEM.
    package var certificate: [UInt8]
    /// The client addresses of the store's members.
    package var endpoints: [String]
    /// The cluster's cloud-config for this machine (update.proto), if there is one. A new machine
    /// applies
    /// it before it starts its daemons.
    package var cloudConfig: [UInt8]

    package init() { self.init(certificate: []) }

    package init(certificate: [UInt8] = [], endpoints: [String] = [], cloudConfig: [UInt8] = []) {
        self.certificate = certificate
        self.endpoints = endpoints
        self.cloudConfig = cloudConfig
    }
}

extension JoinResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension JoinResponse: @unsafe Packed {
    package static var name: StaticString { "JoinResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinResponse>) {
        unsafe martlet__join__join_response__init(raw)
    }

    package init(unpacking raw: Martlet__Join__JoinResponse) {
        self.init()
        certificate = unsafe [UInt8](unpacking: raw.certificate)
        endpoints = unsafe Array(unpacking: raw.endpoints, raw.n_endpoints)
        cloudConfig = unsafe [UInt8](unpacking: raw.cloud_config)
    }

    package func pack(into raw: inout Martlet__Join__JoinResponse, _ arena: MessageArena) {
        unsafe raw.certificate = arena.copy(certificate)
        unsafe raw.n_endpoints = endpoints.count
        unsafe raw.endpoints = arena.copy(endpoints)
        unsafe raw.cloud_config = arena.copy(cloudConfig)
    }
}

/// A recovery makes one member the first of a new cluster, from its own data or from a backup.
package struct RecoveryRecord: WireMessage {
    /// Random.
    package var id: UInt64
    /// The member that it began on.
    package var machine: String
    /// The IDs of the clusters that the new one replaces, also through earlier recoveries,
    /// each as 16 hexadecimal digits.
    package var replacedClusters: [String]
    /// Identifies the backup; empty if the member's own data was used.
    package var backup: String
    /// When it was ordered, in seconds since 1970 on that member's clock.
    package var time: UInt64
    /// An operator has seen its end.
    package var finished: Bool

    package init() { self.init(id: 0) }

    package init(
        id: UInt64 = 0,
        machine: String = "",
        replacedClusters: [String] = [],
        backup: String = "",
        time: UInt64 = 0,
        finished: Bool = false
    ) {
        self.id = id
        self.machine = machine
        self.replacedClusters = replacedClusters
        self.backup = backup
        self.time = time
        self.finished = finished
    }
}

extension RecoveryRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RecoveryRecord: @unsafe Packed {
    package static var name: StaticString { "RecoveryRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Join__RecoveryRecord>) {
        unsafe martlet__join__recovery_record__init(raw)
    }

    package init(unpacking raw: Martlet__Join__RecoveryRecord) {
        self.init()
        id = unsafe raw.id
        machine = unsafe String(unpacking: raw.machine)
        replacedClusters = unsafe Array(unpacking: raw.replaced_clusters, raw.n_replaced_clusters)
        backup = unsafe String(unpacking: raw.backup)
        time = unsafe raw.time
        finished = unsafe raw.finished != 0
    }

    package func pack(into raw: inout Martlet__Join__RecoveryRecord, _ arena: MessageArena) {
        unsafe raw.id = id
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.n_replaced_clusters = replacedClusters.count
        unsafe raw.replaced_clusters = arena.copy(replacedClusters)
        unsafe raw.backup = arena.copy(backup)
        unsafe raw.time = time
        unsafe raw.finished = finished ? 1 : 0
    }
}

/// Needs the certificate of `root`, and no quorum.
package struct RecoveryStatusRequest: WireMessage {

    package init() {}
}

extension RecoveryStatusRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RecoveryStatusRequest: @unsafe Packed {
    package static var name: StaticString { "RecoveryStatusRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Join__RecoveryStatusRequest>) {
        unsafe martlet__join__recovery_status_request__init(raw)
    }

    package init(unpacking raw: Martlet__Join__RecoveryStatusRequest) {
        self.init()
    }

    package func pack(into raw: inout Martlet__Join__RecoveryStatusRequest, _ arena: MessageArena) {
    }
}

package struct RecoveryStatusResponse: WireMessage {
    package var machine: String
    /// Absent if the machine's store does not respond.
    package var store: StatusResponse?
    /// As its store knows them.
    package var members: [MemberInfo]
    /// It has a data directory, whether its store responds or not.
    package var hasData: Bool
    /// Its store has applied all of its log, and has no unit and no key of a user.
    package var isEmpty: Bool
    /// The recovery that is under way here, or else the one in its store.
    package var recovery: RecoveryRecord?
    /// It is building the new cluster, or leaving a replaced one.
    package var isRecovering: Bool
    /// Human-readable: what the machine does or waits for; empty once it has joined.
    package var activity: String
    /// The last recovery that failed on this machine, and why. It changed nothing.
    package var failedID: UInt64
    package var failure: String

    package init() { self.init(machine: "") }

    package init(
        machine: String = "",
        store: StatusResponse? = nil,
        members: [MemberInfo] = [],
        hasData: Bool = false,
        isEmpty: Bool = false,
        recovery: RecoveryRecord? = nil,
        isRecovering: Bool = false,
        activity: String = "",
        failedID: UInt64 = 0,
        failure: String = ""
    ) {
        self.machine = machine
        self.store = store
        self.members = members
        self.hasData = hasData
        self.isEmpty = isEmpty
        self.recovery = recovery
        self.isRecovering = isRecovering
        self.activity = activity
        self.failedID = failedID
        self.failure = failure
    }
}

extension RecoveryStatusResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RecoveryStatusResponse: @unsafe Packed {
    package static var name: StaticString { "RecoveryStatusResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Join__RecoveryStatusResponse>) {
        unsafe martlet__join__recovery_status_response__init(raw)
    }

    package init(unpacking raw: Martlet__Join__RecoveryStatusResponse) {
        self.init()
        machine = unsafe String(unpacking: raw.machine)
        store = unsafe StatusResponse?(unpacking: raw.store)
        members = unsafe Array(unpacking: raw.members, raw.n_members)
        hasData = unsafe raw.has_data != 0
        isEmpty = unsafe raw.is_empty != 0
        recovery = unsafe RecoveryRecord?(unpacking: raw.recovery)
        isRecovering = unsafe raw.is_recovering != 0
        activity = unsafe String(unpacking: raw.activity)
        failedID = unsafe raw.failed_id
        failure = unsafe String(unpacking: raw.failure)
    }

    package func pack(
        into raw: inout Martlet__Join__RecoveryStatusResponse, _ arena: MessageArena
    ) {
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.store = arena.copy(store)
        unsafe raw.n_members = members.count
        unsafe raw.members = arena.copy(members)
        unsafe raw.has_data = hasData ? 1 : 0
        unsafe raw.is_empty = isEmpty ? 1 : 0
        unsafe raw.recovery = arena.copy(recovery)
        unsafe raw.is_recovering = isRecovering ? 1 : 0
        unsafe raw.activity = arena.copy(activity)
        unsafe raw.failed_id = failedID
        unsafe raw.failure = arena.copy(failure)
    }
}

/// Needs the certificate of `root`. The member carries out RECOVER_START by itself, also after a
/// reboot. OVERLOADED while another recovery is under way there.
package struct RecoverRequest: WireMessage {
    package var action: RecoverAction
    /// Every action needs its `id`.
    package var recovery: RecoveryRecord?
    package var offset: UInt64
    package var data: [UInt8]
    /// With RECOVER_START: the contents of the files that `martlet store restore` takes as
    /// --decrypt
    /// and --secrets-key.
    package var decryptKey: [UInt8]
    package var secretsKey: [UInt8]
    /// With RECOVER_START: a replaced cluster still runs units, so the new one starts only when
    /// that
    /// one has stopped and its locks have expired.
    package var replacesRunning: Bool

    package init() { self.init(action: RecoverAction(rawValue: 0)) }

    package init(
        action: RecoverAction = RecoverAction(rawValue: 0),
        recovery: RecoveryRecord? = nil,
        offset: UInt64 = 0,
        data: [UInt8] = [],
        decryptKey: [UInt8] = [],
        secretsKey: [UInt8] = [],
        replacesRunning: Bool = false
    ) {
        self.action = action
        self.recovery = recovery
        self.offset = offset
        self.data = data
        self.decryptKey = decryptKey
        self.secretsKey = secretsKey
        self.replacesRunning = replacesRunning
    }
}

extension RecoverRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RecoverRequest: @unsafe Packed {
    package static var name: StaticString { "RecoverRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Join__RecoverRequest>) {
        unsafe martlet__join__recover_request__init(raw)
    }

    package init(unpacking raw: Martlet__Join__RecoverRequest) {
        self.init()
        action = unsafe RecoverAction(rawValue: Int32(bitPattern: raw.action.rawValue))
        recovery = unsafe RecoveryRecord?(unpacking: raw.recovery)
        offset = unsafe raw.offset
        data = unsafe [UInt8](unpacking: raw.data)
        decryptKey = unsafe [UInt8](unpacking: raw.decrypt_key)
        secretsKey = unsafe [UInt8](unpacking: raw.secrets_key)
        replacesRunning = unsafe raw.replaces_running != 0
    }

    package func pack(into raw: inout Martlet__Join__RecoverRequest, _ arena: MessageArena) {
        unsafe raw.action = .init(rawValue: UInt32(bitPattern: action.rawValue))
        unsafe raw.recovery = arena.copy(recovery)
        unsafe raw.offset = offset
        unsafe raw.data = arena.copy(data)
        unsafe raw.decrypt_key = arena.copy(decryptKey)
        unsafe raw.secrets_key = arena.copy(secretsKey)
        unsafe raw.replaces_running = replacesRunning ? 1 : 0
    }
}

package struct RecoverResponse: WireMessage {

    package init() {}
}

extension RecoverResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RecoverResponse: @unsafe Packed {
    package static var name: StaticString { "RecoverResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Join__RecoverResponse>) {
        unsafe martlet__join__recover_response__init(raw)
    }

    package init(unpacking raw: Martlet__Join__RecoverResponse) {
        self.init()
    }

    package func pack(into raw: inout Martlet__Join__RecoverResponse, _ arena: MessageArena) {
    }
}

/// Gives a member the key of the CA that a rotation introduces, so that the key never enters the
/// store
/// or a backup. The member accepts only the key of the newest CA in "\0trust/cluster/ca".
package struct JoinNewCaRequest: WireMessage {
    /// In PEM.
    package var key: [UInt8]
    /// The value of that key, for a blank member that replaces one that was lost during the
    /// rotation.
    /// The member adopts it if a CA that it trusts has endorsed the new one.
    package var authorities: [UInt8]

    package init() { self.init(key: []) }

    package init(key: [UInt8] = [], authorities: [UInt8] = []) {
        self.key = key
        self.authorities = authorities
    }
}

extension JoinNewCaRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension JoinNewCaRequest: @unsafe Packed {
    package static var name: StaticString { "JoinNewCaRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinNewCaRequest>) {
        unsafe martlet__join__join_new_ca_request__init(raw)
    }

    package init(unpacking raw: Martlet__Join__JoinNewCaRequest) {
        self.init()
        key = unsafe [UInt8](unpacking: raw.key)
        authorities = unsafe [UInt8](unpacking: raw.authorities)
    }

    package func pack(into raw: inout Martlet__Join__JoinNewCaRequest, _ arena: MessageArena) {
        unsafe raw.key = arena.copy(key)
        unsafe raw.authorities = arena.copy(authorities)
    }
}

package struct JoinNewCaResponse: WireMessage {

    package init() {}
}

extension JoinNewCaResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension JoinNewCaResponse: @unsafe Packed {
    package static var name: StaticString { "JoinNewCaResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinNewCaResponse>) {
        unsafe martlet__join__join_new_ca_response__init(raw)
    }

    package init(unpacking raw: Martlet__Join__JoinNewCaResponse) {
        self.init()
    }

    package func pack(into raw: inout Martlet__Join__JoinNewCaResponse, _ arena: MessageArena) {
    }
}

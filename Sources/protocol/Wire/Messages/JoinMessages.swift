// Made by proto/generate from proto/join.proto. Do not edit.

package import Base
internal import CProtobuf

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

/// Needs no client certificate or token.
package struct JoinStatusRequest: WireMessage {

    package init() {}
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
    static var name: StaticString { "JoinStatusRequest" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinStatusRequest>) {
        unsafe martlet__join__join_status_request__init(raw)
    }

    init(unpacking raw: Martlet__Join__JoinStatusRequest) {
        self.init()
    }

    func pack(into raw: inout Martlet__Join__JoinStatusRequest, _ arena: Arena) {
    }
}

package struct JoinStatusResponse: WireMessage {
    package var machine: String
    /// This machine has bootstrapped or joined the cluster.
    package var joined: Bool
    /// The CA certificate, in PEM. The caller checks it against the hash in its token.
    package var ca: [UInt8]
    /// The member's "\0trust/cluster/ca", if the CA has ever been rotated. It lets a machine that
    /// missed
    /// a rotation get from the CA that it knows to the current one.
    package var authorities: [UInt8]

    package init() { self.init(machine: "") }

    package init(
        machine: String = "", joined: Bool = false, ca: [UInt8] = [], authorities: [UInt8] = []
    ) {
        self.machine = machine
        self.joined = joined
        self.ca = ca
        self.authorities = authorities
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
    static var name: StaticString { "JoinStatusResponse" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinStatusResponse>) {
        unsafe martlet__join__join_status_response__init(raw)
    }

    init(unpacking raw: Martlet__Join__JoinStatusResponse) {
        self.init()
        machine = unsafe String(unpacking: raw.machine)
        joined = unsafe raw.joined != 0
        ca = unsafe [UInt8](unpacking: raw.ca)
        authorities = unsafe [UInt8](unpacking: raw.authorities)
    }

    func pack(into raw: inout Martlet__Join__JoinStatusResponse, _ arena: Arena) {
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.joined = joined ? 1 : 0
        unsafe raw.ca = arena.copy(ca)
        unsafe raw.authorities = arena.copy(authorities)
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

    package init() { self.init(token: "") }

    package init(
        token: String = "",
        machine: String = "",
        machineID: String = "",
        role: JoinRole = JoinRole(rawValue: 0),
        addresses: [String] = [],
        publicKey: [UInt8] = []
    ) {
        self.token = token
        self.machine = machine
        self.machineID = machineID
        self.role = role
        self.addresses = addresses
        self.publicKey = publicKey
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
    static var name: StaticString { "JoinRequest" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinRequest>) {
        unsafe martlet__join__join_request__init(raw)
    }

    init(unpacking raw: Martlet__Join__JoinRequest) {
        self.init()
        token = unsafe String(unpacking: raw.token)
        machine = unsafe String(unpacking: raw.machine)
        machineID = unsafe String(unpacking: raw.machine_id)
        role = unsafe JoinRole(rawValue: Int32(bitPattern: raw.role.rawValue))
        addresses = unsafe Array(unpacking: raw.addresses, raw.n_addresses)
        publicKey = unsafe [UInt8](unpacking: raw.public_key)
    }

    func pack(into raw: inout Martlet__Join__JoinRequest, _ arena: Arena) {
        unsafe raw.token = arena.copy(token)
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.machine_id = arena.copy(machineID)
        unsafe raw.role = .init(rawValue: UInt32(bitPattern: role.rawValue))
        unsafe raw.n_addresses = addresses.count
        unsafe raw.addresses = arena.copy(addresses)
        unsafe raw.public_key = arena.copy(publicKey)
    }
}

package struct JoinResponse: WireMessage {
    /// In PEM.
    package var certificate: [UInt8]
    /// The client addresses of the store's members.
    package var endpoints: [String]

    package init() { self.init(certificate: []) }

    package init(certificate: [UInt8] = [], endpoints: [String] = []) {
        self.certificate = certificate
        self.endpoints = endpoints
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
    static var name: StaticString { "JoinResponse" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinResponse>) {
        unsafe martlet__join__join_response__init(raw)
    }

    init(unpacking raw: Martlet__Join__JoinResponse) {
        self.init()
        certificate = unsafe [UInt8](unpacking: raw.certificate)
        endpoints = unsafe Array(unpacking: raw.endpoints, raw.n_endpoints)
    }

    func pack(into raw: inout Martlet__Join__JoinResponse, _ arena: Arena) {
        unsafe raw.certificate = arena.copy(certificate)
        unsafe raw.n_endpoints = endpoints.count
        unsafe raw.endpoints = arena.copy(endpoints)
    }
}

/// Gives a member the key of the CA that a rotation introduces, so that the key never enters the
/// store
/// or a backup. The member accepts only the key of the newest CA in "\0trust/cluster/ca".
package struct JoinNewCaRequest: WireMessage {
    /// In PEM.
    package var key: [UInt8]

    package init() { self.init(key: []) }

    package init(key: [UInt8] = []) {
        self.key = key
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
    static var name: StaticString { "JoinNewCaRequest" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinNewCaRequest>) {
        unsafe martlet__join__join_new_ca_request__init(raw)
    }

    init(unpacking raw: Martlet__Join__JoinNewCaRequest) {
        self.init()
        key = unsafe [UInt8](unpacking: raw.key)
    }

    func pack(into raw: inout Martlet__Join__JoinNewCaRequest, _ arena: Arena) {
        unsafe raw.key = arena.copy(key)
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
    static var name: StaticString { "JoinNewCaResponse" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Join__JoinNewCaResponse>) {
        unsafe martlet__join__join_new_ca_response__init(raw)
    }

    init(unpacking raw: Martlet__Join__JoinNewCaResponse) {
        self.init()
    }

    func pack(into raw: inout Martlet__Join__JoinNewCaResponse, _ arena: Arena) {
    }
}

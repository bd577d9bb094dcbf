// Made by proto/generate from proto/catalog.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

public enum ServiceTransport: RawRepresentable, Hashable, Sendable {
    case tcp
    case udp
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .tcp
        case 1: self = .udp
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .tcp: 0
        case .udp: 1
        case .unrecognized(let number): number
        }
    }
}

public enum ServiceCondition: RawRepresentable, Hashable, Sendable {
    /// Passed its health checks, or has none.
    case healthy
    /// Has not passed a health check yet.
    case starting
    case failing
    /// Shutting down: existing connections continue, and new ones go to other instances.
    case draining
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .healthy
        case 1: self = .starting
        case 2: self = .failing
        case 3: self = .draining
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .healthy: 0
        case .starting: 1
        case .failing: 2
        case .draining: 3
        case .unrecognized(let number): number
        }
    }
}

package struct ServiceLabel: WireMessage {
    package var name: String
    package var value: String

    package init() { self.init(name: "") }

    package init(name: String = "", value: String = "") {
        self.name = name
        self.value = value
    }
}

extension ServiceLabel {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ServiceLabel: @unsafe Packed {
    package static var name: StaticString { "Label" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Catalog__Label>) {
        unsafe martlet__catalog__label__init(raw)
    }

    package init(unpacking raw: Martlet__Catalog__Label) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        value = unsafe String(unpacking: raw.value)
    }

    package func pack(into raw: inout Martlet__Catalog__Label, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.value = arena.copy(value)
    }
}

package struct Instance: WireMessage {
    package var service: String
    package var machine: String
    /// The unit's name with its suffix, or the name given to an external instance.
    package var unit: String
    /// An IP address, without brackets.
    package var address: String
    package var port: UInt32
    package var transport: ServiceTransport
    package var condition: ServiceCondition
    package var tags: [String]
    /// Its share of new connections, relative to the other instances. 0 means 100.
    package var weight: UInt32
    /// The lowest priority that has a healthy instance gets all traffic, as in RFC 2782.
    package var priority: UInt32
    package var zone: String
    package var labels: [ServiceLabel]
    /// Why it is not healthy; human-readable.
    package var reason: String
    /// When it entered its condition, in nanoseconds since 1970.
    package var since: UInt64
    /// A coordinated reboot leaves at least this many instances of the service healthy.
    package var minimum: UInt32
    /// The container's address on the container network (network.proto), if it has one. `address`
    /// and
    /// `port` remain valid for clients that are not on that network.
    package var containerAddress: String
    /// The container's port that `port` is forwarded to; 0 if there is none or it is unknown.
    package var containerPort: UInt32

    package init() { self.init(service: "") }

    package init(
        service: String = "",
        machine: String = "",
        unit: String = "",
        address: String = "",
        port: UInt32 = 0,
        transport: ServiceTransport = ServiceTransport(rawValue: 0),
        condition: ServiceCondition = ServiceCondition(rawValue: 0),
        tags: [String] = [],
        weight: UInt32 = 0,
        priority: UInt32 = 0,
        zone: String = "",
        labels: [ServiceLabel] = [],
        reason: String = "",
        since: UInt64 = 0,
        minimum: UInt32 = 0,
        containerAddress: String = "",
        containerPort: UInt32 = 0
    ) {
        self.service = service
        self.machine = machine
        self.unit = unit
        self.address = address
        self.port = port
        self.transport = transport
        self.condition = condition
        self.tags = tags
        self.weight = weight
        self.priority = priority
        self.zone = zone
        self.labels = labels
        self.reason = reason
        self.since = since
        self.minimum = minimum
        self.containerAddress = containerAddress
        self.containerPort = containerPort
    }
}

extension Instance {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension Instance: @unsafe Packed {
    package static var name: StaticString { "Instance" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Catalog__Instance>) {
        unsafe martlet__catalog__instance__init(raw)
    }

    package init(unpacking raw: Martlet__Catalog__Instance) {
        self.init()
        service = unsafe String(unpacking: raw.service)
        machine = unsafe String(unpacking: raw.machine)
        unit = unsafe String(unpacking: raw.unit)
        address = unsafe String(unpacking: raw.address)
        port = unsafe raw.port
        transport = unsafe ServiceTransport(rawValue: Int32(bitPattern: raw.transport.rawValue))
        condition = unsafe ServiceCondition(rawValue: Int32(bitPattern: raw.condition.rawValue))
        tags = unsafe Array(unpacking: raw.tags, raw.n_tags)
        weight = unsafe raw.weight
        priority = unsafe raw.priority
        zone = unsafe String(unpacking: raw.zone)
        labels = unsafe Array(unpacking: raw.labels, raw.n_labels)
        reason = unsafe String(unpacking: raw.reason)
        since = unsafe raw.since
        minimum = unsafe raw.minimum
        containerAddress = unsafe String(unpacking: raw.container_address)
        containerPort = unsafe raw.container_port
    }

    package func pack(into raw: inout Martlet__Catalog__Instance, _ arena: MessageArena) {
        unsafe raw.service = arena.copy(service)
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.address = arena.copy(address)
        unsafe raw.port = port
        unsafe raw.transport = .init(rawValue: UInt32(bitPattern: transport.rawValue))
        unsafe raw.condition = .init(rawValue: UInt32(bitPattern: condition.rawValue))
        unsafe raw.n_tags = tags.count
        unsafe raw.tags = arena.copy(tags)
        unsafe raw.weight = weight
        unsafe raw.priority = priority
        unsafe raw.zone = arena.copy(zone)
        unsafe raw.n_labels = labels.count
        unsafe raw.labels = arena.copy(labels)
        unsafe raw.reason = arena.copy(reason)
        unsafe raw.since = since
        unsafe raw.minimum = minimum
        unsafe raw.container_address = arena.copy(containerAddress)
        unsafe raw.container_port = containerPort
    }
}

package struct NodeRecord: WireMessage {
    package var name: String
    package var addresses: [String]
    package var zone: String
    /// The keys of the v2 tree that this machine adds to its catalog, so that other readers can do
    /// the same: "registrator:PATH" or "skydns:DOMAIN". Unknown kinds are ignored.
    package var imports: [String]
    /// The services that have instances, but to which most connections of this machine's routes
    /// fail.
    package var unreachable: [String]

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        addresses: [String] = [],
        zone: String = "",
        imports: [String] = [],
        unreachable: [String] = []
    ) {
        self.name = name
        self.addresses = addresses
        self.zone = zone
        self.imports = imports
        self.unreachable = unreachable
    }
}

extension NodeRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension NodeRecord: @unsafe Packed {
    package static var name: StaticString { "Node" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Catalog__Node>) {
        unsafe martlet__catalog__node__init(raw)
    }

    package init(unpacking raw: Martlet__Catalog__Node) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        addresses = unsafe Array(unpacking: raw.addresses, raw.n_addresses)
        zone = unsafe String(unpacking: raw.zone)
        imports = unsafe Array(unpacking: raw.imports, raw.n_imports)
        unreachable = unsafe Array(unpacking: raw.unreachable, raw.n_unreachable)
    }

    package func pack(into raw: inout Martlet__Catalog__Node, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.n_addresses = addresses.count
        unsafe raw.addresses = arena.copy(addresses)
        unsafe raw.zone = arena.copy(zone)
        unsafe raw.n_imports = imports.count
        unsafe raw.imports = arena.copy(imports)
        unsafe raw.n_unreachable = unreachable.count
        unsafe raw.unreachable = arena.copy(unreachable)
    }
}

// Made by proto/generate from proto/network.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

package struct NetworkHead: WireMessage {
    /// Such as "10.24.0.0/13". Empty while no machine wants the container network.
    package var range: String
    package var generation: UInt64

    package init() { self.init(range: "") }

    package init(range: String = "", generation: UInt64 = 0) {
        self.range = range
        self.generation = generation
    }
}

extension NetworkHead {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension NetworkHead: @unsafe Packed {
    package static var name: StaticString { "NetworkHead" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Network__NetworkHead>) {
        unsafe martlet__network__network_head__init(raw)
    }

    package init(unpacking raw: Martlet__Network__NetworkHead) {
        self.init()
        range = unsafe String(unpacking: raw.range)
        generation = unsafe raw.generation
    }

    package func pack(into raw: inout Martlet__Network__NetworkHead, _ arena: MessageArena) {
        unsafe raw.range = arena.copy(range)
        unsafe raw.generation = generation
    }
}

/// Every machine has one, as soon as any has a NetworkStatus.
package struct NetworkPeer: WireMessage {
    /// The machine's last known address. Firewalls admit it, and its tunnel ends there.
    package var address: String
    /// A /24 of the range; empty if it has none.
    package var subnet: String
    /// WireGuard's, in base64. Empty unless the machine is ready for tunnels.
    package var publicKey: String
    /// The largest packet that its uplink allows inside a tunnel; 0 if unknown.
    package var mtu: UInt32
    /// Why it gets no subnet, no tunnels, or not the range that it asks for; human-readable.
    package var refusal: String
    /// Its other addresses that firewalls admit.
    package var sources: [String]

    package init() { self.init(address: "") }

    package init(
        address: String = "",
        subnet: String = "",
        publicKey: String = "",
        mtu: UInt32 = 0,
        refusal: String = "",
        sources: [String] = []
    ) {
        self.address = address
        self.subnet = subnet
        self.publicKey = publicKey
        self.mtu = mtu
        self.refusal = refusal
        self.sources = sources
    }
}

extension NetworkPeer {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension NetworkPeer: @unsafe Packed {
    package static var name: StaticString { "NetworkPeer" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Network__NetworkPeer>) {
        unsafe martlet__network__network_peer__init(raw)
    }

    package init(unpacking raw: Martlet__Network__NetworkPeer) {
        self.init()
        address = unsafe String(unpacking: raw.address)
        subnet = unsafe String(unpacking: raw.subnet)
        publicKey = unsafe String(unpacking: raw.public_key)
        mtu = unsafe raw.mtu
        refusal = unsafe String(unpacking: raw.refusal)
        sources = unsafe Array(unpacking: raw.sources, raw.n_sources)
    }

    package func pack(into raw: inout Martlet__Network__NetworkPeer, _ arena: MessageArena) {
        unsafe raw.address = arena.copy(address)
        unsafe raw.subnet = arena.copy(subnet)
        unsafe raw.public_key = arena.copy(publicKey)
        unsafe raw.mtu = mtu
        unsafe raw.refusal = arena.copy(refusal)
        unsafe raw.n_sources = sources.count
        unsafe raw.sources = arena.copy(sources)
    }
}

package struct ServiceRecord: WireMessage {
    /// Empty without a container network, and if all addresses are in use.
    package var address: String
    /// A stored unit declares it. Otherwise the service exists only while it has an instance.
    package var declared: Bool
    /// The Route label of that unit.
    package var route: String
    /// The networks of its units; none if that is only the default network of its namespace.
    package var networks: [String]

    package init() { self.init(address: "") }

    package init(
        address: String = "", declared: Bool = false, route: String = "", networks: [String] = []
    ) {
        self.address = address
        self.declared = declared
        self.route = route
        self.networks = networks
    }
}

extension ServiceRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ServiceRecord: @unsafe Packed {
    package static var name: StaticString { "ServiceRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Network__ServiceRecord>) {
        unsafe martlet__network__service_record__init(raw)
    }

    package init(unpacking raw: Martlet__Network__ServiceRecord) {
        self.init()
        address = unsafe String(unpacking: raw.address)
        declared = unsafe raw.declared != 0
        route = unsafe String(unpacking: raw.route)
        networks = unsafe Array(unpacking: raw.networks, raw.n_networks)
    }

    package func pack(into raw: inout Martlet__Network__ServiceRecord, _ arena: MessageArena) {
        unsafe raw.address = arena.copy(address)
        unsafe raw.declared = declared ? 1 : 0
        unsafe raw.route = arena.copy(route)
        unsafe raw.n_networks = networks.count
        unsafe raw.networks = arena.copy(networks)
    }
}

/// A container without a fixed address. The others are known from their services' instances.
package struct ContainerNetworks: WireMessage {
    package var address: String
    package var unit: String
    package var networks: [String]

    package init() { self.init(address: "") }

    package init(address: String = "", unit: String = "", networks: [String] = []) {
        self.address = address
        self.unit = unit
        self.networks = networks
    }
}

extension ContainerNetworks {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ContainerNetworks: @unsafe Packed {
    package static var name: StaticString { "ContainerNetworks" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Network__ContainerNetworks>) {
        unsafe martlet__network__container_networks__init(raw)
    }

    package init(unpacking raw: Martlet__Network__ContainerNetworks) {
        self.init()
        address = unsafe String(unpacking: raw.address)
        unit = unsafe String(unpacking: raw.unit)
        networks = unsafe Array(unpacking: raw.networks, raw.n_networks)
    }

    package func pack(into raw: inout Martlet__Network__ContainerNetworks, _ arena: MessageArena) {
        unsafe raw.address = arena.copy(address)
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.n_networks = networks.count
        unsafe raw.networks = arena.copy(networks)
    }
}

/// What decides whether a container on another machine may connect to this one.
package struct HostExposure: WireMessage {
    /// All of the machine's own addresses.
    package var addresses: [String]
    /// What every container may reach at them, such as "443/tcp" or "6000-6010/udp".
    package var publicPorts: [String]
    package var containers: [ContainerNetworks]

    package init() { self.init(addresses: []) }

    package init(
        addresses: [String] = [], publicPorts: [String] = [], containers: [ContainerNetworks] = []
    ) {
        self.addresses = addresses
        self.publicPorts = publicPorts
        self.containers = containers
    }
}

extension HostExposure {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension HostExposure: @unsafe Packed {
    package static var name: StaticString { "HostExposure" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Network__HostExposure>) {
        unsafe martlet__network__host_exposure__init(raw)
    }

    package init(unpacking raw: Martlet__Network__HostExposure) {
        self.init()
        addresses = unsafe Array(unpacking: raw.addresses, raw.n_addresses)
        publicPorts = unsafe Array(unpacking: raw.public_ports, raw.n_public_ports)
        containers = unsafe Array(unpacking: raw.containers, raw.n_containers)
    }

    package func pack(into raw: inout Martlet__Network__HostExposure, _ arena: MessageArena) {
        unsafe raw.n_addresses = addresses.count
        unsafe raw.addresses = arena.copy(addresses)
        unsafe raw.n_public_ports = publicPorts.count
        unsafe raw.public_ports = arena.copy(publicPorts)
        unsafe raw.n_containers = containers.count
        unsafe raw.containers = arena.copy(containers)
    }
}

/// A connection that isolation would refuse if it were on.
package struct CrossingConnection: WireMessage {
    /// The client's unit.
    package var client: String
    /// A service, a unit, a machine or an address; human-readable.
    package var target: String
    /// Such as "6379/tcp"; empty if it is not known.
    package var port: String

    package init() { self.init(client: "") }

    package init(client: String = "", target: String = "", port: String = "") {
        self.client = client
        self.target = target
        self.port = port
    }
}

extension CrossingConnection {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension CrossingConnection: @unsafe Packed {
    package static var name: StaticString { "CrossingConnection" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Network__CrossingConnection>) {
        unsafe martlet__network__crossing_connection__init(raw)
    }

    package init(unpacking raw: Martlet__Network__CrossingConnection) {
        self.init()
        client = unsafe String(unpacking: raw.client)
        target = unsafe String(unpacking: raw.target)
        port = unsafe String(unpacking: raw.port)
    }

    package func pack(into raw: inout Martlet__Network__CrossingConnection, _ arena: MessageArena) {
        unsafe raw.client = arena.copy(client)
        unsafe raw.target = arena.copy(target)
        unsafe raw.port = arena.copy(port)
    }
}

/// Ports that are open to clients outside the cluster.
package struct OpenPort: WireMessage {
    /// Such as "80/tcp", "6000-6010/udp", "icmp" or "all".
    package var ports: String
    /// Address ranges or names of links; empty for any source.
    package var sources: [String]
    /// Human-readable.
    package var reason: String
    /// Martlet has opened it for itself or for a unit, and the cloud-config does not name it.
    package var automatic: Bool

    package init() { self.init(ports: "") }

    package init(
        ports: String = "", sources: [String] = [], reason: String = "", automatic: Bool = false
    ) {
        self.ports = ports
        self.sources = sources
        self.reason = reason
        self.automatic = automatic
    }
}

extension OpenPort {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OpenPort: @unsafe Packed {
    package static var name: StaticString { "OpenPort" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Network__OpenPort>) {
        unsafe martlet__network__open_port__init(raw)
    }

    package init(unpacking raw: Martlet__Network__OpenPort) {
        self.init()
        ports = unsafe String(unpacking: raw.ports)
        sources = unsafe Array(unpacking: raw.sources, raw.n_sources)
        reason = unsafe String(unpacking: raw.reason)
        automatic = unsafe raw.automatic != 0
    }

    package func pack(into raw: inout Martlet__Network__OpenPort, _ arena: MessageArena) {
        unsafe raw.ports = arena.copy(ports)
        unsafe raw.n_sources = sources.count
        unsafe raw.sources = arena.copy(sources)
        unsafe raw.reason = arena.copy(reason)
        unsafe raw.automatic = automatic ? 1 : 0
    }
}

package struct NetworkStatus: WireMessage {
    package var wantsNetwork: Bool
    /// The range in its settings; empty if it accepts the cluster's.
    package var range: String
    package var publicKey: String
    /// The subnet that it has used so far. It keeps that after a restore, if no other machine has
    /// it.
    package var subnet: String
    package var mtu: UInt32
    /// Why the network or the firewall could not be set up; human-readable.
    package var failure: String
    /// The machines that do not answer through their tunnels.
    package var unreachable: [String]
    /// The machines that answer small packets only.
    package var dropsLargePackets: [String]
    /// The firewall's rules are in the kernel, with these ports.
    package var hasFirewall: Bool
    package var openPorts: [OpenPort]
    /// The source addresses of its routes to the other machines.
    package var sources: [String]
    /// Absent without the container network, and from earlier releases.
    package var exposure: HostExposure?
    /// It learns of each container before that starts, as the image does, and so can isolate them.
    package var canIsolate: Bool
    /// The kernel has the rules that isolate its containers.
    package var isolates: Bool
    /// What its containers have tried in the last seven days, since its daemon started.
    package var crossings: [CrossingConnection]

    package init() { self.init(wantsNetwork: false) }

    package init(
        wantsNetwork: Bool = false,
        range: String = "",
        publicKey: String = "",
        subnet: String = "",
        mtu: UInt32 = 0,
        failure: String = "",
        unreachable: [String] = [],
        dropsLargePackets: [String] = [],
        hasFirewall: Bool = false,
        openPorts: [OpenPort] = [],
        sources: [String] = [],
        exposure: HostExposure? = nil,
        canIsolate: Bool = false,
        isolates: Bool = false,
        crossings: [CrossingConnection] = []
    ) {
        self.wantsNetwork = wantsNetwork
        self.range = range
        self.publicKey = publicKey
        self.subnet = subnet
        self.mtu = mtu
        self.failure = failure
        self.unreachable = unreachable
        self.dropsLargePackets = dropsLargePackets
        self.hasFirewall = hasFirewall
        self.openPorts = openPorts
        self.sources = sources
        self.exposure = exposure
        self.canIsolate = canIsolate
        self.isolates = isolates
        self.crossings = crossings
    }
}

extension NetworkStatus {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension NetworkStatus: @unsafe Packed {
    package static var name: StaticString { "NetworkStatus" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Network__NetworkStatus>) {
        unsafe martlet__network__network_status__init(raw)
    }

    package init(unpacking raw: Martlet__Network__NetworkStatus) {
        self.init()
        wantsNetwork = unsafe raw.wants_network != 0
        range = unsafe String(unpacking: raw.range)
        publicKey = unsafe String(unpacking: raw.public_key)
        subnet = unsafe String(unpacking: raw.subnet)
        mtu = unsafe raw.mtu
        failure = unsafe String(unpacking: raw.failure)
        unreachable = unsafe Array(unpacking: raw.unreachable, raw.n_unreachable)
        dropsLargePackets = unsafe Array(
            unpacking: raw.drops_large_packets, raw.n_drops_large_packets)
        hasFirewall = unsafe raw.has_firewall != 0
        openPorts = unsafe Array(unpacking: raw.open_ports, raw.n_open_ports)
        sources = unsafe Array(unpacking: raw.sources, raw.n_sources)
        exposure = unsafe HostExposure?(unpacking: raw.exposure)
        canIsolate = unsafe raw.can_isolate != 0
        isolates = unsafe raw.isolates != 0
        crossings = unsafe Array(unpacking: raw.crossings, raw.n_crossings)
    }

    package func pack(into raw: inout Martlet__Network__NetworkStatus, _ arena: MessageArena) {
        unsafe raw.wants_network = wantsNetwork ? 1 : 0
        unsafe raw.range = arena.copy(range)
        unsafe raw.public_key = arena.copy(publicKey)
        unsafe raw.subnet = arena.copy(subnet)
        unsafe raw.mtu = mtu
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.n_unreachable = unreachable.count
        unsafe raw.unreachable = arena.copy(unreachable)
        unsafe raw.n_drops_large_packets = dropsLargePackets.count
        unsafe raw.drops_large_packets = arena.copy(dropsLargePackets)
        unsafe raw.has_firewall = hasFirewall ? 1 : 0
        unsafe raw.n_open_ports = openPorts.count
        unsafe raw.open_ports = arena.copy(openPorts)
        unsafe raw.n_sources = sources.count
        unsafe raw.sources = arena.copy(sources)
        unsafe raw.exposure = arena.copy(exposure)
        unsafe raw.can_isolate = canIsolate ? 1 : 0
        unsafe raw.isolates = isolates ? 1 : 0
        unsafe raw.n_crossings = crossings.count
        unsafe raw.crossings = arena.copy(crossings)
    }
}

package struct SavedRecord: WireMessage {
    package var key: [UInt8]
    package var value: [UInt8]

    package init() { self.init(key: []) }

    package init(key: [UInt8] = [], value: [UInt8] = []) {
        self.key = key
        self.value = value
    }
}

extension SavedRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SavedRecord: @unsafe Packed {
    package static var name: StaticString { "SavedRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Network__SavedRecord>) {
        unsafe martlet__network__saved_record__init(raw)
    }

    package init(unpacking raw: Martlet__Network__SavedRecord) {
        self.init()
        key = unsafe [UInt8](unpacking: raw.key)
        value = unsafe [UInt8](unpacking: raw.value)
    }

    package func pack(into raw: inout Martlet__Network__SavedRecord, _ arena: MessageArena) {
        unsafe raw.key = arena.copy(key)
        unsafe raw.value = arena.copy(value)
    }
}

/// A machine's copy of system keys, for use without the store.
package struct SavedRecords: WireMessage {
    package var records: [SavedRecord]

    package init() { self.init(records: []) }

    package init(records: [SavedRecord] = []) {
        self.records = records
    }
}

extension SavedRecords {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SavedRecords: @unsafe Packed {
    package static var name: StaticString { "SavedRecords" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Network__SavedRecords>) {
        unsafe martlet__network__saved_records__init(raw)
    }

    package init(unpacking raw: Martlet__Network__SavedRecords) {
        self.init()
        records = unsafe Array(unpacking: raw.records, raw.n_records)
    }

    package func pack(into raw: inout Martlet__Network__SavedRecords, _ arena: MessageArena) {
        unsafe raw.n_records = records.count
        unsafe raw.records = arena.copy(records)
    }
}

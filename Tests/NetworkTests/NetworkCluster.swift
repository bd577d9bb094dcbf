import Base
import Catalog
import ClusterModel
import HostNetwork
import NetworkAllocation
import NetworkModel
import Testing
import Wire

/// A store with the allocator behind it.
struct NetworkCluster {
    var view = ClusterView()
    var allocator = NetworkAllocator()
    var now = Instant.zero
    private(set) var stored: [[UInt8]: [UInt8]] = [:]
    private var revision: Int64 = 0

    init(machines: Int = 0, range: String = "") {
        for number in 0..<machines { join(number + 1, range: range) }
        settle()
    }

    static func key(_ number: Int) -> String {
        Base64.encode([UInt8(number >> 8), UInt8(number & 255)] + [UInt8](repeating: 7, count: 30))
    }

    var plan: NetworkPlan { view.network }

    mutating func put(_ key: [UInt8], _ value: [UInt8]?) {
        revision += 1
        stored[key] = value
        view.apply(KeyValue(key: key, modRevision: revision), value)
    }

    mutating func join(_ number: Int, range: String = "") {
        let (name, address) = ("m\(number)", "192.168.\(number >> 8).\(number & 255)")
        view.machines[name] = MachineRecord(address: address, hasNetwork: true)
        put(
            SystemKeys.nodes + Array(name.utf8),
            NodeRecord(name: name, addresses: [address]).encoded)
        view.networkStatuses[name] = NetworkStatus(
            wantsNetwork: true, range: range, publicKey: Self.key(number))
    }

    /// False if the transaction's condition does not hold.
    @discardableResult
    mutating func commit(_ request: TxnRequest) -> Bool {
        guard request.compare.allSatisfy({ $0.number == view.networkRevision }) else {
            return false
        }
        for operation in request.success {
            let value: [UInt8]? =
                if case .put(let put)? = operation.operation { put.value } else { nil }
            put(operation.key, value)
        }
        return true
    }

    /// Runs the allocator to its end. The machines then report the subnets that they have got.
    mutating func settle() {
        for _ in 0..<10 {
            guard let request = allocator.transaction(for: view, at: now) else {
                for (name, peer) in plan.peers { view.networkStatuses[name]?.subnet = peer.subnet }
                return
            }
            commit(request)
        }
        Issue.record("the plan keeps changing")
    }

    mutating func submit(_ unit: String, _ service: String? = "Port=80") {
        put(
            SystemKeys.units + Array(unit.utf8),
            service.map { DesiredUnitRecord(text: "[X-Service]\n\($0)\n").encoded })
        settle()
    }

    /// Registers a container at the ninth address of the machine's subnet, and returns the record's key.
    @discardableResult
    mutating func run(
        _ service: String, _ unit: String, on machine: String,
        _ change: (inout Instance) -> Void = { _ in }
    ) -> [UInt8] {
        var instance = Instance(
            service: service, machine: machine, unit: unit,
            address: view.machines[machine]?.address ?? "192.168.0.1",
            port: 20_001, containerAddress: plan.subnet(of: machine)?[9].description ?? "",
            containerPort: 80)
        change(&instance)
        let key = SystemKeys.services + Array("\(service)/\(machine)/\(unit)/\(instance.port)".utf8)
        put(key, instance.encoded)
        settle()
        return key
    }

    func address(_ service: String) -> String {
        plan.services[ServiceID(service)]?.address ?? "none"
    }

    var catalog: Catalog {
        var catalog = Catalog()
        for (key, value) in stored { catalog.note(key, value) }
        return catalog
    }

    func host(_ machine: String, _ change: (inout NetworkSettings) -> Void = { _ in })
        -> HostNetwork
    {
        var settings = NetworkSettings()
        (settings.wantsNetwork, settings.wantsFirewall) = (true, true)
        change(&settings)
        var host = HostNetwork(machine: machine, settings)
        for (key, value) in stored { host.records.apply(key, value) }
        return host
    }
}

extension HostNetwork {
    var rules: String { tunnel.map { serviceForwarding($0).table.commands(replacing: nil) } ?? "" }
}

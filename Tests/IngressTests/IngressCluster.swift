import Base
import ClusterModel
import HostNetwork
import Ingress
import IngressModel
import NetworkModel
import Wire

/// The store's keys, with the leader's plan and the machines' states that follow from them.
struct IngressCluster {
    private(set) var keys: [[UInt8]: [UInt8]] = [:]
    private(set) var view = ClusterView()
    private var planner = IngressPlanner()

    static let start = Instant.zero + .seconds(1_800_000_000)

    init(machines: [String] = ["m1", "m2"]) {
        for name in machines { join(name) }
    }

    mutating func set(_ key: [UInt8], _ message: (any WireMessage)?) {
        write(key, message?.encoded)
    }

    mutating func write(_ key: [UInt8], _ value: [UInt8]?) {
        keys[key] = value
        view.apply(key, value)
    }

    mutating func join(_ name: String, labels: [MachineLabel] = []) {
        set(SystemKeys.machines + name.utf8, MachineRecord(labels: labels))
        set(SystemKeys.nodes + name.utf8, NodeRecord(name: name))
    }

    static func unit(_ domains: String, port: Int = 80) -> DesiredUnitRecord {
        DesiredUnitRecord(
            text: "[Service]\nExecStart=/bin/web\n[X-Service]\nPort=\(port)\nDomain=\(domains)\n",
            target: .launched)
    }

    /// With nil, the unit is destroyed.
    mutating func submit(_ unit: String, _ domains: String?) {
        set(SystemKeys.units + unit.utf8, domains.map { IngressCluster.unit($0) })
        plan()
    }

    mutating func configure(_ settings: IngressSettings) {
        set(SystemKeys.ingressSettings, settings)
        plan()
    }

    mutating func plan() {
        while let request = planner.transaction(for: view, leader: "m1") {
            for operation in request.success {
                if case .put(let put)? = operation.operation {
                    write(put.key, put.value)
                } else {
                    write(operation.key, nil)
                }
            }
        }
    }

    mutating func register(
        _ unit: String, at address: String, port: UInt32 = 80, on machine: String = "m2",
        _ condition: ServiceCondition = .healthy
    ) {
        let instance = Instance(
            service: "web", machine: machine, unit: unit, address: address, port: port,
            condition: condition)
        set(SystemKeys.services + "web/\(machine)/\(unit)/\(port)".utf8, instance)
    }

    mutating func certify(
        _ name: String, days: UInt64 = 90, directory: String = AcmeDirectory.letsEncrypt
    ) {
        let start = IngressCluster.start
        set(
            SystemKeys.domainCertificates + name.utf8,
            DomainCertificate(
                names: [name], id: Hex.id(Hash64.of(Array(name.utf8))),
                notBefore: start.nanoseconds,
                notAfter: start.after(days: days).nanoseconds, directory: directory))
    }

    func state(of machine: String = "m1") -> IngressState {
        var state = IngressState(machine: machine)
        for (key, value) in keys { state.apply(key, value) }
        state.installed = view.ingress.certificates
        return state
    }

    var sites: Sites { state().sites(at: IngressCluster.start) }

    /// The machines report that they serve the present state.
    mutating func serve(on machines: [String] = ["m1", "m2"]) {
        let sites = sites
        let status = IngressStatus(
            isServing: true, generation: sites.generation, thumbprint: sites.thumbprint,
            certificates: sites.certificates, unavailable: sites.unavailable)
        for name in machines { set(SystemKeys.ingressStatuses + name.utf8, status) }
    }
}

extension Instant {
    func after(days: UInt64) -> Instant { self + .seconds(days * 86_400) }
}

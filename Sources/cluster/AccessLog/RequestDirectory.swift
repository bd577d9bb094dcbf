package import Base
internal import ServiceRegistration

/// Says to which namespace, domain and replica a request belongs.
package struct RequestDirectory: Equatable, Sendable {
    struct Domain: Equatable {
        /// "HOST/PATH".
        let name: String
        let path: String
        let hasInstances: Bool
    }

    struct Host: Equatable {
        let namespace: String
        let owners: RequestFile.Owners
        /// The longest path comes first.
        var domains: [Domain] = []
    }

    private struct Replica: Equatable {
        let name: String
        let seen: Instant
    }

    private(set) var hosts: [String: Host] = [:]
    /// By namespace and then by "ADDRESS:PORT", because an address may pass to another namespace.
    private var replicas: [String: [String: Replica]] = [:]
    private let now: Instant

    /// It has no domains yet, but the replicas that `previous` has seen lately.
    package init(after previous: RequestDirectory? = nil, at now: Instant = .zero) {
        self.now = now
        replicas = (previous?.replicas ?? [:]).compactMapValues { all in
            let recent = all.filter { now.since($0.value.seen) < Limits.formerReplica }
            return recent.isEmpty ? nil : recent
        }
    }

    package mutating func add(host: String, path: String, of namespace: String, hasInstances: Bool)
    {
        var entry = hosts[host] ?? Host(namespace: namespace, owners: .init(namespace: namespace))
        let place = entry.domains.firstIndex { $0.path.utf8.count < path.utf8.count }
        entry.domains.insert(
            Domain(name: host + path, path: path, hasInstances: hasInstances),
            at: place ?? entry.domains.count)
        hosts[host] = entry
    }

    /// The replica of "shop:web@2.service" is "web@2".
    package mutating func add(unit: String, of namespace: String, address: String, port: UInt16) {
        let name = unit.dropFirst(namespace.isEmpty ? 0 : namespace.count + 1)
        let replica = String(name.dropLast(name.hasSuffix(".service") ? 8 : 0))
        replicas[namespace, default: [:]]["\(address):\(port)"] = Replica(
            name: TerminalText.escape(replica), seen: now)
    }

    /// A request that was refused before it was routed has only the name that the client gave.
    func host(of line: ProxyLine) -> Host? {
        if let route = line.text(.route) { return hosts[route] }
        let name = line.hostName
        return hosts[name] ?? ServiceDomain.wildcard(of: name).flatMap { hosts[$0] }
    }

    func replica(of line: ProxyLine, in namespace: String) -> String? {
        line.text(.server).flatMap { replicas[namespace]?[$0]?.name }
    }
}

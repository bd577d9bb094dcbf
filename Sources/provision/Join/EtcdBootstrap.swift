internal import Base

/// Decides how a machine enters the cluster that etcd's settings describe. Such a cluster has no TLS.
///
/// As with a token, the first member founds it and all others join, so the members need not agree on
/// their names beforehand.
package struct EtcdBootstrap: Equatable, Sendable {
    /// What the store's port of another member did.
    package enum Probe: Equatable, Sendable { case answered, refused, silent }

    package enum Decision: Equatable, Sendable {
        case found
        case join(String)
        /// It runs no store.
        case work
        case wait(String)
    }

    package var members: [String]
    /// This machine, as the others reach it.
    package var address: String
    package var isProxy: Bool
    /// The order of the members is that of their registration, so the first is known to be running.
    package var isFromDiscovery = false

    package init(members: [String], address: String, isProxy: Bool) {
        (self.members, self.address, self.isProxy) = (members, address, isProxy)
    }

    package var others: [String] { members.filter { $0 != address } }

    package func decide(_ probes: [String: Probe]) -> Decision {
        let running = others.first { probes[$0] == .answered }
        if let running { return isProxy ? .work : .join(running) }
        let waiting = Decision.wait(
            "waiting for the store of a member: \(others.joined(separator: ", "))")
        guard !isProxy, members.first ?? address == address else { return waiting }
        let present = 1 + others.count { probes[$0] == .refused }
        guard isFromDiscovery || 2 * present > members.count else {
            return .wait("waiting for a majority of the listed members, to bootstrap the cluster")
        }
        return .found
    }

    /// From the listing of a discovery token: the first `size` registrations are the members, and
    /// later ones are proxies.
    package init?(listing: [UInt8], size: Int, id: String, address: String, isProxy: Bool) {
        guard let directory = (try? JSON(parsing: listing))?["node"] else { return nil }
        let nodes = (directory["nodes"]?.items ?? []).filter { $0["value"] != nil }
            .sorted { $0["createdIndex"]?.integer ?? 0 < $1["createdIndex"]?.integer ?? 0 }.prefix(
                max(1, size))
        let hosts = nodes.compactMap { node in
            node["value"]?.text?.split(separator: "://").last.flatMap { Join.host(of: String($0)) }
        }
        let isListed = nodes.contains { $0["key"]?.text?.hasSuffix("/" + id) == true }
        self.init(members: hosts.withoutRepeats, address: address, isProxy: isProxy || !isListed)
        isFromDiscovery = true
    }
}

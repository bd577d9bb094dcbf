package import Base

/// Takes several machines into a cluster at once. They wait for each other before they leave their old
/// systems, and again before any disk is written.
package struct Installation: Equatable, Sendable {
    package enum Event: Equatable, Sendable {
        case observed(HostReport)
        case silent(String)
        /// `error` is nil after success.
        case performed(HostProgress.Action, error: String?, isLost: Bool)
    }

    package struct Order: Equatable, Sendable {
        package let host: Int
        package let action: HostProgress.Action
    }

    package private(set) var hosts: [HostProgress]
    /// The fingerprints of the cluster's CAs. A new cluster gets its own just before the first disk is written.
    package var authorities: [String]
    private var busy: [Bool]

    package init(_ hosts: [HostProgress], authorities: [String]) {
        (self.hosts, self.authorities) = (hosts, authorities)
        busy = hosts.map { _ in true }
    }

    /// Nothing is under way. Either all have joined, or one has failed.
    package var isOver: Bool { !busy.contains(true) }

    package var hasFailed: Bool { hosts.contains { $0.failure != nil } }

    /// The first event of each host is the report that it was checked by.
    package mutating func step(_ event: Event, of host: Int, at now: Instant) -> [Order] {
        var action: HostProgress.Action? =
            switch event {
            case .observed(let report): hosts[host].observed(report, authorities, at: now)
            case .silent(let reason): hosts[host].silent(reason, at: now)
            case .performed(let action, let error, let isLost):
                hosts[host].performed(action, error: error, isLost: isLost)
            }
        // The cluster may not form without the machine that has failed.
        if hasFailed, hosts[host].stage == .joining { action = nil }
        busy[host] = action != nil
        return (action.map { [Order(host: host, action: $0)] } ?? []) + release(at: now)
    }

    private mutating func release(at now: Instant) -> [Order] {
        var orders: [Order] = []
        for stage in [HostProgress.Stage.uploaded, .ready]
        where hosts.allSatisfy({ $0.stage >= stage }) {
            for index in hosts.indices
            where hosts[index].stage == stage && !busy[index] && !hasFailed {
                guard let action = hosts[index].proceed(at: now) else { continue }
                busy[index] = true
                orders.append(Order(host: index, action: action))
            }
        }
        return orders
    }
}

package import Base

/// Tracks which upstream servers respond, so that clients do not wait for one that is down.
package struct UpstreamServers<Server: Hashable & Sendable>: Sendable {
    private struct State {
        var lastResponse = Instant.zero
        /// When to test the server again; nil while it responds.
        var nextProbe: Instant?
    }

    private var servers: [Server] = []
    private var states: [Server: State] = [:]

    package init() {}

    /// Sets the servers in order of preference.
    package mutating func configure(_ servers: [Server]) {
        guard servers != self.servers else { return }
        self.servers = servers
        states = Dictionary(servers.map { ($0, states[$0] ?? State()) }) { first, _ in first }
    }

    /// The servers that respond, then the others, with the one that responded last in front.
    package var order: [Server] {
        let silent = servers.filter { states[$0]!.nextProbe != nil }
        return servers.filter { !silent.contains($0) }
            + silent.sorted { states[$0]!.lastResponse > states[$1]!.lastResponse }
    }

    /// The silent servers that should now get a copy of a query, for which nobody waits.
    package mutating func takeProbes(at now: Instant) -> [Server] {
        let due = order.dropFirst().filter { states[$0]!.nextProbe.map { $0 <= now } ?? false }
        for server in due { states[server]!.nextProbe = now + Limits.upstreamProbe }
        return due
    }

    /// Returns whether the server had been silent.
    package mutating func responded(_ server: Server, at now: Instant) -> Bool {
        guard let old = states[server] else { return false }
        states[server] = State(lastResponse: now)
        return old.nextProbe != nil
    }

    /// Records that a query sent at `start` got no response, and returns whether that makes the
    /// server silent. It does not if the server has answered another query since.
    package mutating func failed(_ server: Server, since start: Instant, at now: Instant) -> Bool {
        guard let state = states[server], state.nextProbe == nil, state.lastResponse <= start else {
            return false
        }
        states[server]!.nextProbe = now + Limits.upstreamProbe
        return true
    }
}

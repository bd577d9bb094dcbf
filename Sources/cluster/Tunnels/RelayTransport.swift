package import Base
package import EventLoop
package import RPC
package import TLS

/// A user's transport: it falls back to a tunnel through one of the configured members.
package final class RelayTransport: Transport {
    private let endpoints: [Address]
    private let keyring: Keyring
    private let settings: Settings
    /// The one that worked last comes first.
    private var relays: [Address] = []
    /// The last connection needed a relay, so the next does not wait before it tries one.
    private var expectsRelay = false

    /// It is nil without a user's certificate. `endpoints` are the store's configured addresses.
    package init?(endpoints: [Address], keyring: Keyring?, software: String) {
        guard let keyring, keyring.context.certifiedKey?.certificate.mayUseRelay == true else {
            return nil
        }
        self.endpoints = endpoints
        self.keyring = keyring
        settings = Settings(software: software)
        for host in endpoints.compactMap(\.hostName) {
            let relay = Address.host(host, port: Limits.schedulerPort)
            if !relays.contains(relay) { relays.append(relay) }
        }
    }

    package func expectedPeer(at host: String) -> ExpectedPeer {
        endpoints.contains { $0.hostName == host } ? .hostOrMember(host) : .host(host)
    }

    package func connect(
        on loop: Loop, to address: Address, limit: Instant.Span,
        then: @escaping (Result<EventLoop.Stream, TransportFailure>) -> Void
    ) -> () -> Void {
        let race = RouteRace(to: address, relays: relays, isEndpoint: endpoints.contains(address))
        guard race.hasRelays, !address.isLoopback else {
            return DirectTransport().connect(on: loop, to: address, limit: limit, then: then)
        }
        let attempt = RouteAttempt(race, to: address, self, on: loop, then: then)
        attempt.start(limit: limit, relaysAtOnce: expectsRelay)
        return attempt.cancel
    }

    func channel(to relay: Address, on loop: Loop) -> Channel {
        Channel(
            on: loop, to: relay, settings,
            generator: SeededGenerator(seed: Loop.seed(), name: "relay"), keyring: keyring,
            transport: MemberTransport())
    }

    /// `relay` is nil for a direct connection.
    func connected(through relay: Address?) {
        expectsRelay = relay != nil
        if let relay { relays = [relay] + relays.filter { $0 != relay } }
    }
}

/// Connects directly to a configured member.
package struct MemberTransport: Transport {
    package init() {}

    package func connect(
        on loop: Loop, to address: Address, limit: Instant.Span,
        then: @escaping (Result<EventLoop.Stream, TransportFailure>) -> Void
    ) -> () -> Void {
        DirectTransport().connect(on: loop, to: address, limit: limit, then: then)
    }

    package func expectedPeer(at host: String) -> ExpectedPeer { .hostOrMember(host) }
}

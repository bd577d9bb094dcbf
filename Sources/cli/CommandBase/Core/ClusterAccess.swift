package import Base
package import Client
package import EventLoop
package import RPC
package import TLS
internal import Tunnels
package import Wire

/// How the CLI reaches the machines of one cluster: directly, or through a member.
package struct ClusterAccess {
    package let transport: any Transport
    let hosts: [Address]
    let keyring: Keyring?

    private static let software = "martlet/\(Program.version)"

    /// `isDirect` leaves the relay out.
    package init(_ hosts: [Address], _ keyring: Keyring?, isDirect: Bool = false) {
        let relayed: (any Transport)? = RelayTransport(
            endpoints: hosts, keyring: keyring, software: Self.software)
        transport = isDirect ? MemberTransport() : relayed ?? DirectTransport()
        (self.hosts, self.keyring) = (hosts, keyring)
    }

    /// The handshakes of the hosts that name a cluster. Once one has, the others get `othersWithin`.
    package func greet(on loop: Loop, within limit: Instant.Span, othersWithin: Instant.Span)
        -> [(host: Address, hello: Hello)]
    {
        var answers = [Hello?](repeating: nil, count: hosts.count)
        let channels = hosts.enumerated().map { index, host in
            let channel = channel(to: host, on: loop)
            channel.onUp = { answers[index] = $0 }
            channel.onDown = { _ in answers[index] = answers[index] ?? Hello() }
            channel.start()
            return channel
        }
        _ = loop.run(for: limit) {
            !answers.contains(nil) || answers.contains { ($0?.clusterID ?? 0) != 0 }
        }
        _ = loop.run(for: othersWithin) { !answers.contains(nil) }
        for channel in channels { channel.close() }
        return zip(hosts, answers).map { (host: $0, hello: $1 ?? Hello()) }.filter {
            $0.hello.clusterID != 0
        }
    }

    private func channel(to host: Address, on loop: Loop) -> Channel {
        Channel(
            on: loop, to: host, Settings(software: Self.software),
            generator: SeededGenerator(seed: Loop.seed(), name: "check"), keyring: keyring,
            transport: transport)
    }

    package func client(on loop: Loop, as credentials: Client::Credentials?) -> Client {
        Client(
            on: loop, hosts, software: Self.software, keyring: keyring, credentials: credentials,
            transport: transport)
    }
}

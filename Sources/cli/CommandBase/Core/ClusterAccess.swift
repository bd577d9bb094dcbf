internal import Base
package import Client
package import EventLoop
package import RPC
package import TLS
internal import Tunnels

/// How the CLI reaches the machines of one cluster: directly, or through a member.
package struct ClusterAccess {
    package let transport: any Transport
    let hosts: [Address]
    let keyring: Keyring?

    private static let software = "martlet/\(Program.version)"

    package init(_ hosts: [Address], _ keyring: Keyring?) {
        let relayed: (any Transport)? = RelayTransport(
            endpoints: hosts, keyring: keyring, software: Self.software)
        transport = relayed ?? DirectTransport()
        (self.hosts, self.keyring) = (hosts, keyring)
    }

    func channel(to host: Address, on loop: Loop) -> Channel {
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

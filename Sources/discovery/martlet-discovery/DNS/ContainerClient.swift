import Base
import DNS
import DiscoveryConfig
import EventLoop
import NetworkModel
import UnitFiles

/// A container that has sent a query, as the image's OCI hook has described it.
struct ContainerClient {
    let host: String
    let namespace: String
    let networks: UnitNetworks
    /// aardvark-dns on each of its networks that has it, which knows the containers of that network.
    let nameServers: [SocketAddress]

    private static let podmanDomain = DomainName(["dns", "podman"])

    /// Nil for any other client.
    init?(at address: Address?) {
        guard case .host(let host, _)? = address, IPv4Address(host)?.isLoopback == false else {
            return nil
        }
        let lines = NetworkFiles.lines(at: "\(ContainerNetwork.containersFolder)/\(host)")
        guard let container = LocalContainer(lines: lines) else { return nil }
        (self.host, namespace) = (host, ServiceID.namespace(of: container.unit))
        networks = container.networks
        nameServers = container.nameServers.compactMap {
            SocketAddress(literal: $0, port: DNSOptions.port)
        }
    }

    /// Looks the name up among the containers of its networks. `then` gets nil if none has it.
    func findNeighbour(_ question: Question, on loop: Loop, then: @escaping (Answer?) -> Void) {
        // aardvark-dns knows every name and alias in this domain too, and forwards nothing from it.
        let domain = ContainerClient.podmanDomain
        let name =
            question.name.labels(below: domain) == nil
            ? question.name.labels + domain : question.name
        let lookup = Question(name, question.type == .aaaa ? .aaaa : .a, id: 0)
        ask(lookup, name.isSound ? nameServers[...] : [], on: loop) { records in
            let wanted = records?.filter { question.wants($0.content.type) }
            then(wanted.map { Answer($0.map { Record(question.name, 0, $0.content) }) })
        }
    }

    private func ask(
        _ question: Question, _ servers: ArraySlice<SocketAddress>, on loop: Loop,
        then: @escaping ([Record]?) -> Void
    ) {
        guard let server = servers.first else { return then(nil) }
        let query = UpstreamQuery(on: loop, question, [server], byStream: false) { _, _ in }
        query.start { relayed in
            query.close()
            let message = relayed?.encoded(to: question, limit: DNS.Limits.message) ?? []
            guard let response = Response(reading: message.span), response.code == 0 else {
                return ask(question, servers.dropFirst(), on: loop, then: then)
            }
            then(response.records)
        }
    }
}

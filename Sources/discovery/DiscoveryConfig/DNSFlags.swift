internal import ArgumentParser
package import DNS
internal import DaemonMain
package import EventLoop

struct DNSFlags: ParsableArguments {
    @Option(
        name: .customLong("dns-listen"),
        help: ArgumentHelp(
            "Address to serve DNS on, over UDP and TCP, or 'none'. May be repeated. "
                + "Default: port 53 on 127.0.0.1 and ::1.", valueName: "host:port"))
    var listen: [String] = []

    @Option(
        name: .customLong("dns-domain"),
        help: ArgumentHelp(
            "The DNS domain of services and machines. Default: martlet.",
            valueName: "name"))
    var domain: String?

    @Option(
        name: .customLong("dns-upstream"),
        help: ArgumentHelp(
            "Upstream DNS server for all other names. May be repeated. Default: the name "
                + "servers in /etc/resolv.conf.", valueName: "host:port"))
    var upstreams: [String] = []

    @Option(
        name: .customLong("skydns-domain"),
        help: ArgumentHelp(
            "The DNS domain of the SkyDNS records under '/skydns'. Default: skydns.local.",
            valueName: "name"))
    var skyDomain: String?
}

package struct DNSOptions {
    /// The DNS port (RFC 1035); resolv.conf cannot specify another.
    package static let port: UInt16 = 53

    package var listen: [Address]
    package var usesDefaultAddresses: Bool
    package var domain: DomainName
    package var skyDomain: DomainName
    /// If empty, the servers in /etc/resolv.conf are used.
    package var upstreams: [SocketAddress]

    /// The maximum length of a domain in bytes, which leaves room for the names under it.
    private static let longestDomain = 100
    private static let defaultAddresses = ["127.0.0.1:53", "[::1]:53"]

    init(_ flags: DNSFlags) throws {
        usesDefaultAddresses = flags.listen.isEmpty
        let given = usesDefaultAddresses ? DNSOptions.defaultAddresses : flags.listen
        let places = given == ["none"] ? [] : given
        listen = try places.map { try Address(flag: $0, defaultPort: DNSOptions.port) }
        if let all = listen.first(where: \.isWildcard) {
            throw ValidationError(
                "invalid --dns-listen '\(all)': responses must come from the queried "
                    + "address, so list each address instead of a wildcard"
            )
        }
        domain = try DNSOptions.name(flags.domain ?? "martlet", "--dns-domain")
        skyDomain = try DNSOptions.name(flags.skyDomain ?? "skydns.local", "--skydns-domain")
        upstreams = try flags.upstreams.map { text in
            let place = try Address(flag: text, defaultPort: DNSOptions.port)
            guard case .host(let host, let port) = place,
                let address = SocketAddress(literal: host, port: port)
            else { throw ValidationError("invalid --dns-upstream '\(text)': use an IP address") }
            return address
        }
        if let own = upstreams.first(where: { listen.contains($0.address) }) {
            throw ValidationError(
                "invalid --dns-upstream '\(own.address)': this daemon listens on that address")
        }
    }

    private static func name(_ text: String, _ flag: String) throws -> DomainName {
        guard let name = DomainName(text), !name.labels.isEmpty, text.utf8.count <= longestDomain
        else {
            throw ValidationError(
                "invalid \(flag) '\(text)': use a domain name of at most \(longestDomain) "
                    + "characters")
        }
        return name
    }
}

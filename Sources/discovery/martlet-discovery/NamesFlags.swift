import ArgumentParser
import DNS
import DaemonMain
import EventLoop

struct NamesFlags: ParsableArguments {
    @Option(
        name: .customLong("dns-listen"),
        help: ArgumentHelp(
            "Where names are served, by UDP and TCP; 'none' for nowhere. May be repeated. Default: "
                + "port 53 of 127.0.0.1 and ::1.", valueName: "host:port"))
    var listen: [String] = []

    @Option(
        name: .customLong("dns-domain"),
        help: ArgumentHelp(
            "Below which domain services and machines have their names. Default: martlet.",
            valueName: "name"))
    var domain: String?

    @Option(
        name: .customLong("dns-upstream"),
        help: ArgumentHelp(
            "Who is asked for other names. May be repeated. Default: the name servers of "
                + "/etc/resolv.conf.", valueName: "host:port"))
    var upstreams: [String] = []

    @Option(
        name: .customLong("skydns-domain"),
        help: ArgumentHelp(
            "The domain of names that clients of SkyDNS write to '/skydns'. Default: skydns.local.",
            valueName: "name"))
    var skyDomain: String?
}

struct NamesOptions {
    /// Where names are asked for (RFC 1035): resolv.conf can say no other port.
    static let port: UInt16 = 53

    var listen: [Address]
    var isUsual: Bool
    var domain: DomainName
    var skyDomain: DomainName
    /// Empty for those of /etc/resolv.conf.
    var upstreams: [SocketAddress]

    /// Bytes of a domain, so that every name below it can be written.
    private static let longestDomain = 100
    private static let usual = ["127.0.0.1:53", "[::1]:53"]

    init(_ flags: NamesFlags) throws {
        isUsual = flags.listen.isEmpty
        let given = isUsual ? NamesOptions.usual : flags.listen
        let places = given == ["none"] ? [] : given
        listen = try places.map { try Address(flag: $0, defaultPort: NamesOptions.port) }
        if let all = listen.first(where: \.isWildcard) {
            throw ValidationError(
                "--dns-listen '\(all)': name the addresses one by one; answers must leave from them"
            )
        }
        domain = try NamesOptions.name(flags.domain ?? "martlet", "--dns-domain")
        skyDomain = try NamesOptions.name(flags.skyDomain ?? "skydns.local", "--skydns-domain")
        upstreams = try flags.upstreams.map { text in
            let place = try Address(flag: text, defaultPort: NamesOptions.port)
            guard case .host(let host, let port) = place,
                let address = SocketAddress(literal: host, port: port)
            else { throw ValidationError("--dns-upstream '\(text)': write an IP address") }
            return address
        }
        if let own = upstreams.first(where: { listen.contains($0.address) }) {
            throw ValidationError("--dns-upstream '\(own.address)' is where we listen ourselves")
        }
    }

    private static func name(_ text: String, _ flag: String) throws -> DomainName {
        guard let name = DomainName(text), !name.labels.isEmpty, text.utf8.count <= longestDomain
        else {
            throw ValidationError(
                "\(flag) '\(text)': write a domain name of at most \(longestDomain) characters")
        }
        return name
    }
}

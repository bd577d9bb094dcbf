internal import Base

/// How connections get from a public port to its frontend, and which of them are refused.
///
/// haproxy either requires the PROXY protocol on a listener or rejects it. So while there are trusted
/// proxies, a frontend "edge-PORT" looks at their first bytes, and passes every connection on through a
/// Unix socket with exactly one such header: the proxy's, or its own.
struct Listeners: Equatable {
    /// Nil if no proxy is trusted.
    let trusted: ProxyFile?
    private let addresses: [String]

    /// It counts the connections of each address. An IPv6 client has a whole /64.
    static let table = section(
        "backend clients", ["stick-table type ipv6 size 64k expire 10s store conn_cur"])

    init(_ sites: Sites) {
        addresses = sites.listeners
        trusted = sites.trustedProxies.isEmpty ? nil : ProxyFile("trusted", sites.trustedProxies)
    }

    /// The lines with which a frontend takes the connections of these ports.
    func lines(_ ports: [(number: UInt16, options: String)]) -> [String] {
        guard let trusted else {
            return ports.flatMap { binds($0.number, $0.options) } + limit("connection", "")
        }
        let inner = ports.map { port in
            "bind \(Listeners.socket(port.number)) user nobody mode 600 accept-proxy "
                + "name from-\(port.number)\(port.options)"
        }
        // A proxy's own health check names no client, and its header may have any port.
        return inner + ["tcp-request session set-src ipv4(0.0.0.0) unless { src -m found }"]
            + ports.map {
                "tcp-request session set-dst-port int(\($0.number)) if { so_name from-\($0.number) }"
            } + limit("session", " unless { src -f \(trusted.path) }")
    }

    /// A client of some protocols waits for the server's first words, so with `mayBeSilent` a proxy
    /// that sends nothing is let in too.
    func edge(of port: UInt16, mayBeSilent: Bool = false) -> [String] {
        guard let trusted else { return [] }
        let (name, isTrusted) = ("edge-\(port)", "{ src -f \(trusted.path) }")
        // "PROXY ", and the start of the second version's signature.
        let hasHeader = "{ req.payload(0,6) -m bin 50524f585920 0d0a0d0a000d }"
        let rules =
            limit("connection", " unless \(isTrusted)", table: name) + [
                "stick-table type ipv6 size 64k expire 10s store conn_cur",
                "tcp-request inspect-delay \(mayBeSilent ? 1 : Limits.handshakeSeconds)s",
                "tcp-request content accept if !\(isTrusted) || { req.len ge 6 }",
            ] + (mayBeSilent ? [] : ["tcp-request content reject"]) + [
                "use_backend \(name).proxied if \(isTrusted) \(hasHeader)",
                "default_backend \(name).direct",
            ]
        // The inner frontend has the time-outs that count.
        let backend = ["mode tcp", "timeout tunnel 25h"]
        let server = "server inner \(Listeners.socket(port))"
        return section("frontend \(name)", ["mode tcp"] + binds(port, "") + rules)
            + section("backend \(name).proxied", backend + [server])
            + section("backend \(name).direct", backend + [server + " send-proxy-v2"])
    }

    private func limit(_ stage: String, _ condition: String, table: String = "clients") -> [String]
    {
        [
            "tcp-request \(stage) track-sc0 src,ipmask(32,64) table \(table)\(condition)",
            "tcp-request \(stage) reject if { sc0_conn_cur gt \(Limits.connectionsOfClient) }",
        ]
    }

    /// `transparent` allows an address that the machine does not have at the moment.
    private func binds(_ port: UInt16, _ options: String) -> [String] {
        addresses.map { address in
            let option = address == "::" ? " v6only" : address == "0.0.0.0" ? "" : " transparent"
            let host = address.contains(":") ? "[\(address)]" : address
            return "bind \(host):\(port)\(option)\(options)"
        }
    }

    private static func socket(_ port: UInt16) -> String {
        "unix@\(ProxyConfig.socketFolder)/\(port).sock"
    }
}

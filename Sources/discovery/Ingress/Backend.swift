internal import Base
internal import ServiceRegistration

/// The sections that send a route's requests, or a port's connections, to its instances.
///
/// A route has two. The first shares its connections among requests, and drops one whose data gets no
/// acknowledgement, as after a crash. It repeats only GET and HEAD. That time-out would also end an
/// upload that the service reads slowly, so large bodies and WebSockets go to the second, NAME.write,
/// where each has a connection of its own.
///
/// When a shared connection breaks, haproxy tells a client of HTTP/2 that its request was not processed
/// (REFUSED_STREAM), and the client sends it again. So their other methods go to the second as well.
struct Backend: Equatable {
    let name: String
    let policy: Sites.Policy
    var slots: ServerSlots
    private let allowed: ProxyFile?
    private let logins: ProxyFile?

    private static let checks =
        "default-server check inter 2s fastinter 250ms downinter 500ms fall 2 rise 1 "
        + "observe layer4 error-limit 1 on-error fail-check"
    /// Streams of events are left out, because compression would hold them back.
    private static let compressible =
        "text/html text/plain text/css text/javascript text/xml text/csv application/javascript "
        + "application/json application/xml application/wasm image/svg+xml"

    init(_ name: String, _ policy: Sites.Policy, _ slots: ServerSlots) {
        (self.name, self.policy, self.slots) = (name, policy, slots)
        allowed =
            policy.options.allowed.isEmpty ? nil : ProxyFile("allowed", policy.options.allowed)
        logins = policy.logins.map { ProxyFile("logins", $0) }
    }

    private var options: DomainOptions { policy.options }
    var files: [ProxyFile] { [allowed, logins].compactMap { $0 } }
    /// The names of its sections.
    var names: [String] { policy.isPort ? [name] : [name, name + ".write"] }

    /// What only a reload can change. Its name stands for its options.
    var identity: String {
        let cookies = options.isOn(.sticky) ? slots.servers.map { $0?.cookie ?? "" } : []
        return
            ([name, "\(slots.servers.count)", "\(policy.isClosed)"] + files.map(\.name) + cookies)
            .joined(separator: " ")
    }

    var sections: [String] {
        guard !policy.isPort else { return section("backend \(name)", forwarding + servers) }
        if let target = options.redirect {
            let redirect = "http-request redirect prefix %[var(txn.scheme)]://\(target) code 308"
            return names.flatMap {
                section("backend \($0)", ($0 == name ? table : []) + access + handling + [redirect])
            }
        }
        // A service closes a connection that has been idle for a second or more. A POST that met that
        // moment would fail, so haproxy closes it first.
        let shared = [
            "http-reuse always", "retry-on conn-failure empty-response",
            "http-request disable-l7-retry unless { method GET HEAD }",
            Backend.checks + " tcp-ut 2s pool-purge-delay 100ms" + transport(alpn: "h2,http/1.1"),
        ]
        let own = [
            "http-reuse never", "option http-server-close",
            Backend.checks + " max-reuse 0" + transport(alpn: "h2,http/1.1 ws h1"),
        ]
        let rules = access + handling
        return section("backend \(name)", table + rules + shared + servers)
            + section("backend \(name).write", rules + own + servers)
    }

    /// It has no checks, because OpenSSH and others shut out an address that keeps connecting without
    /// logging in. A connection that fails is made to another instance.
    private var forwarding: [String] {
        let timeout = options.timeoutSeconds.map { ["timeout tunnel \($0)s"] } ?? []
        let refusal =
            policy.isClosed
            ? ["tcp-request content reject"]
            : allowed.map { ["tcp-request content reject unless { src -f \($0.path) }"] } ?? []
        return ["mode tcp"] + timeout + refusal
            + (options.isOn(.proxyProtocol) ? ["default-server send-proxy-v2"] : [])
    }

    /// A service's own certificate has no name that could be checked. The tunnel protects the way.
    private func transport(alpn: String) -> String {
        switch options.serviceProtocol {
        case .http: ""
        case .h2c: " proto h2"
        case .https: " ssl verify none sni req.fhdr(host),field(1,:) no-check-ssl alpn \(alpn)"
        }
    }

    private var servers: [String] {
        slots.servers.enumerated().map { index, server in
            guard let server else { return "server s\(index) 127.0.0.1:1 disabled" }
            let host = server.address.contains(":") ? "[\(server.address)]" : server.address
            return "server s\(index) \(host):\(server.port) weight \(server.weight)"
                + (options.isOn(.sticky) ? " cookie \(server.cookie)" : "")
        }
    }

    private var table: [String] {
        options.rateLimit.map {
            [
                "stick-table type ipv6 size 32k expire \(2 * $0.seconds)s store gpc0_rate(\($0.seconds)s) peers reload"
            ]
        } ?? []
    }

    /// The limit comes before the password, so that it also slows down guessing.
    private var access: [String] {
        let answer = { (status: Int, text: String) in
            "http-request return status \(status) content-type text/plain string \"\(text)\\n\""
        }
        guard !policy.isClosed else { return [answer(503, "this domain is unavailable")] }
        var rules: [String] = []
        if let allowed {
            rules.append(
                answer(403, "your address is not allowed")
                    + " unless { var(txn.client) -m ip -f \(allowed.path) }")
        }
        if let (requests, seconds) = options.rateLimit {
            // Refused requests do not count, so a client that keeps asking still gets its share.
            rules += [
                "http-request track-sc1 var(txn.client),ipmask(32,64) table \(name)",
                answer(429, "too many requests")
                    + " hdr retry-after \(seconds) if { sc1_gpc0_rate ge \(requests) }",
                "http-request sc-inc-gpc0(1)",
            ]
        }
        if let logins {
            rules.append(
                "http-request auth realm restricted unless "
                    + "{ req.fhdr(authorization),field(-1,' ') -m str -f \(logins.path) }")
        }
        return rules
    }

    private var handling: [String] {
        var rules = prefixRemoval
        if options.isOn(.sticky) {
            let stem = Hex.id(Hash64.of(Array(policy.path.utf8))).prefix(6)
            rules.append(
                "cookie martlet_\(stem) insert indirect nocache httponly attr SameSite=Lax")
        }
        if options.isOn(.compress) {
            rules += ["compression algo gzip", "compression type \(Backend.compressible)"]
        }
        if let seconds = options.hstsSeconds {
            rules.append(
                "http-after-response set-header Strict-Transport-Security max-age=\(seconds) "
                    + "if { var(txn.scheme) -m str https }")
        }
        return rules
            + (options.timeoutSeconds.map { ["timeout server \($0)s", "timeout tunnel \($0)s"] }
                ?? [])
    }

    /// A redirect's target stands in for the whole domain, with its path.
    private var prefixRemoval: [String] {
        guard !policy.path.isEmpty, options.isOn(.stripPrefix) || options.redirect != nil else {
            return []
        }
        return [
            "http-request set-path /%[path,bytes(\(policy.path.utf8.count + 1))]",
            "http-request add-header X-Forwarded-Prefix \(policy.path)",
        ]
    }
}

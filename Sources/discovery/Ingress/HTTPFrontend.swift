internal import AccessLog
internal import Base
internal import ServiceRegistration

/// The rules that take a request from ports 80 and 443 to its backend.
///
/// They set `txn.client`, `txn.scheme`, `txn.host` and `txn.backend`, which the backends' rules use.
struct HTTPFrontend: Equatable {
    private let listeners: Listeners
    private let thumbprint: String
    private let hostMap: ProxyFile
    private let routeMap: ProxyFile
    private let certificateList: ProxyFile
    /// The hosts on which a restricted path has a neighbour, and their routes in lower case.
    private var guarded: [ProxyFile] = []
    /// Whether each route is local. Nil if none is.
    private var localMap: ProxyFile?

    private static let successor = "unix@\(ProxyConfig.socketFolder)/successor.sock"

    init(_ sites: Sites, _ listeners: Listeners) {
        (self.listeners, thumbprint) = (listeners, sites.thumbprint)
        hostMap = ProxyFile(
            "hosts", sites.hosts.map { "\($0.name) \($0.redirects ? "https" : "both")" })
        // The longest path comes first.
        routeMap = ProxyFile(
            "routes", sites.routes.map { "\($0.domain)/ \($0.backend)" }.sorted(by: >))
        // Without a filter, haproxy would also offer a certificate for hosts that have a better one.
        let folder = ProxyConfig.filesFolder
        certificateList = ProxyFile(
            "certificates",
            ["\(folder)/\(ProxyConfig.selfSignedFile) ingress.invalid"]
                + sites.hosts.compactMap { host in
                    host.certificate.map { "\(folder)/\($0).pem \(host.name)" }
                })
        if sites.routes.contains(where: \.isLocal) {
            localMap = ProxyFile(
                "local", sites.routes.map { "\($0.domain)/ \($0.isLocal)" }.sorted(by: >))
        }
        let isRestricted = { (route: Sites.Route) in
            sites.policies[route.backend]?.isRestricted == true
        }
        let hosts = Dictionary(grouping: sites.routes) { String($0.domain.prefix { $0 != "/" }) }
            .filter { $0.value.count > 1 && $0.value.contains(where: isRestricted) }
        guard !hosts.isEmpty else { return }
        let routes = hosts.values.joined().map {
            "\($0.domain.lowercased())/ \(isRestricted($0) ? $0.backend : "open")"
        }
        guarded = [
            ProxyFile("guarded", hosts.keys.sorted()), ProxyFile("guards", routes.sorted(by: >)),
        ]
    }

    /// A process that stops for a shutdown has none, and serves its last requests itself.
    private static let hasSuccessor = "{ stopping } { nbsrv(\(ReadinessCheck.backend)) gt 0 }"

    var files: [ProxyFile] {
        [hostMap, routeMap, certificateList] + guarded + [localMap].compactMap { $0 }
    }

    /// After a reload the old process passes further requests on its connections to the new one, because
    /// its own instances are no longer kept up to date.
    var sections: [String] {
        let tls = " ssl crt-list \(certificateList.path) alpn h2,http/1.1"
        let entrances =
            listeners.lines([(80, ""), (443, tls)]) + [
                "bind \(HTTPFrontend.successor) user nobody mode 600 accept-proxy",
                ".if version_atleast(2.9)", "timeout client-hs \(Limits.handshakeSeconds)s",
                ".endif",
            ]
        let early =
            "http-request allow if \(HTTPFrontend.hasSuccessor) || { path \(ReadinessCheck.path) }"
        let rules =
            [early] + client + challenge + routing + locality + guards + forwardedHeaders + choice
        return listeners.edge(of: 80) + listeners.edge(of: 443)
            + section("frontend ingress", ProxyLine.directives + entrances + rules)
            + section(
                "backend successor",
                [
                    "http-request set-log-level silent", "timeout server 25h", "timeout tunnel 25h",
                    "http-reuse never", "option http-server-close",
                    "server next \(HTTPFrontend.successor) send-proxy-v2",
                ])
    }

    /// Each proxy appends its client's address, so the last one that is no trusted proxy is the client.
    private var client: [String] {
        let own = [
            "http-request set-var(txn.client) src",
            "http-request set-var(txn.scheme) dst_port,sub(80),iif(https,http)",
        ]
        guard let trusted = listeners.trusted?.path else { return own }
        return own
            + ["http", "https"].map {
                "http-request set-var(txn.scheme) str(\($0)) if { src -f \(trusted) } "
                    + "{ req.hdr(x-forwarded-proto,-1) -i \($0) }"
            }
            + (1...Limits.proxiesInFront).map {
                "http-request set-var(txn.client) req.hdr_ip(x-forwarded-for,-\($0)) "
                    + "if { var(txn.client) -m ip -f \(trusted) }"
            }
    }

    /// The answer needs only the token and the account's thumbprint (RFC 8555, 8.3). The CA follows a
    /// redirect to port 443, which a CDN may send.
    private var challenge: [String] {
        guard !thumbprint.isEmpty else { return [] }
        return [
            "http-request return status 200 content-type text/plain lf-string "
                + "\"%[path,field(-1,/)].\(thumbprint)\" "
                + "if { path_beg /.well-known/acme-challenge/ } { path,field(-1,/),ub64dec -m found }"
        ]
    }

    private var routing: [String] {
        let scheme = "var(txn.host),map_str(\(hostMap.path))"
        return [
            "http-request set-var(txn.host) req.fhdr(host),field(1,:),lower,rtrim(.)",
            "http-request set-var-fmt(txn.host) *.%[var(txn.host),field(2,.,0)] "
                + "unless { \(scheme) -m found }",
            "http-request set-var-fmt(txn.route) %[var(txn.host)]%[path]/",
            "http-request set-var(txn.backend) var(txn.route),map_beg(\(routeMap.path)) "
                + "if { \(scheme) -m found }",
            "http-request return status 404 content-type text/plain string "
                + "\"no service has this domain\\n\" unless { var(txn.backend) -m found }",
            "http-request redirect scheme https code 308 if { var(txn.scheme) -m str http } "
                + "{ \(scheme) -m str https }",
        ]
    }

    /// Anybody can send a `Host` header, so a local name does not keep the internet out by itself.
    private var locality: [String] {
        guard let localMap else { return [] }
        let clients = (IPAddress.privateRanges + ["127.0.0.0/8", "::1"]).joined(separator: " ")
        return [
            "http-request return status 403 content-type text/plain string "
                + "\"this name is served only to private addresses\\n\" "
                + "if { var(txn.route),map_beg(\(localMap.path)) -m str true } "
                + "!{ var(txn.client) -m ip \(clients) }"
        ]
    }

    /// A service may read "//admin", "/x/../admin", "/%61dmin" or "/ADMIN" as "/admin". Such a request
    /// must not reach it by a route without that path's password.
    private var guards: [String] {
        guard !guarded.isEmpty else { return [] }
        let isGuarded = "{ var(txn.host) -m str -f \(guarded[0].path) }"
        let refusals = [
            "\(isGuarded) !{ var(txn.plain) -m found }",
            "\(isGuarded) { path,url_dec -m sub // }",
            "{ var(txn.plain) -m sub /./ /../ \\\\ ; }",
            "{ var(txn.meant) -m found } !{ var(txn.meant) -m str open } "
                + "!{ var(txn.meant),strcmp(txn.backend) eq 0 }",
        ]
        return [
            "http-request set-var(txn.plain) var(txn.route),url_dec,lower if \(isGuarded)",
            "http-request set-var(txn.meant) var(txn.plain),map_beg(\(guarded[1].path))",
        ]
            + refusals.map {
                "http-request return status 400 content-type text/plain string "
                    + "\"this path is ambiguous\\n\" if \($0)"
            }
    }

    /// Some servers read '_' in a header's name as '-'.
    private var forwardedHeaders: [String] {
        let removed = [
            "x-forwarded -m beg", "x_forwarded -m beg", "forwarded", "x-real-ip", "x_real_ip",
        ]
        return removed.map { "http-request del-header \($0)" } + [
            "http-request add-header X-Forwarded-For %[var(txn.client)]",
            "http-request add-header X-Forwarded-Proto %[var(txn.scheme)]",
        ]
    }

    /// `Backend` says why there are two for each route.
    private var choice: [String] {
        [
            "use_backend successor if \(HTTPFrontend.hasSuccessor)",
            "use_backend %[var(txn.backend)] if { method GET HEAD } !{ req.hdr(upgrade) -m found } "
                + "{ var(txn.backend) -m found }",
            "use_backend \(ReadinessCheck.backend) unless { var(txn.backend) -m found }",
            "use_backend %[var(txn.backend)] if { req.hdr_val(content-length) le \(Limits.smallBody) } "
                + "{ fc_http_major 1 } !{ req.hdr(upgrade) -m found }",
            "use_backend %[var(txn.backend)].write",
        ]
    }
}

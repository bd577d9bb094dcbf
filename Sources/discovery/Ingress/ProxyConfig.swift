internal import Base
internal import NetworkModel

/// haproxy's files, and the commands that bring a running haproxy from one set of them to the next.
///
/// Each backend has numbered slots for its instances, so that these change without a reload. The
/// files besides `text` have their content's hash in their names, so `text` identifies them all. No rule
/// has a regular expression, because haproxy compiles those to machine code, which its unit forbids.
package struct ProxyConfig: Equatable, Sendable {
    /// haproxy runs while this exists.
    package static let path = IngressHost.stateFolder + "/haproxy.cfg"
    /// It holds `files`, and each certificate as "ID.pem".
    package static let filesFolder = IngressHost.stateFolder + "/files"
    package static let selfSignedFile = "self-signed.pem"
    package static let masterSocket = "/run/martlet-haproxy/master.sock"
    private static let successorSocket = "/run/martlet-haproxy/successor.sock"

    package let sites: Sites
    /// It is the same for two configurations if they differ only in their instances. haproxy reports it
    /// as its description.
    package private(set) var fingerprint = ""
    private var backends: [String: ServerSlots] = [:]
    private let hostMap: File
    private let routeMap: File
    private let certificateList: File

    private struct File: Equatable {
        let name: String
        let text: String
        var path: String { "\(ProxyConfig.filesFolder)/\(name)" }

        init(_ kind: String, _ lines: [String]) {
            text = lines.map { $0 + "\n" }.joined()
            name = "\(kind)-\(Hex.id(Hash64.of(Array(text.utf8))))"
        }
    }

    /// The instances that `previous` has keep their slots.
    package init(_ sites: Sites, after previous: ProxyConfig?) {
        self.sites = sites
        for (name, servers) in sites.backends {
            backends[name] = (previous?.backends[name] ?? ServerSlots()).holding(servers)
        }
        hostMap = File("hosts", sites.hosts.map { "\($0.name) \($0.redirects ? "https" : "both")" })
        // The longest path comes first.
        routeMap = File(
            "routes", sites.routes.map { "\($0.domain)/ \($0.backend)" }.sorted(by: >))
        // Without a filter, haproxy would also offer a certificate for hosts that have a better one.
        let folder = ProxyConfig.filesFolder
        certificateList = File(
            "certificates",
            ["\(folder)/\(ProxyConfig.selfSignedFile) ingress.invalid"]
                + sites.hosts.compactMap { host in
                    host.certificate.map { "\(folder)/\($0).pem \(host.name)" }
                })
        let sizes = backends.map { "\($0.key) \($0.value.servers.count)" }.sorted()
        fingerprint = Hex.id(Hash64.of(Array((frontend + sizes).joined(separator: "\n").utf8)))
    }

    /// As much of `other` as haproxy can take without a reload.
    package func taking(instancesOf other: ProxyConfig) -> ProxyConfig {
        guard other.fingerprint != fingerprint else { return other }
        var result = self
        for (name, slots) in backends {
            let wanted = Array((other.sites.backends[name] ?? []).prefix(slots.servers.count))
            // The old instances go first, so that the new ones find free slots.
            result.backends[name] = slots.holding(wanted.filter { slots.servers.contains($0) })
                .holding(wanted)
        }
        return result
    }

    /// The maps and the list of certificates, by their names in `filesFolder`.
    package var files: [(name: String, text: String)] {
        [hostMap, routeMap, certificateList].map { ($0.name, $0.text) }
    }

    package var text: String {
        let sections = backends.sorted { $0.key < $1.key }.flatMap { section($0.key, $0.value) }
        return (preamble + frontend + sections).map { $0 + "\n" }.joined()
    }

    /// For haproxy's CLI; nil if it takes a reload. New instances come before the old ones go.
    package func commands(after old: ProxyConfig) -> [String]? {
        guard old.fingerprint == fingerprint else { return nil }
        var (additions, removals) = ([String](), [String]())
        for (name, slots) in backends.sorted(by: { $0.key < $1.key }) {
            let before = old.backends[name]?.servers ?? []
            for (index, server) in slots.servers.enumerated() where server != before[index] {
                for slot in [name, name + ".write"].map({ "\($0)/s\(index)" }) {
                    guard let server else {
                        removals.append("disable server \(slot)")
                        continue
                    }
                    additions += [
                        "set server \(slot) addr \(server.address) port \(server.port)",
                        "set weight \(slot) \(server.weight)", "enable server \(slot)",
                    ]
                }
            }
        }
        return additions + removals
    }

    /// With `idle-close-on-response`, a reload does not close a connection that a client is about to use.
    private var preamble: [String] {
        [
            """
            # Written by martlet-discovery@ingress.service.
            global
                description \(fingerprint)
                user nobody
                group nogroup
                hard-stop-after 24h
                ssl-default-bind-options ssl-min-ver TLSv1.2
                ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20

            defaults
                mode http
                balance roundrobin
                option idle-close-on-response
                option redispatch 1
                retries 3
                timeout connect 1s
                timeout queue 10s
                timeout check 2s
                timeout http-request 30s
                timeout http-keep-alive 75s
                timeout client 5m
                timeout client-fin 30s
                timeout server 5m
                timeout tunnel 1h

            """
        ]
    }

    /// After a reload the old process passes further requests on its connections to the new one, because
    /// its own instances are no longer kept up to date.
    private var frontend: [String] {
        let successor = "unix@\(ProxyConfig.successorSocket)"
        let rules =
            ["http-request allow if { stopping }"] + challenge + routing + forwardedHeaders + [
                "use_backend successor if { stopping }",
                "use_backend %[var(txn.backend)] if { method GET HEAD } !{ req.hdr(upgrade) -m found }",
                "use_backend %[var(txn.backend)].write",
            ]
        let lines = binds + ["bind \(successor) user nobody mode 600 accept-proxy"] + rules
        return ["frontend ingress"] + lines.map { "    " + $0 }
            + ["", "backend successor", "    server next \(successor) send-proxy-v2"]
    }

    /// `transparent` allows an address that the machine does not have at the moment.
    private var binds: [String] {
        sites.listeners.flatMap { address in
            let isIPv6 = address.contains(":")
            let option = address == "::" ? " v6only" : address == "0.0.0.0" ? "" : " transparent"
            let host = isIPv6 ? "[\(address)]" : address
            return [
                "bind \(host):80\(option)",
                "bind \(host):443\(option) ssl crt-list \(certificateList.path) alpn h2,http/1.1",
            ]
        }
    }

    /// The answer needs only the token and the account's thumbprint (RFC 8555, 8.3).
    private var challenge: [String] {
        guard !sites.thumbprint.isEmpty else { return [] }
        return [
            "http-request return status 200 content-type text/plain lf-string "
                + "\"%[path,field(-1,/)].\(sites.thumbprint)\" if { dst_port 80 } "
                + "{ path_beg /.well-known/acme-challenge/ } { path,field(-1,/),ub64dec -m found }"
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
            "http-request redirect scheme https code 308 if { dst_port 80 } { \(scheme) -m str https }",
        ]
    }

    /// Some servers read '_' in a header's name as '-'.
    private var forwardedHeaders: [String] {
        let removed = [
            "x-forwarded -m beg", "x_forwarded -m beg", "forwarded", "x-real-ip", "x_real_ip",
        ]
        return removed.map { "http-request del-header \($0)" } + [
            "http-request add-header X-Forwarded-For %[src]",
            "http-request add-header X-Forwarded-Proto https if { dst_port 443 }",
            "http-request add-header X-Forwarded-Proto http if { dst_port 80 }",
        ]
    }

    /// GET and HEAD share connections, and are repeated elsewhere if one breaks or gets no
    /// acknowledgement. Other requests must not be repeated, so each has a new connection, whose failure
    /// shows before anything is sent.
    private func section(_ name: String, _ slots: ServerSlots) -> [String] {
        let checks =
            "default-server check inter 2s fastinter 250ms downinter 500ms fall 2 rise 1 "
            + "observe layer4 error-limit 1 on-error fail-check"
        let servers: [String] = slots.servers.enumerated().map { index, server in
            guard let server else { return "server s\(index) 127.0.0.1:1 disabled" }
            let host = server.address.contains(":") ? "[\(server.address)]" : server.address
            return "server s\(index) \(host):\(server.port) weight \(server.weight)"
        }
        let reads = [
            "http-reuse always", "retry-on conn-failure empty-response", checks + " tcp-ut 2s",
        ]
        let writes = ["http-reuse never", "option http-server-close", checks]
        func backend(_ title: String, _ options: [String]) -> [String] {
            let lines: [String] = (options + servers).map { "    \($0)" }
            return ["", "backend \(title)"] + lines
        }
        return backend(name, reads) + backend(name + ".write", writes)
    }
}

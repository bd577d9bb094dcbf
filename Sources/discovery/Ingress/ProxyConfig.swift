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
    package static let masterSocket = socketFolder + "/master.sock"
    static let socketFolder = "/run/martlet-haproxy"
    private static let portTitle = "frontend port-"

    package let sites: Sites
    /// It is the same for two configurations if they differ only in their instances. haproxy reports it
    /// as its description.
    package private(set) var fingerprint = ""
    private var backends: [String: Backend] = [:]
    private var isReady: Bool
    private let listeners: Listeners
    private let http: HTTPFrontend

    /// The instances that `previous` has keep their slots.
    package init(_ sites: Sites, after previous: ProxyConfig?) {
        (self.sites, isReady, listeners) = (sites, sites.isReady, Listeners(sites))
        http = HTTPFrontend(sites, listeners)
        for (name, servers) in sites.backends {
            let slots = (previous?.backends[name]?.slots ?? ServerSlots()).holding(servers)
            backends[name] = Backend(name, sites.policies[name] ?? Sites.Policy(), slots)
        }
        let identity = frontends + backends.values.map(\.identity).sorted()
        fingerprint = Hex.id(Hash64.of(Array(identity.joined(separator: "\n").utf8)))
    }

    /// As much of `other` as haproxy can take without a reload.
    package func taking(instancesOf other: ProxyConfig) -> ProxyConfig {
        guard other.fingerprint != fingerprint else { return other }
        var result = self
        result.isReady = other.isReady
        for (name, backend) in backends {
            let slots = backend.slots
            let wanted = Array((other.sites.backends[name] ?? []).prefix(slots.servers.count))
            // The old instances go first, so that the new ones find free slots.
            result.backends[name]?.slots = slots.holding(
                wanted.filter { slots.servers.contains($0) }
            )
            .holding(wanted)
        }
        return result
    }

    /// The maps and the lists, by their names in `filesFolder`.
    package var files: [(name: String, text: String)] {
        let all =
            http.files + [listeners.trusted].compactMap { $0 } + sortedBackends.flatMap(\.files)
        return all.map { ($0.name, $0.text) }
    }

    package var text: String {
        let rest = ReadinessCheck.sections(isPassing: isReady) + sortedBackends.flatMap(\.sections)
        return ([preamble] + frontends + rest).map { $0 + "\n" }.joined()
    }

    /// The ports besides 80 and 443 in a `text`.
    package static func ports(in text: String) -> Set<UInt16> {
        let titles = text.split(separator: "\n").filter { $0.hasPrefix(portTitle) }
        return Set(titles.compactMap { UInt16($0.dropFirst(portTitle.count)) })
    }

    /// For haproxy's CLI; nil if it takes a reload. New instances come before the old ones go.
    package func commands(after old: ProxyConfig) -> [String]? {
        guard old.fingerprint == fingerprint else { return nil }
        var (additions, removals) = ([String](), [String]())
        for backend in sortedBackends {
            let before = old.backends[backend.name]?.slots.servers ?? []
            for (index, server) in backend.slots.servers.enumerated() where server != before[index]
            {
                for slot in backend.names.map({ "\($0)/s\(index)" }) {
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
        let readiness = "\(isReady ? "enable" : "disable") server \(ReadinessCheck.backend)/s0"
        return additions + removals + (isReady == old.isReady ? [] : [readiness])
    }

    private var sortedBackends: [Backend] { backends.values.sorted { $0.name < $1.name } }

    private var frontends: [String] {
        let ports = sites.ports.sorted { $0.key < $1.key }.flatMap { port, backend in
            listeners.edge(of: port, mayBeSilent: true)
                + section(
                    "\(ProxyConfig.portTitle)\(port)",
                    ["mode tcp"] + listeners.lines([(port, "")]) + ["default_backend \(backend)"])
        }
        return http.sections + ports + Listeners.table
    }

    /// With `idle-close-on-response`, a reload does not close a connection that a client is about to use.
    /// Through `peers`, the old process hands its tables to the new one.
    private var preamble: String {
        """
        # Written by martlet-discovery@ingress.service.
        global
            description \(fingerprint)
            user nobody
            group nogroup
            hard-stop-after 24h
            localpeer local
            tune.bufsize \(Limits.headers.buffer)
            tune.http.maxhdr \(Limits.headers.count)
            ssl-default-bind-options ssl-min-ver TLSv1.2
            ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20

        peers reload
            bind unix@\(ProxyConfig.socketFolder)/peers.sock user nobody mode 600
            server local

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
    }
}

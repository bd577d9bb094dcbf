internal import Base

/// The `x-martlet` that does what a service's labels ask of Traefik.
struct TraefikLabels {
    /// The first rule of a router, or the first port.
    let origin: Node
    /// The middlewares that have no equivalent, or that the project does not define.
    private(set) var untranslated: [String] = []
    private var domains: [String] = []
    private var ports: [String] = []
    /// The names are in lower case and without "traefik.", since Traefik ignores their case.
    private let own: [(name: String, value: Node)]
    /// Those of all services, because a middleware may be defined at any of them.
    private let all: [(name: String, value: Node)]

    /// Nil if the service has no route.
    init?(_ service: Node, among services: [Node]) {
        own = TraefikLabels.labels(of: service)
        let routes = own.filter { name, _ in
            name.hasPrefix("http.routers.") && name.hasSuffix(".rule")
                || !name.hasPrefix("http.") && name.hasSuffix(".server.port")
        }
        let isOff = own.contains { $0.name == "enable" && $0.value.scalar?.lowercased() == "false" }
        guard let first = routes.first, !isOff else { return nil }
        (origin, all) = (first.value, services.flatMap(TraefikLabels.labels))
        for (name, value) in routes {
            let text = value.scalar ?? ""
            if name.hasPrefix("http.") {
                add(router: String(name.dropLast("rule".count)), rule: text)
            } else {
                // The machines' own SSH server has port 22.
                ports.append(
                    "\"\(text == "22" ? "2222" : text):\(text)\(name.hasPrefix("udp.") ? "/udp" : "")\""
                )
            }
        }
    }

    /// In YAML's flow style.
    var options: String {
        // A second router for port 80 usually has the same host, and only redirects to HTTPS.
        let needed = domains.withoutRepeats.filter { entry in
            !domains.contains { $0.hasPrefix("{domain: \(entry),") }
        }
        let lists = [("domains", needed), ("ports", ports)].filter { !$0.1.isEmpty }
            .map { "\($0): [\($1.joined(separator: ", "))]" }
        let port = balancer("server.port").map { ["port: \($0)"] } ?? []
        return "{\((lists + port).joined(separator: ", "))}"
    }

    private static func labels(of service: Node) -> [(name: String, value: Node)] {
        [service["labels"], service["deploy"]?["labels"]].flatMap { $0?.mapping?.entries ?? [] }
            .filter { $0.key.lowercased().hasPrefix("traefik.") }
            .map { (String($0.key.lowercased().dropFirst("traefik.".count)), $0.value) }
    }

    private func balancer(_ key: String) -> String? {
        own.first {
            $0.name.hasPrefix("http.services.") && $0.name.contains(".loadbalancer.\(key)")
        }?
        .value.scalar
    }

    private mutating func add(router: String, rule: String) {
        let named = own.first { $0.name == router + "middlewares" }?.value.scalar ?? ""
        var keys = named.fields(",").map { $0.trimmed.fields("@")[0] }.filter { !$0.isEmpty }
            .flatMap { translate(middleware: $0) }
        if balancer("sticky").map({ $0 != "false" }) == true { keys.append("sticky: true") }
        if let scheme = balancer("server.scheme"), scheme != "http" {
            keys.append("protocol: \(scheme)")
        }
        let hosts = TraefikLabels.arguments(of: "Host", in: rule)
        let paths = TraefikLabels.arguments(of: "PathPrefix", in: rule)
        for host in hosts.isEmpty ? ["HOST"] : hosts {
            for domain in (paths.isEmpty ? [""] : paths).map({ host + ($0 == "/" ? "" : $0) }) {
                let kept = keys.filter { $0 != "redirect: \(host)" }
                domains.append(
                    kept.isEmpty ? domain : "{domain: \(domain), \(kept.joined(separator: ", "))}")
            }
        }
    }

    /// The words between backquotes in each call of the matcher.
    private static func arguments(of matcher: String, in rule: String) -> [String] {
        rule.split(separator: matcher + "(", omittingEmptySubsequences: false).dropFirst().flatMap {
            call in
            String(call.prefix { $0 != ")" }).fields("`").enumerated()
                .filter { $0.offset % 2 == 1 }.map(\.element)
        }
    }

    private mutating func translate(middleware: String) -> [String] {
        let stem = "http.middlewares.\(middleware.lowercased())."
        let settings = all.filter { $0.name.hasPrefix(stem) }
            .map { (key: String($0.name.dropFirst(stem.count)), text: $0.value.scalar ?? "") }
        let value = { (key: String) in settings.first { $0.key.hasSuffix("." + key) }?.text }
        let keys: [String]? =
            switch settings.first?.key.fields(".")[0] {
            case "redirectscheme": []
            case "basicauth": ["password: SECRET"]
            case "stripprefix": ["strip_prefix: true"]
            case "compress": ["compress: true"]
            case "ipallowlist", "ipwhitelist":
                value("sourcerange").map { ranges in
                    [
                        "allow: [\(ranges.fields(",").map { "\"\($0.trimmed)\"" }.joined(separator: ", "))]"
                    ]
                }
            case "headers": value("stsseconds").map { ["hsts: \($0)s"] }
            case "ratelimit":
                ["1s": "s", "1m": "m", "1h": "h"][value("period") ?? "1s"].flatMap { period in
                    value("average").map { ["rate_limit: \($0)/\(period)"] }
                }
            case "redirectregex":
                value("replacement").flatMap(TraefikLabels.host).map { ["redirect: \($0)"] }
            default: nil
            }
        if keys == nil, !untranslated.contains(middleware) { untranslated.append(middleware) }
        return keys ?? []
    }

    /// Nil if the URL's host comes from the request.
    private static func host(of url: String) -> String? {
        let rest = url.firstRange(of: "://").map { url[$0.upperBound...] } ?? ""
        let host = rest.prefix { $0 != "/" && $0 != "$" }
        return host.contains(".") && !host.hasSuffix(".") ? String(host) : nil
    }
}

internal import Base

/// Warns of what Docker accepts without a word, but what the author will have meant otherwise.
struct LikelyMistakes {
    private let messages: Messages
    /// A service of the project can read the labels of the others.
    private let hasProxy: Bool

    private static let own = "x-martlet"
    private static let proxies = ["traefik", "nginx-proxy", "caddy-docker-proxy"]

    static func report(in services: [Service], _ root: Node, _ messages: Messages) {
        let mistakes = LikelyMistakes(
            messages: messages, hasProxy: services.contains(where: isProxy))
        let nodes = services.map(\.node)
        for service in services {
            mistakes.checkNumbers(service.node)
            mistakes.checkExtensions(of: service.node)
            if !service.options.usesIngress { mistakes.checkRoutes(service.node, among: nodes) }
        }
        for (_, volume) in root["volumes"]?.mapping?.entries ?? [] {
            mistakes.checkExtensions(of: volume)
        }
        if let options = root[own] {
            messages.warn("'\(own)' has an effect only in a service", at: options.place)
        }
    }

    // MARK: Numbers

    private func checkNumbers(_ service: Node) {
        let parents =
            ["command", "entrypoint", "environment", "labels"].map { service[$0] }
            + [service["build"]?["args"]]
        for value in parents.flatMap({ $0?.children ?? [] }) {
            guard let spelling = value.spelling, let text = value.scalar else { continue }
            messages.warn(
                "\(spelling) in '\(value.key)' becomes \(text), as in Docker; write \"\(spelling)\" "
                    + "to keep it", at: value.place)
        }
    }

    // MARK: Extensions

    /// `owner` is a service, or the definition of a volume.
    private func checkExtensions(of owner: Node) {
        let own = LikelyMistakes.own
        for (key, value) in owner.mapping?.entries ?? [] where key != own {
            if !key.hasPrefix("x-") {
                checkNested(value, in: key, of: owner.key)
            } else if Suggestion.distance(key.lowercased(), own) <= 2 {
                messages.warn("'\(key)' has no effect; did you mean '\(own)'?", at: value.place)
            }
        }
    }

    private func checkNested(_ node: Node, in key: String, of owner: String) {
        for child in node.children { checkNested(child, in: key, of: owner) }
        guard let options = node[LikelyMistakes.own] else { return }
        let remedy =
            key == "volumes"
            ? "move it to '\(node["source"]?.scalar ?? "NAME")' in the top-level 'volumes'"
            : "move it directly below '\(owner)'"
        messages.warn(
            "'\(LikelyMistakes.own)' has no effect within '\(key)'; \(remedy)", at: options.place)
    }

    // MARK: Routes of other proxies

    /// A proxy that is built, or has another name, shows by its access to Docker's socket.
    private static func isProxy(_ service: Service) -> Bool {
        let image = service.node["image"]?.scalar ?? ""
        let name = Path.name(image.fields("@")[0]).fields(":")[0]
        return proxies.contains(name)
            || service.node["volumes"]?.children.contains {
                $0["source"]?.scalar?.hasSuffix("/docker.sock") == true
            } == true
    }

    private func checkRoutes(_ service: Node, among services: [Node]) {
        if let entry = service["x-ports"]?.children.first(where: {
            $0.scalar?.contains("/http") == true
        }) {
            let host = entry.scalar?.fields(":").dropLast().first
            advise("'x-ports' has no effect", host: host, entry)
        }
        guard !hasProxy else { return }
        if let labels = TraefikLabels(service, among: services) {
            let rest = labels.untranslated.map { "; the middleware '\($0)' has no equivalent" }
            messages.warn(
                "Traefik's rule has no effect, because the project has no Traefik; write "
                    + "'x-martlet: \(labels.options)' in the service" + rest.joined(),
                at: labels.origin.place)
        }
        let others = [
            ("caddy", service["labels"]?["caddy"]),
            ("VIRTUAL_HOST", service["environment"]?["VIRTUAL_HOST"]),
        ]
        for case (let name, let value?) in others {
            advise("no proxy of the project reads '\(name)'", host: value.scalar, value)
        }
    }

    private func advise(_ fault: String, host: String?, _ origin: Node) {
        messages.warn(
            "\(fault); write 'x-martlet: {domains: [\(host ?? "HOST")]}' in the service",
            at: origin.place)
    }
}

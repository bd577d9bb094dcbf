/// Rewrites the short forms of a document as long ones and makes its paths absolute, so that
/// merging and conversion see one form.
struct LongForm {
    /// What relative paths start from.
    let directory: String
    let home: String?
    let messages: Messages

    func document(_ node: Node) throws -> Node {
        var node = node
        let stray = try node.entries().first { !$0.key.hasPrefix("x-") && $0.value["image"] != nil }
        if let stray, node.mapping?["services"] == nil {
            throw stray.value.error("the service '\(stray.key)' must be under the key 'services'")
        }
        try node.allow(
            [
                "version", "name", "include", "services", "networks", "volumes", "secrets",
                "configs", "models",
            ])
        try node.update("services") { try values($0, service) }
        try node.update("volumes") { try values($0, volumeDefinition) }
        for key in ["secrets", "configs"] {
            try node.update(key) { try values($0) { try updating($0, "file", path) } }
        }
        return node
    }

    private func service(_ node: Node) throws -> Node {
        var node = node
        _ = try node.entries()
        for key in ["environment", "labels", "annotations", "sysctls"] {
            try node.update(key, assignments)
        }
        for key in ["dns", "dns_search", "dns_opt", "tmpfs"] { node.update(key, list) }
        for key in ["command", "entrypoint"] { try node.update(key, command) }
        for key in ["secrets", "configs"] { try node.update(key) { try items($0, reference) } }
        for key in ["post_start", "pre_stop"] { try node.update(key) { try items($0, hook) } }
        try node.update("build", build)
        try node.update("depends_on", dependencies)
        try node.update("networks", names)
        try node.update("extra_hosts", hosts)
        try node.update("env_file") { try items(list($0), environmentFile) }
        try node.update("label_file") { try items(list($0), path) }
        try node.update("ports") { try items($0, port) }
        try node.update("volumes") { try items($0, mount) }
        try node.update("devices") { try items($0, device) }
        node.update("healthcheck") { updating($0, "test", test) }
        try node.update("deploy") { try updating($0, "labels", assignments) }
        return node
    }

    // MARK: Shapes

    private func updating(_ node: Node, _ key: String, _ transform: (Node) throws -> Node) rethrows
        -> Node
    {
        var node = node
        try node.update(key, transform)
        return node
    }

    private func values(_ node: Node, _ transform: (Node) throws -> Node) throws -> Node {
        node.with(
            entries: try node.entries().map { key, value in
                (key, value.tag == .reset ? value : try transform(value))
            })
    }

    private func items(_ node: Node, _ transform: (Node) throws -> Node) throws -> Node {
        node.with(.list(try node.items().map(transform)))
    }

    private func list(_ node: Node) -> Node {
        node.scalar == nil ? node : node.with(.list([node.child(node.key, node.content)]))
    }

    /// A map, from a list of `NAME=VALUE` and `NAME`.
    private func assignments(_ node: Node) throws -> Node {
        guard let items = node.list else { return node.with(entries: try node.entries()) }
        return node.with(
            entries: try items.map { item in
                let halves = try item.text().fields("=", maxSplits: 1)
                return (halves[0], item.with(halves.count == 2 ? .text(halves[1]) : .null))
            })
    }

    /// A map, from a list of its keys.
    private func names(_ node: Node) throws -> Node {
        guard let items = node.list else { return node }
        return node.with(entries: try items.map { (try $0.text(), $0.with(.null)) })
    }

    func path(_ node: Node) throws -> Node {
        var text = try node.text()
        if text.hasPrefix(".\\") || text.hasPrefix("..\\") {
            text = text.replacing("\\", with: "/")
        }
        var origin: Node.PathOrigin? = Path.isAbsolute(text) ? nil : .directory
        if let rest = text == "~" ? "" : text.after("~/") {
            guard let home else { throw node.error("cannot find '\(text)': HOME is not set") }
            (text, origin) = (home + "/" + rest, .home)
        }
        var resolved = node.with(text: Path.resolve(text, in: directory))
        resolved.pathOrigin = origin
        return resolved
    }

    // MARK: Keys

    private func command(_ node: Node) throws -> Node {
        guard let text = node.scalar else { return node }
        guard let split = ShellWords(text) else {
            throw node.error("a quote in '\(node.key)' is not closed; close it, or write a list")
        }
        if let sign = split.cutAt {
            messages.warn(
                "'\(node.key)' ends before its '\(sign)', as in Docker, because no shell runs it; "
                    + "use sh -c \"…\"", at: node.place)
        }
        return node.with(.list(split.words.map { node.child(node.key, .text($0)) }))
    }

    private func hook(_ node: Node) throws -> Node {
        try updating(updating(node, "command", command), "environment", assignments)
    }

    private func test(_ node: Node) -> Node {
        guard let text = node.scalar else { return node }
        return node.with(.list(["CMD-SHELL", text].map { node.child("test", .text($0)) }))
    }

    static func isRemote(context: String) -> Bool {
        context.contains("://") || ["git@", "github.com/"].contains(where: context.hasPrefix)
    }

    private func build(_ node: Node) throws -> Node {
        var node = node.scalar.map { node.with(fields: ["context": $0]) } ?? node
        try node.update("context") { LongForm.isRemote(context: try $0.text()) ? $0 : try path($0) }
        for key in ["args", "labels", "additional_contexts"] { try node.update(key, assignments) }
        try node.update("additional_contexts") {
            try values($0) { try $0.text().contains(":") ? $0 : try path($0) }
        }
        try node.update("extra_hosts", hosts)
        try node.update("secrets") { try items($0, reference) }
        return node
    }

    private func dependencies(_ node: Node) throws -> Node {
        guard node.list != nil else { return node }
        return try values(names(node)) {
            $0.with(fields: ["condition": "service_started", "required": "true"])
        }
    }

    /// A list of `NAME=ADDRESS`.
    private func hosts(_ node: Node) throws -> Node {
        guard let mapping = node.mapping else {
            return try items(node) { item in
                let text = try item.text()
                let halves = text.fields(text.contains("=") ? "=" : ":", maxSplits: 1)
                guard halves.count == 2 else { throw item.invalid(expected: "NAME=ADDRESS") }
                return item.with(text: "\(halves[0])=\(LongForm.unbracketed(halves[1]))")
            }
        }
        let all = try mapping.entries.flatMap { name, value in
            try list(value).items().map {
                $0.with(text: "\(name)=\(LongForm.unbracketed(try $0.text()))")
            }
        }
        return node.with(.list(all))
    }

    private static func unbracketed(_ address: String) -> String {
        address.hasPrefix("[") && address.hasSuffix("]")
            ? String(address.dropFirst().dropLast()) : address
    }

    private func environmentFile(_ node: Node) throws -> Node {
        try updating(node.scalar.map { node.with(fields: ["path": $0]) } ?? node, "path", path)
    }

    private func reference(_ node: Node) -> Node {
        node.scalar.map { node.with(fields: ["source": $0]) } ?? node
    }

    private func device(_ node: Node) throws -> Node {
        guard node.mapping != nil else { return node }
        try node.allow(["source", "target", "permissions"])
        let source = try node.text("source")
        let parts = [source, try node["target"]?.text() ?? source, try node["permissions"]?.text()]
        return node.with(text: parts.compactMap { $0 }.joined(separator: ":"))
    }

    /// `[[ADDRESS:]HOST-PORT:]PORT[/PROTOCOL]`, where a port may be a range.
    private func port(_ node: Node) throws -> Node {
        guard let text = node.scalar else {
            var node = node
            _ = try node.entries()
            if node["protocol"] == nil {
                node.set("protocol", node.child("protocol", .text("tcp")))
            }
            return node
        }
        let halves = text.trimmed.fields("/", maxSplits: 1)
        var parts = halves[0].fields(":")
        let (target, published) = (parts.removeLast(), parts.popLast() ?? "")
        let address = LongForm.unbracketed(parts.joined(separator: ":"))
        return node.with(fields: [
            "target": target, "published": published.isEmpty ? nil : published,
            "host_ip": address.isEmpty ? nil : address,
            "protocol": halves.count == 2 ? halves[1].lowercased() : "tcp",
        ])
    }

    private func mount(_ node: Node) throws -> Node {
        var node = try node.scalar.map { try mount(node, short: $0) } ?? node
        _ = try node.entries()
        if node["type"]?.scalar == "bind" { try node.update("source", path) }
        try node.update("target") { target in
            let text = try target.text()
            return Path.isAbsolute(text) ? target.with(text: Path.resolve(text)) : target
        }
        return node
    }

    /// `[SOURCE:]TARGET[:OPTIONS]`
    private func mount(_ node: Node, short text: String) throws -> Node {
        let parts = text.fields(":")
        if parts.count > 2, parts[0].count == 1, Path.isAbsolute(parts[2]) {
            throw node.error(
                "'\(text)' has a path of Windows; use a relative path or a named volume")
        }
        guard parts.count <= 3, !parts.contains("") else {
            throw node.invalid(expected: "[SOURCE:]TARGET[:OPTIONS]; is a variable not set?")
        }
        let source = parts.count > 1 ? parts[0] : nil
        let isBind = source?.unicodeScalars.first?.isOne(of: "./~") == true
        var long = node.with(fields: [
            "type": isBind ? "bind" : "volume", "source": source,
            "target": parts[min(1, parts.count - 1)],
        ])
        var details = node.child(isBind ? "bind" : "volume", .null)
        if isBind { details = details.with(fields: ["create_host_path": "true"]) }
        for option in parts.count == 3 ? parts[2].fields(",") : [] {
            let set = { (key: String, value: String) in
                details.set(key, node.child(key, .text(value)))
            }
            switch option {
            case "ro": long.set("read_only", node.child("read_only", .text("true")))
            case "nocopy": if !isBind { set("nocopy", "true") }
            case "z", "Z": if isBind { set("selinux", option) }
            case "shared", "slave", "private", "rshared", "rslave", "rprivate":
                if isBind { set("propagation", option) }
            case "rw", "cached", "delegated", "consistent": break
            default:
                messages.warn("the option '\(option)' of '\(text)' has no effect", at: node.place)
            }
        }
        if !details.isNull { long.set(details.key, details) }
        return long
    }

    /// Whether a volume's definition only gives a name to a folder.
    static func isBind(volume: Node) -> Bool {
        let options = volume["driver_opts"]?["o"]?.scalar?.fields(",") ?? []
        return options.contains("bind") || options.contains("rbind")
    }

    private func volumeDefinition(_ node: Node) throws -> Node {
        guard LongForm.isBind(volume: node) else { return node }
        return try updating(node, "driver_opts") { try updating($0, "device", path) }
    }
}

/// Compose's rules for laying one file, or one service, over another. Both are in `LongForm`.
enum Merge {
    /// The lists of a service, or of its `healthcheck`, that replace the earlier ones.
    private static let replaced = ["command", "entrypoint", "test"]

    /// The tags stay in the result, because they also apply to what that is laid over.
    static func merge(_ base: Node, _ over: Node) -> Node {
        if over.tag != nil { return over }
        if base.tag == .reset { return over }
        switch (base.content, over.content) {
        case (.map(var mapping), .map(let more)):
            if over.key == "logging", let driver = over["driver"]?.scalar,
                driver != base["driver"]?.scalar ?? driver
            {
                return over
            }
            for (key, value) in more.entries {
                mapping.set(key, mapping[key].map { merge($0, value) } ?? value)
            }
            return base.with(.map(mapping))
        case (.list(let items), .list(let more)):
            return replaced.contains(over.key) ? over : base.with(.list(unique(items + more)))
        case (.map, .null), (.list, .null): return replaced.contains(over.key) ? over : base
        default: return over
        }
    }

    /// Of two items that are about the same thing, the later one takes the place of the earlier.
    static func unique(_ items: [Node]) -> [Node] {
        var (result, places) = ([Node](), [String: Int]())
        for item in items {
            guard let identity = identity(of: item) else {
                result.append(item)
                continue
            }
            let place = places[identity] ?? result.count
            places[identity] = place
            if place == result.count { result.append(item) } else { result[place] = item }
        }
        return result
    }

    private static func identity(of item: Node) -> String? {
        let field = { (key: String) in item[key]?.scalar }
        switch item.key {
        case "volumes": return field("target")
        case "ports":
            return ["host_ip", "published", "target", "protocol"].map { field($0) ?? "" }
                .joined(separator: " ")
        case "secrets":
            return (field("target") ?? field("source")).map { Path.resolve($0, in: "/run/secrets") }
        case "configs": return (field("target") ?? field("source")).map { Path.resolve($0) }
        case "env_file": return field("path")
        case "devices": return item.scalar?.fields(":").prefix(2).last
        default: return item.scalar
        }
    }

    /// Without what is reset, and without tags.
    static func settled(_ node: Node) -> Node {
        var node = node
        node.tag = nil
        if let items = node.list {
            node.content = .list(items.filter { $0.tag != .reset }.map(settled))
        } else if let mapping = node.mapping {
            let kept = mapping.entries.filter { $0.value.tag != .reset }
            node = node.with(entries: kept.map { ($0.key, settled($0.value)) })
        }
        return node
    }
}

/// The `build` section of a service.
package struct ComposeBuild: Equatable, Sendable {
    package let service: String
    /// An absolute path, or the address of a repository.
    package let context: String
    /// An absolute path, unless the context is remote. Nil with `inlineDockerfile`.
    package let dockerfile: String?
    package let inlineDockerfile: String?
    /// Each is `NAME=VALUE`.
    package private(set) var arguments: [String]
    package let target: String?
    /// Such as "linux/arm64". Nil leaves it to the cluster.
    package private(set) var platform: String?
    /// More words for `podman build`, `buildah build` or `docker build`, such as `--label=a=b`.
    package private(set) var options: [String] = []
    /// The service's `image`.
    package let image: String?

    private static let ignored = [
        "cache_from", "cache_to", "entitlements", "isolation", "privileged", "provenance", "sbom",
        "tags",
        "ulimits",
    ]

    /// Nil if the service is not built.
    init?(_ owner: Service, in project: ComposeProject, _ messages: Messages) throws {
        guard let node = owner.node["build"] else { return nil }
        try node.allow(
            ComposeBuild.ignored + [
                "context", "dockerfile", "dockerfile_inline", "args", "target", "labels", "network",
                "no_cache", "pull", "platforms", "shm_size", "extra_hosts", "additional_contexts",
                "ssh",
                "secrets",
            ])
        let scope = project.scope("services", owner.name)
        let context = try node["context"]?.text() ?? scope.directory
        let file = try node["dockerfile"]?.text() ?? "Dockerfile"
        let isRemote = LongForm.isRemote(context: context)
        (service, self.context) = (owner.name, context)
        image = try owner.node["image"]?.text()
        target = try node["target"]?.text()
        inlineDockerfile = try node["dockerfile_inline"]?.text()
        dockerfile =
            inlineDockerfile != nil ? nil : isRemote ? file : Path.resolve(file, in: context)
        arguments = try node.entries("args").compactMap { name, value in
            (value.isNull ? scope.variables[name] : try value.text()).map { "\(name)=\($0)" }
        }
        if image != nil, owner.node["pull_policy"]?.scalar == "always" { return nil }
        if let image, let dockerfile, !isRemote, project.workstation.kind(dockerfile) == .missing {
            let shown = project.workstation.display(dockerfile)
            messages.warn(
                "'\(shown)' does not exist, so '\(image)' is pulled and not built", at: node.place)
            return nil
        }
        options = try ComposeBuild.options(node) + ComposeBuild.secrets(node, project)
        let platforms = try owner.node["platform"].map { [$0] } ?? node.items("platforms")
        platform = try platforms.first?.text()
        for other in platforms.dropFirst() {
            messages.warn("only the first of 'platforms' is built", at: other.place)
        }
        for ignored in ComposeBuild.ignored.compactMap({ node[$0] }) {
            messages.warn("'\(ignored.key)' of 'build' has no effect", at: ignored.place)
        }
    }

    mutating func add(arguments more: [String], options flags: [String]) {
        arguments += more
        options += flags.filter { !options.contains($0) }
    }

    private static func options(_ node: Node) throws -> [String] {
        var words: [String] = []
        for (key, flag) in [("labels", "--label"), ("additional_contexts", "--build-context")] {
            words += try node.entries(key).map { "\(flag)=\($0.key)=\($0.value.scalar ?? "")" }
        }
        for (key, flag) in [("no_cache", "--no-cache"), ("pull", "--pull")] where try node.flag(key)
        {
            words.append(flag)
        }
        words += try node.items("extra_hosts").map {
            "--add-host=" + (try $0.text()).fields("=", maxSplits: 1).joined(separator: ":")
        }
        if let network = node["network"] { words.append("--network=\(try network.text())") }
        if let size = node["shm_size"] { words.append("--shm-size=\(try size.bytes())") }
        let agents =
            try node["ssh"]?.mapping?.entries.map { name, path in
                path.scalar.map { "\(name)=\($0)" } ?? name
            }
            ?? node.items("ssh").map { try $0.text() }
        return words + agents.map { "--ssh=\($0)" }
    }

    private static func secrets(_ node: Node, _ project: ComposeProject) throws -> [String] {
        try node.items("secrets").map { reference in
            let name = try reference.text("source")
            let secret = try project.definition(name, in: "secrets", at: reference)
            let source =
                try secret["file"].map { "src=\(try $0.text())" }
                ?? "env=\(secret.text("environment"))"
            return "--secret=id=\(try reference["target"]?.text() ?? name),\(source)"
        }
    }
}

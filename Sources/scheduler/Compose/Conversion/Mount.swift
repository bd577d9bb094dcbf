/// An entry of a service's `volumes`, with its source looked up.
struct Mount {
    enum Source: Equatable {
        /// A volume of podman, by its name on the machine.
        case volume(String)
        /// A volume without a name, of which each replica has its own.
        case anonymous(String)
        /// A path of the workstation, and the name of its volume if it gets one.
        case local(String, volume: String)
        /// A path of the machine that runs the service.
        case host(String)
        case tmpfs
        case image(String)
    }

    var source: Source
    var target: String
    var isReadOnly: Bool
    var node: Node
    /// The top-level definition of a named volume.
    var definition: Node?
    /// It is a `VOLUME` of the image, and not in the file.
    var isFromImage = false

    /// `earlier` has the mounts of the services that `volumes_from` can name.
    static func all(
        of service: Service, in project: ComposeProject, _ imageVolumes: ImageVolumes,
        earlier: [String: [Mount]]
    ) throws -> [Mount] {
        var mounts = try service.node.items("volumes").map {
            try Mount($0, of: service, in: project)
        }
        for entry in try service.node.items("volumes_from") {
            let parts = try entry.text().fields(":")
            let name = try Service.named(by: entry, among: project.active) ?? parts[0]
            for var mount in earlier[name] ?? []
            where !mounts.contains(where: { $0.target == mount.target }) {
                if case .anonymous(let volume) = mount.source {
                    mount.source = .volume(volume + "-1")
                }
                if parts.count > 1, parts.last == "ro" { mount.isReadOnly = true }
                mounts.append(mount)
            }
            guard mounts.count <= Limits.list else {
                throw entry.error("the service has more than \(Limits.list) mounts")
            }
        }
        for path in try imageVolumes.paths(of: service, besides: mounts) {
            let node = (service.node["image"] ?? service.node).with(fields: ["target": path])
            var mount = try Mount(node, of: service, in: project)
            mount.isFromImage = true
            mounts.append(mount)
        }
        return mounts.sorted { $0.target < $1.target }
    }

    private init(_ node: Node, of service: Service, in project: ComposeProject) throws {
        try node.allow([
            "type", "source", "target", "read_only", "consistency", "bind", "volume", "tmpfs",
            "image",
        ])
        try node["bind"]?.allow(["propagation", "create_host_path", "selinux", "recursive"])
        try node["volume"]?.allow(["nocopy", "subpath", "labels"])
        try node["tmpfs"]?.allow(["size", "mode"])
        self.node = node
        target = try Mount.checked(node.text("target"), node)
        isReadOnly = try node.flag("read_only")
        source = .tmpfs
        switch try node["type"]?.choice(["volume", "bind", "tmpfs", "image"]) {
        case "tmpfs": break
        case "image": source = .image(try node.text("source"))
        case "bind":
            guard let path = node["source"] else { throw node.error("a bind mount needs 'source'") }
            source = try Mount.source(of: path, in: project)
        default:
            guard let name = try node["source"]?.text(), !name.isEmpty else {
                source = .anonymous(VolumeNames.anonymous(target, of: service, in: project))
                return
            }
            let definition = try project.definition(name, in: "volumes", at: node)
            self.definition = definition
            source = try Mount.source(ofVolume: definition, in: project)
        }
    }

    /// A path that `Volume=` can hold.
    static func checked(_ path: String, _ node: Node) throws -> String {
        let isValid = !path.unicodeScalars.contains { $0 < " " || $0.isOne(of: ":\"\\") }
        guard Path.isAbsolute(path), isValid, path == path.trimmed else {
            throw node.error(
                "cannot mount '\(path)': expected an absolute path without ':', '\"' or '\\'")
        }
        return path
    }

    /// `${PWD}/data` is as much the workstation's as `./data`.
    private static func source(of node: Node, in project: ComposeProject) throws -> Source {
        let path = try node.text()
        let isInProject =
            Path.components(project.directory).count > 1 && Path.contains(project.directory, path)
        guard node.pathOrigin != nil || isInProject else { return .host(try checked(path, node)) }
        return .local(
            path, volume: VolumeNames.local(path, isInHome: node.pathOrigin == .home, in: project))
    }

    private static func source(ofVolume definition: Node, in project: ComposeProject) throws
        -> Source
    {
        try definition.allow(["name", "external", "driver", "driver_opts", "labels"])
        if let driver = definition["driver"], try driver.text() != "local",
            try !definition.isExternal()
        {
            throw driver.error(
                "the volume driver '\(try driver.text())' is not on the machines; remove 'driver' "
                    + "for a "
                    + "volume that stays on one machine")
        }
        if LongForm.isBind(volume: definition), let device = definition["driver_opts"]?["device"] {
            return try source(of: device, in: project)
        }
        return .volume(try VolumeNames.named(definition, in: project))
    }
}

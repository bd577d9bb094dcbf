internal import Base
internal import UnitFiles

/// `volumes`, `secrets` and `configs`.
extension ServiceConverter {
    /// What is below these is the machine's own, and no application's data.
    private static let volatilePaths = [
        "/run", "/var/run", "/dev", "/proc", "/sys", "/tmp", "/etc/localtime",
    ]
    private static let systemPaths = ["/etc", "/usr", "/lib", "/bin", "/sbin", "/boot"]
    private static let writablePaths = ["etc", "home", "media", "mnt", "opt", "root", "srv", "var"]
    private static let fileSuffixes = """
        cfg cnf conf config crt env hcl hjson html ini js json key php pem properties py rb sh sql
        template tmpl toml ts txt xml yaml yml
        """.split(whereSeparator: \.isWhitespace).map(String.init)

    /// The paths of the volumes without a name, of which each container has its own.
    var unnamedVolumes: [String] {
        (context.mounts[service.name] ?? []).filter {
            if case .anonymous = $0.source { true } else { false }
        }.map(\.target)
    }

    func convertMounts() throws {
        let mounts = context.mounts[service.name] ?? []
        for mount in mounts {
            switch mount.source {
            case .volume(let name): try convert(mount, volume: name)
            // As in Docker, it is new, and goes away with the container.
            case .anonymous where service.isOneOff:
                add("Container", "Volume", UnitText.literal(mount.target), mount.node)
            case .anonymous(let name):
                let whole = name + (isReplicated ? "-%i" : "-1")
                note(
                    "'\(mount.target)' is kept in the volume '\(whole.replacing("%i", with: "N"))'"
                        + (mount.isFromImage ? ", because its image has a VOLUME there" : ""),
                    mount.node)
                try addVolume(whole, mount)
            case .local(let path, let name): try convert(mount, local: path, name: name)
            case .host(let path): try convert(mount, host: path)
            case .tmpfs: try convert(tmpfs: mount)
            case .image(let image):
                addMount(
                    ["type=image", "source=\(image)"], at: mount.target, mount.node,
                    subpath: mount.node["image"]?["subpath"]?.scalar)
            }
        }
        try convertTmpfsList()
        for entry in try node.items("volumes_from") where try entry.text().hasSuffix(":ro") {
            note("the ':ro' of 'volumes_from' applies, although Docker Compose ignores it", entry)
        }
    }

    /// `source` is in the syntax of unit files.
    private func addVolume(_ source: String, _ mount: Mount, options more: [String] = []) throws {
        let options =
            try (mount.isReadOnly ? ["ro"] : [])
            + (mount.node["volume"]?.flag("nocopy") == true ? ["nocopy"] : []) + more
        let ending = options.isEmpty ? "" : ":" + options.joined(separator: ",")
        add(
            "Container", "Volume", "\(source):\(UnitText.literal(mount.target))\(ending)",
            mount.node)
    }

    private func addMount(_ fields: [String], at target: String, _ origin: Node, subpath: String?) {
        let all =
            fields + ["destination=\(target)"] + (subpath.map { ["subpath=\($0)"] } ?? [])
        add("Container", "Mount", UnitText.word(all.joined(separator: ",")), origin)
    }

    private func convert(_ mount: Mount, volume name: String) throws {
        hasSharedData = true
        if let definition = mount.definition { try prepare(name, definition) }
        ignore(["labels"], of: mount.node["volume"], "volumes have no labels")
        if let user = node["user"]?.scalar, !["", "0", "root"].contains(user.fields(":")[0]),
            !mount.isReadOnly, !externalVolumes.contains(name),
            !context.inputs.volumes.contains(UnitVolume(.podman, name))
        {
            note(
                "unless its image has '\(mount.target)', the new volume there belongs to its user, "
                    + "and not to root as in Docker", mount.node)
        }
        guard let subpath = try mount.node["volume"]?["subpath"]?.text() else {
            return try addVolume(name, mount)
        }
        addMount(
            ["type=volume", "source=\(name)"] + (mount.isReadOnly ? ["ro=true"] : []),
            at: mount.target, mount.node,
            subpath: subpath)
    }

    private func prepare(_ volume: String, _ definition: Node) throws {
        ignore(["labels"], of: definition, "volumes have no labels")
        for option in try MartletOptions(ofVolume: definition["x-martlet"]).options {
            unit.add(option.section, option.key, option.value, at: option.place, isStrict: true)
        }
        if try definition.isExternal() {
            guard !externalVolumes.contains(volume) else { return }
            externalVolumes.append(volume)
            note("it starts only where the external volume '\(volume)' exists", definition)
            return run(.requireVolume(volume), definition)
        }
        let options = try definition.entries("driver_opts").map {
            "\($0.key)=\(try $0.value.text())"
        }
        guard !options.isEmpty else { return }
        run(
            .createVolume(volume, options: options.sorted()),
            definition["driver_opts"] ?? definition)
        if let type = definition["driver_opts"]?["type"], type.scalar != "tmpfs" {
            warn(
                "the volume '\(volume)' needs machines that can mount '\(try type.text())'; "
                    + "Martlet's image has NFS and CIFS",
                type)
        }
    }

    // MARK: Paths of the workstation

    private func convert(_ mount: Mount, local path: String, name: String) throws {
        let (use, target) = (context.bindMounts[path, as: name], Path.resolve(mount.target))
        var mountPoints: [String] = []
        switch use {
        case .nothing: break
        case .image: mountImage(of: path, at: target, mount.node)
        case .emptyFolder:
            let folder = AttachedFile(path: "", content: nil, mode: 0o755)
            try attach(FileMount(target: target, files: [folder], isReadOnly: true), mount.node)
        case .files(let tree, _):
            try attach(tree, at: target, mount)
            mountPoints = try context.bindMounts.mountPoints(in: path, targets: targets)
        case .volume(let volume):
            hasSharedData = true
            let isFile = volume.kind == .stateDirectory
            try addVolume(isFile ? keep(file: path, in: volume.name, mount) : volume.name, mount)
        }
        guard let volume = use.volume else { return }
        let access: RelativeMount.Access =
            mount.isReadOnly ? .reader : context.bindMounts.hasOneWriter(path) ? .owner : .writer
        relativeMounts.append(RelativeMount(volume, at: target, access, mountPoints: mountPoints))
    }

    private func mountImage(of path: String, at target: String, _ origin: Node) {
        let image = ComposeConversion.LocalImage(path, context)
        let reference = context.inputs.fileImages[path] ?? "localhost/\(image.repository)"
        localImages.append(image)
        addMount(
            ["type=image", "source=\(reference)"], at: target, origin,
            subpath: "/" + FileImage.entry)
    }

    /// All paths on which something is mounted in the service's container.
    private func targets(of service: Service) throws -> [String] {
        let memory = try service.node["tmpfs"].map { try ($0.list ?? [$0]).map { try $0.text() } }
        let files = try (service.node.items("secrets") + service.node.items("configs")).map(target)
        let mounts = (context.mounts[service.name] ?? []).map(\.target)
        return (mounts + files + (memory ?? []).map { $0.fields(":")[0] }).map { Path.resolve($0) }
    }

    /// Returns the file's path on the machine.
    private func keep(file path: String, in directory: String, _ mount: Mount) -> String {
        // The file is missing only after its volume was abandoned. The directory is root's alone, so
        // the new one can be open to any user of the container, but Traefik refuses that.
        add("Service", "StateDirectory", directory, mount.node)
        add("Service", "StateDirectoryMode", "0700", mount.node)
        run(
            .createFile(directory: directory, isPrivate: Path.name(path) == "acme.json"), mount.node
        )
        return HostCommand.file(in: directory)
    }

    private func attach(_ tree: FileTree, at target: String, _ mount: Mount) throws {
        for skipped in tree.skipped {
            warn(
                "'\(context.bindMounts.shown(skipped))' is not sent, because it is neither a file "
                    + "nor a folder",
                mount.node)
        }
        guard !tree.files.isEmpty else { return }
        try attach(
            FileMount(target: target, files: tree.files, isReadOnly: mount.isReadOnly), mount.node)
    }

    private func attach(_ mount: FileMount, _ origin: Node) throws {
        guard FileMount.isTarget(mount.target) else {
            throw fail(
                "invalid target '\(mount.target)': expected \(FileMount.targetSyntax)",
                at: origin.place)
        }
        files.append((mount, origin.place))
    }

    // MARK: Paths of the machine

    private static func isVolatile(_ path: String) -> Bool {
        path.hasSuffix(".sock") || volatilePaths.contains { Path.contains($0, path) }
    }

    /// The machine's disk cannot be seen from here. A folder in the place of a missing file would hide
    /// the mistake.
    private static func looksLikeFile(_ path: String) -> Bool {
        let name = Path.name(path)
        // As in "Caddyfile", but not "seafile" or ".config".
        let isToolFile = name.hasSuffix("file") && name.first?.isUppercase == true
        return isToolFile || fileSuffixes.contains(Path.suffix(path)) && name != ".config"
    }

    private func convert(_ mount: Mount, host path: String) throws {
        guard path != "/etc/timezone" else {
            return warn(
                "'\(path)' is not mounted, because the machines do not have it; set TZ in "
                    + "'environment'",
                mount.node)
        }
        let propagation = try mount.node["bind"]?["propagation"]?.choice([
            "shared", "slave", "private", "rshared", "rslave", "rprivate",
        ])
        let source = try prepare(hostPath: path, mount)
        try addVolume(UnitText.literal(source), mount, options: propagation.map { [$0] } ?? [])
        if ["/var/run/docker.sock", "/run/docker.sock"].contains(path) {
            for key in ["Wants", "After"] { add("Unit", key, "docker.socket", mount.node) }
            warn(
                "Docker's socket shows only the containers of the machine that runs the service; a "
                    + "proxy can be replaced by 'domains' in 'x-martlet'",
                mount.node)
        }
        ignore(
            ["recursive"], of: mount.node["bind"],
            "what is mounted below the path is always included")
        if !ServiceConverter.isVolatile(path) { keep(withHostPath: path, mount) }
    }

    /// Creates a missing folder, as Docker does and podman does not. Returns the path to mount.
    private func prepare(hostPath path: String, _ mount: Mount) throws -> String {
        let isVolatile = ServiceConverter.isVolatile(path)
        let isSystemsOwn =
            mount.isReadOnly && ServiceConverter.systemPaths.contains { Path.contains($0, path) }
        let creates =
            try mount.node["bind"]?.flag("create_host_path") == true
            && !ServiceConverter.looksLikeFile(path) && !isSystemsOwn
            && (!isVolatile || Path.contains("/tmp", path))
        if let top = Path.components(path).first, !isVolatile, !isSystemsOwn,
            !ServiceConverter.writablePaths.contains(top)
        {
            return link(toReadOnlyRoot: path, creates: creates, mount.node)
        }
        if creates { run(.createFolder(path), mount.node) }
        return path
    }

    /// Only the machine can tell whether it has the path or can create it, as one with the Debian
    /// package can. Returns the link to mount.
    private func link(toReadOnlyRoot path: String, creates: Bool, _ origin: Node) -> String {
        let substitute = HostCommand.substitute(for: path)
        run(.link(path, creates: creates), origin)
        let fact = "where the machine lacks '\(path)' and cannot create it, as on Martlet's image, "
        if creates {
            note(fact + "it is kept in '\(substitute)'", origin)
        } else {
            warn(fact + "put it at '\(substitute)'", origin)
        }
        return HostCommand.link(to: path)
    }

    private func keep(withHostPath path: String, _ mount: Mount) {
        let others = project.active.filter { $0.name != service.name && !$0.isGlobal }
            .flatMap { context.mounts[$0.name] ?? [] }.filter {
                !$0.isReadOnly || !mount.isReadOnly
            }
        let shared = others.compactMap { other -> String? in
            guard case .host(let theirs) = other.source, path != "/", theirs != "/" else {
                return nil
            }
            return Path.overlap(path, theirs) ? theirs : nil
        }
        let stays =
            (!shared.isEmpty || !mount.isReadOnly) && !service.isGlobal
            && !service.options.isOn("Ephemeral")
        note(
            "'\(path)' is a path of the machine that runs it"
                + (stays ? ", so it stays on its first machine" : ""), mount.node)
        guard stays else { return }
        hasSharedData = true
        for held in Set([path] + shared.filter { Path.contains($0, path) }).sorted() {
            add(
                "Service", "StateDirectory", VolumeNames.marker(ofHostPath: held, in: project),
                mount.node)
        }
    }

    // MARK: Secrets and configs

    private func target(of reference: Node) throws -> String {
        let written = try reference["target"]?.text() ?? reference.text("source")
        return try Mount.checked(
            Path.resolve(written, in: reference.key == "secrets" ? "/run/secrets" : "/"), reference)
    }

    /// False if the config fits into the unit, or cannot be an image.
    private func mountLargeConfig(_ source: FileSource, at target: String, _ reference: Node)
        -> Bool
    {
        guard let path = source.path, case .file(let size, _) = project.workstation.kind(path),
            context.inputs.canMountImage(at: target)
        else { return false }
        let taken = files.reduce(0) { $0 + $1.mount.size }
        let overhead = FileMount.size(of: AttachedFile(path: "", content: [], mode: 0))
        guard taken + overhead + size > FileMount.limit else { return false }
        mountImage(of: path, at: target, reference)
        ignore(
            ["uid", "gid", "mode"], of: reference,
            "every user of the container can read a large config")
        return true
    }

    func convertSecretsAndConfigs() throws {
        for reference in try node.items("secrets") + node.items("configs") {
            let source = try FileSource(reference, in: project)
            let (target, isSecret) = (try target(of: reference), reference.key == "secrets")
            if !isSecret, mountLargeConfig(source, at: target, reference) { continue }
            guard !isSecret,
                let content = try source.content(limit: FileMount.limit, project.workstation)
            else {
                let stored = context.inputs.secrets[source.name] ?? source.name
                let word =
                    "\(stored):\(Path.parent(target) == "/run/secrets" && Path.name(target).isWord(with: "_.-") ? Path.name(target) : target)"
                    .replacing("%", with: "%%")
                add("X-Martlet", "Secret", UnitText.isPlain(word) ? word : "\"\(word)\"", reference)
                ignore(
                    ["uid", "gid", "mode"], of: reference,
                    "every user of the container can read a secret")
                continue
            }
            let file = AttachedFile(
                path: "", content: content, mode: try reference["mode"]?.mode() ?? 0o444,
                owner: try reference["uid"].map { UInt32(try $0.integer()) },
                group: try reference["gid"].map { UInt32(try $0.integer()) })
            try attach(FileMount(target: target, files: [file], isReadOnly: true), reference)
        }
    }
}

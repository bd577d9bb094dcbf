internal import UnitFiles

/// Decides what becomes of each path of the workstation that a service mounts. All services get the
/// same answer for a path, so that they still share it. The path's name never matters.
struct BindMounts {
    enum Use {
        /// Its content travels with the unit. If a service may write to it, it has a latent volume.
        case files(FileTree, UnitVolume?)
        /// It is a volume from the start.
        case volume(UnitVolume)
        /// It is too large to travel and no service writes to it, so it is pushed as an image.
        case image
        /// A folder that is empty or missing, and that no service writes to.
        case emptyFolder
        /// It can neither travel nor be an image, and the images of its services are built from it.
        case nothing
    }

    private typealias User = (service: Service, mount: Mount)

    /// The paths that are or may become volumes.
    private(set) var volumes: [ComposeConversion.LocalVolume] = []
    /// Indices of `volumes`: by its path, and by each folder the first that is in it.
    private var volumeAt: [String: Int] = [:]
    private var firstVolumeIn: [String: Int] = [:]
    private var uses: [String: Use] = [:]
    private var users: [String: [User]] = [:]
    /// By service, the bytes that travel with it.
    private var sizes: [String: Int] = [:]
    private let project: ComposeProject
    private let inputs: ComposeConversion.Inputs

    private var workstation: Workstation { project.workstation }

    /// Files that only keep an empty folder in a repository.
    private static let placeholders = [
        ".gitkeep", ".gitignore", ".keep", ".placeholder", ".DS_Store", "Thumbs.db", ".git",
    ]

    /// `mounts` are by service.
    init(
        _ mounts: [String: [Mount]], of project: ComposeProject,
        _ inputs: ComposeConversion.Inputs, _ messages: Messages
    ) throws {
        (self.project, self.inputs) = (project, inputs)
        var paths: [(path: String, name: String, place: Place)] = []
        for service in project.active {
            for mount in mounts[service.name] ?? [] {
                guard case .local(let path, let name) = mount.source else { continue }
                if users[path] == nil { paths.append((path, name, mount.node.place)) }
                users[path, default: []].append((service, mount))
            }
        }
        // What is certainly configuration gets the room in the units first.
        let ordered = paths.filter { !isWritable($0.path) } + paths.filter { isWritable($0.path) }
        for (path, name, place) in ordered {
            let use = try use(of: path, volume(named: name, for: path), at: place)
            report(use, of: path, at: place, messages)
            record(use, of: path)
        }
    }

    /// An earlier release gave "~/a" and "../a" a volume each, even if they were one path.
    subscript(path: String, as name: String) -> Use {
        let (use, own) = (uses[path] ?? .nothing, volume(named: name, for: path))
        return use.volume != own && inputs.volumes.contains(own) ? .volume(own) : use
    }

    func shown(_ path: String) -> String {
        let shown = workstation.display(path)
        return Path.isAbsolute(shown) || shown == "." ? shown : "./" + shown
    }

    /// Whether all services that write to the path run as one user.
    func hasOneWriter(_ path: String) -> Bool {
        let writers = (users[path] ?? []).filter { !$0.mount.isReadOnly }.map(\.service)
        return Set(writers.map { ($0.node["user"] ?? $0.node["image"])?.scalar ?? $0.name }).count
            == 1
    }

    /// The paths within it on which any of its services mounts something else.
    func mountPoints(in path: String, targets: (Service) throws -> [String]) rethrows -> [String] {
        let points = try (users[path] ?? []).flatMap { user in
            let top = Path.resolve(user.mount.target)
            return try targets(user.service).filter { $0 != top && Path.contains(top, $0) }.map {
                Path.relative($0, to: top).joined(separator: "/")
            }
        }
        return Set(points).sorted()
    }

    // MARK: Deciding

    private func isWritable(_ path: String) -> Bool {
        users[path]?.contains { !$0.mount.isReadOnly } == true
    }

    private func isEmpty(_ path: String) -> Bool {
        let kind = workstation.kind(path)
        guard kind == .folder else { return kind == .missing }
        return (try? workstation.names(path).get())?.allSatisfy(BindMounts.placeholders.contains)
            ?? false
    }

    /// As in Docker, a missing path is a folder, unless the cluster has it as a file.
    private func volume(named name: String, for path: String) -> UnitVolume {
        let file = UnitVolume(.stateDirectory, name)
        let wasFile = inputs.volumes.contains(file) && workstation.kind(path) != .folder
        return workstation.isFile(path) || wasFile ? file : UnitVolume(.podman, name)
    }

    private func use(of path: String, _ volume: UnitVolume, at place: Place) throws -> Use {
        let exists = inputs.volumes.contains(volume)
        let isKept = exists || isWritable(path)
        if isEmpty(path) { return isKept ? .volume(volume) : .emptyFolder }
        // A unit whose latent volume has come to exist stays as it is, so that nothing restarts.
        if exists, !inputs.latentVolumes.contains(volume) { return .volume(volume) }
        let tree: FileTree
        do {
            tree = try FileTree(path, workstation, keepsModes: isKept, at: place)
        } catch  where isKept {
            return .volume(volume)
        }
        let services = (users[path] ?? []).map(\.service)
        if !tree.isTooLarge,
            services.allSatisfy({ sizes[$0.name, default: 0] + tree.size <= FileMount.limit })
        {
            return .files(tree, isKept && !tree.files.isEmpty ? volume : nil)
        }
        if !isKept, canBeImage(path) { return .image }
        if !isKept, services.allSatisfy({ isBuilt($0, from: path) }) { return .nothing }
        if !exists,
            let other = services.first(where: { $0.isGlobal || $0.options.isOn("Ephemeral") })
        {
            if services.allSatisfy({ isBuilt($0, from: path) }) { return .nothing }
            throw place.error(
                "\(tooLarge(path)), and '\(other.name)' does not stay with a volume; copy it into "
                    + "the image with 'build'" + advice(on: path))
        }
        return .volume(volume)
    }

    private func canBeImage(_ path: String) -> Bool {
        (users[path] ?? []).allSatisfy { inputs.canMountImage(at: $0.mount.target) }
    }

    private func isBuilt(_ service: Service, from path: String) -> Bool {
        project.builds.contains { $0.service == service.name && Path.contains($0.context, path) }
    }

    private mutating func record(_ use: Use, of path: String) {
        let services = (users[path] ?? []).map(\.service.name)
        uses[path] = use
        var isAttached = false
        if case .files(let tree, _) = use {
            isAttached = true
            for service in services { sizes[service, default: 0] += tree.size }
        }
        guard let volume = use.volume else { return }
        volumeAt[path] = volumes.count
        firstVolumeIn.merge(Path.ancestors(path).map { ($0, volumes.count) }) { first, _ in first }
        volumes.append(
            ComposeConversion.LocalVolume(
                path: path, shownPath: shown(path), volume: volume, services: services,
                isAttached: isAttached, isEmpty: isEmpty(path),
                skipsGit: isAttached || Path.contains(path, project.directory)))
    }

    // MARK: Messages

    private func firstVolume(overlapping path: String) -> ComposeConversion.LocalVolume? {
        let found = [firstVolumeIn[path]] + Path.ancestors(path).map { volumeAt[$0] }
        return found.compactMap { $0 }.min().map { volumes[$0] }
    }

    private func tooLarge(_ path: String) -> String {
        "'\(shown(path))' does not fit into the \(FileMount.limit >> 10) KiB that travel with a unit"
    }

    /// A last sentence on why a large path is no image.
    private func advice(on path: String) -> String {
        if !inputs.mountsImages {
            return ". With ':ro' it needs no volume, once no machine runs an earlier release or a "
                + "scheduler with --user"
        }
        return canBeImage(path)
            ? ". If it is only read, ':ro' on each of its mounts lets its services run anywhere"
            : ". With ':ro' and no ',' in its targets, its services could run anywhere"
    }

    private func report(_ use: Use, of path: String, at place: Place, _ messages: Messages) {
        let name = shown(path)
        if use.volume != nil, let other = firstVolume(overlapping: path) {
            messages.warn(
                "'\(name)' and '\(other.shownPath)' are kept apart, and neither shows what is written "
                    + "to the other; mount the same folder in both places", at: place)
        }
        switch use {
        case .files, .image: break
        case .nothing:
            messages.warn(
                "\(tooLarge(path)), and is not mounted; the service has what its build copies from "
                    + "there" + (isWritable(path) ? ", and loses what it writes there" : "")
                    + advice(on: path),
                at: place)
        case .emptyFolder:
            messages.warn("'\(name)' is empty or missing, so an empty folder is mounted", at: place)
        case .volume(let volume) where inputs.volumes.contains(volume):
            guard !isWritable(path), !isEmpty(path), canBeImage(path) else { break }
            messages.note(
                "'\(name)' stays the volume '\(volume.name)', which may have data of its own. With "
                    + "your files under another name, its services could run anywhere", at: place)
        case .volume(let volume) where isEmpty(path):
            messages.note(
                "'\(name)' becomes the volume '\(volume.name)', an empty folder", at: place)
        case .volume(let volume):
            messages.note(
                "'\(name)' becomes the volume '\(volume.name)', because it cannot travel with a unit. "
                    + "'martlet compose up' copies it there, and its services stay on that machine"
                    + advice(on: path),
                at: place)
        }
    }
}

extension BindMounts.Use {
    var volume: UnitVolume? {
        switch self {
        case .files(_, let volume): volume
        case .volume(let volume): volume
        case .image, .emptyFolder, .nothing: nil
        }
    }
}

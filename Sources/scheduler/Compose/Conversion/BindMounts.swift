/// Decides what becomes of each path of the workstation that a service mounts. All services get the
/// same answer for a path, so that they still share it.
struct BindMounts {
    enum Use {
        /// Its content travels with the unit.
        case files
        /// A folder of data, which becomes a volume.
        case volume
        /// One file of data, such as a database, which is kept in a state directory.
        case dataFile
        /// A folder that is empty or missing, and that no service writes to.
        case emptyFolder
        /// A file that does not exist.
        case nothing
    }

    private var uses: [String: Use] = [:]
    private let workstation: Workstation
    private let directory: String
    private let mounted: Set<String>

    /// Files that only keep an empty folder in a repository.
    private static let placeholders = [
        ".gitkeep", ".gitignore", ".keep", ".placeholder", ".DS_Store", "Thumbs.db", ".git",
    ]
    private static let dataSuffixes = ["db", "sqlite", "sqlite3", "rdb", "aof", "log"]
    /// Files that a database or a certificate client has written.
    private static let dataFiles = [
        "PG_VERSION", "ibdata1", "WiredTiger", "aria_log_control", "acme.json",
    ]
    private static let dataWords = [
        "database", "db", "storage", "upload", "uploads", "log", "logs", "media", "backup",
        "backups", "cache", "state", "library", "downloads", "mediafiles", "attachments",
    ]
    private static let fileSuffixes = """
        cfg cnf conf config crt env hcl hjson html ini js json key php pem properties py rb sh sql
        template tmpl toml ts txt xml yaml yml
        """.split(whereSeparator: \.isWhitespace).map(String.init)

    init(_ mounts: [Mount], of project: ComposeProject, volumes: Set<String>, _ messages: Messages)
        throws
    {
        (workstation, directory) = (project.workstation, project.directory)
        var users: [String: [Mount]] = [:]
        for mount in mounts {
            if case .local(let path, _) = mount.source { users[path, default: []].append(mount) }
        }
        mounted = Set(users.keys)
        var kept: [String] = []
        for mount in mounts {
            guard case .local(let path, let volume) = mount.source, uses[path] == nil else {
                continue
            }
            let use = try use(
                of: path, users: users[path] ?? [], hasVolume: volumes.contains(volume))
            uses[path] = use
            report(
                use, of: path, volume: volume, exists: volumes.contains(volume),
                at: mount.node.place, messages)
            guard use == .volume || use == .emptyFolder else { continue }
            if let other = kept.first(where: { Path.overlap($0, path) }) {
                messages.warn(
                    "'\(shown(path))' and '\(shown(other))' are kept apart, and neither shows the "
                        + "other's "
                        + "files; mount the same folder in both places", at: mount.node.place)
            }
            kept.append(path)
        }
    }

    subscript(path: String) -> Use { uses[path] ?? .nothing }

    func shown(_ path: String) -> String {
        let shown = workstation.display(path)
        return Path.isAbsolute(shown) || shown == "." ? shown : "./" + shown
    }

    // MARK: Deciding

    private func use(of path: String, users: [Mount], hasVolume: Bool) throws -> Use {
        let writers = users.filter { !$0.isReadOnly }
        let isDataFile = BindMounts.isDataFile(path) && !writers.isEmpty
        let whenEmpty: Use = writers.isEmpty && !hasVolume ? .emptyFolder : .volume
        switch workstation.kind(path) {
        case .file, .special: return isDataFile ? .dataFile : .files
        case .missing:
            let isFile = ([path] + users.map(\.target)).contains(where: BindMounts.looksLikeFile)
            return isDataFile ? .dataFile : isFile && !hasVolume ? .nothing : whenEmpty
        case .unreadable: return writers.isEmpty ? .files : .volume
        case .folder:
            guard let names = contents(of: path) else { return writers.isEmpty ? .files : .volume }
            if names.isEmpty { return whenEmpty }
            guard !writers.isEmpty else { return .files }
            let database = names.sorted().first {
                BindMounts.isDataFile($0) && Path.suffix($0) != "log"
                    && !mounted.contains("\(path)/\($0)")
            }
            let hasOnlyProject =
                path == directory && names.allSatisfy { $0 == ".env" || $0.contains("compose.") }
            let isData = writers.contains { BindMounts.isData(path, at: $0.target) }
            if hasVolume || hasOnlyProject || isData { return .volume }
            guard let database else { return .files }
            guard names.contains(where: BindMounts.isCode) else { return .volume }
            // As a volume it would never get new code, and as a copy it would lose the data.
            throw writers[0].node.error(
                "'\(shown(path))' holds both code and the database '\(database)'; give that file a "
                    + "mount of its own")
        }
    }

    /// Nil if the folder cannot be read.
    private func contents(of folder: String) -> [String]? {
        try? workstation.names(folder).get().filter { !BindMounts.placeholders.contains($0) }
    }

    private static func isDataFile(_ path: String) -> Bool {
        dataFiles.contains(Path.name(path)) || dataSuffixes.contains(Path.suffix(path))
    }

    private static func isCode(_ name: String) -> Bool {
        ["Dockerfile", "Containerfile", "package.json"].contains(name)
            || ["py", "js", "php", "rb", "html"].contains(Path.suffix(name))
    }

    static func looksLikeFile(_ path: String) -> Bool {
        let name = Path.name(path)
        // As in "Caddyfile", but not "seafile" or ".config".
        let isToolFile = name.hasSuffix("file") && name.first?.isUppercase == true
        return isToolFile || fileSuffixes.contains(Path.suffix(path)) && name != ".config"
    }

    private static func isData(_ source: String, at target: String) -> Bool {
        let parts = Path.components(target)
        if parts.first == "etc" && target != "/etc/letsencrypt"
            || parts.contains(where: { $0.hasPrefix("docker-entrypoint") })
        {
            return false
        }
        let isStateFolder =
            parts.starts(with: ["var", "lib"]) && parts.count == 3
            || parts.starts(with: ["var", "log"])
            || parts.first == "bitnami" || target == "/etc/letsencrypt"
            || target.hasSuffix("/public/system")
        return isStateFolder
            || [source, target].map { Path.name($0).lowercased() }.contains {
                $0.hasSuffix("data")
                    || dataWords.contains(String($0.split { "-_".contains($0) }.last ?? ""))
            }
    }

    private func report(
        _ use: Use, of path: String, volume: String, exists: Bool, at place: Place,
        _ messages: Messages
    ) {
        let name = shown(path)
        switch use {
        case .nothing:
            messages.warn(
                "'\(name)' does not exist, so nothing is mounted; create the file", at: place)
        case .emptyFolder:
            messages.warn("'\(name)' is empty or missing, so an empty folder is mounted", at: place)
        case .files:
            guard exists else { return }
            messages.warn(
                "'\(name)' is now sent with the unit, and the volume '\(volume)' that it was is "
                    + "not used",
                at: place)
        case .volume, .dataFile:
            let isEmpty =
                switch workstation.kind(path) {
                case .missing, .file(size: 0, _): true
                case .folder: contents(of: path)?.isEmpty == true
                default: false
                }
            guard !isEmpty else {
                return messages.note("'\(name)' becomes the volume '\(volume)'", at: place)
            }
            messages.warn(
                "'\(name)' is data, and becomes the volume "
                    + "'\(volume)'\(exists ? "" : ", which starts empty"): "
                    + "what it holds here is not copied. Load a dump with 'martlet compose exec', or add "
                    + "':ro' if the service only reads it",
                at: place)
        }
    }
}

internal import UnitFiles

/// The files below a path of the workstation, as far as they fit into a unit.
struct FileTree {
    private(set) var files: [AttachedFile] = []
    private(set) var isTooLarge = false
    /// Sockets, devices and broken links.
    private(set) var skipped: [String] = []
    private(set) var size = 0
    /// A private file keeps its mode and owner. Programs that write keys insist on that. What
    /// everyone may write stays so, for programs that start as root and then change their user.
    private let keepsModes: Bool
    /// The container's user does not take over a path that everyone may write.
    private let keepsOwners: Bool
    private let workstation: Workstation
    private let place: Place

    init(_ path: String, _ workstation: Workstation, keepsModes: Bool, at place: Place) throws {
        self.keepsModes = keepsModes
        keepsOwners = workstation.permissions(path)?.isWorldWritable == true
        (self.workstation, self.place) = (workstation, place)
        try add(path, as: [])
    }

    /// Other modes do not follow the workstation's umask, so that every checkout gives the same unit.
    private mutating func add(_ path: String, as parts: [String]) throws {
        let name = parts.joined(separator: "/")
        let unreadable = { [place, workstation] (reason: String) in
            place.error("cannot read '\(workstation.display(path))': \(reason)")
        }
        switch workstation.kind(path) {
        case .missing, .special: skipped.append(path)
        case .unreadable(let reason): throw unreadable(reason)
        case .file(let length, let isExecutable):
            guard length <= FileMount.limit else {
                isTooLarge = true
                return
            }
            let content = try workstation.bytes(of: path, limit: FileMount.limit, at: place)
            append(
                AttachedFile(path: name, content: content, mode: isExecutable ? 0o755 : 0o644),
                from: path)
        case .folder:
            guard parts.count < Limits.depth else {
                throw unreadable("it is more than \(Limits.depth) folders deep")
            }
            append(AttachedFile(path: name, content: nil, mode: 0o755), from: path)
            let names = try workstation.names(path).mapError { unreadable($0.description) }.get()
            for child in names.sorted()
            where !isTooLarge && ![".git", RelativeMount.sentName].contains(child) {
                try add("\(path)/\(child)", as: parts + [child])
            }
        }
    }

    private mutating func append(_ file: AttachedFile, from path: String) {
        var file = file
        if keepsModes, let local = workstation.permissions(path) {
            let isPrivate = local.isPrivate && file.content != nil
            if isPrivate { file.mode &= 0o700 }
            if local.isWorldWritable { file.mode |= 0o022 }
            if isPrivate || keepsOwners { file.owner = local.owner }
        }
        files.append(file)
        size += FileMount.size(of: file)
        isTooLarge = size > FileMount.limit
    }
}

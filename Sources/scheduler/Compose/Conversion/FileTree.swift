internal import UnitFiles

/// The files below a path of the workstation, as far as they fit into a unit.
struct FileTree {
    private(set) var files: [AttachedFile] = []
    private(set) var isTooLarge = false
    /// Sockets, devices and broken links.
    private(set) var skipped: [String] = []
    private(set) var size = 0
    /// A private file keeps its mode and owner. Programs that write keys insist on that.
    private let keepsPrivate: Bool
    private let workstation: Workstation
    private let place: Place

    init(_ path: String, _ workstation: Workstation, keepsPrivate: Bool, at place: Place) throws {
        self.keepsPrivate = keepsPrivate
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
            let owner = keepsPrivate ? workstation.privateOwner(path) : nil
            let mode: UInt16 = (isExecutable ? 0o755 : 0o644) & (owner == nil ? 0o777 : 0o700)
            append(AttachedFile(path: name, content: content, mode: mode, owner: owner))
        case .folder:
            guard parts.count < Limits.depth else {
                throw unreadable("it is more than \(Limits.depth) folders deep")
            }
            append(AttachedFile(path: name, content: nil, mode: 0o755))
            let names = try workstation.names(path).mapError { unreadable($0.description) }.get()
            for child in names.sorted()
            where !isTooLarge && ![".git", RelativeMount.sentName].contains(child) {
                try add("\(path)/\(child)", as: parts + [child])
            }
        }
    }

    private mutating func append(_ file: AttachedFile) {
        files.append(file)
        size += FileMount.size(of: file)
        isTooLarge = size > FileMount.limit
    }
}

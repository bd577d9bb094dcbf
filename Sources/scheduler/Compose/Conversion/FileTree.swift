internal import UnitFiles

/// The files below a path of the workstation, as far as they fit into a unit.
struct FileTree {
    private(set) var files: [AttachedFile] = []
    private(set) var isTooLarge = false
    /// Sockets, devices and broken links.
    private(set) var skipped: [String] = []
    private var size = 0
    private let workstation: Workstation
    private let place: Place

    init(_ path: String, _ workstation: Workstation, at place: Place) throws {
        (self.workstation, self.place) = (workstation, place)
        try add(path, as: [])
    }

    /// Modes do not follow the workstation's umask, so that every checkout gives the same unit.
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
            append(AttachedFile(path: name, content: content, mode: isExecutable ? 0o755 : 0o644))
        case .folder:
            guard parts.count < Limits.depth else {
                throw unreadable("it is more than \(Limits.depth) folders deep")
            }
            append(AttachedFile(path: name, content: nil, mode: 0o755))
            let names = try workstation.names(path).mapError { unreadable($0.description) }.get()
            for child in names.sorted() where !isTooLarge && child != ".git" {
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

/// What a path leads to. The raw value is the output of a `stat` ticket.
package enum PathKind: String, Sendable {
    case missing, file, directory
    /// A device, a socket or a FIFO.
    case special

    /// `mode` is that of stat(2), or nil if there is no such path. A link counts as a file.
    package init(mode: UInt32?) {
        switch mode.map({ $0 & 0o170000 }) {
        case nil: self = .missing
        case 0o040000: self = .directory
        case 0o100000, 0o120000: self = .file
        default: self = .special
        }
    }
}

/// Where `martlet compose cp` puts a file or a directory, by the rules of `docker cp`.
package struct FileCopy: Equatable, Sendable {
    package struct Fault: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    /// It exists, or the copy fails.
    package let directory: String
    /// The copy's name there; nil if the entries of a directory go there.
    package let name: String?

    package init(
        _ source: String, _ kind: PathKind, to destination: String, _ present: PathKind
    ) throws(Fault) {
        let fault = { Fault(description: "cannot copy '\(source)' to '\(destination)': " + $0) }
        guard kind != .missing else { throw fault("the source does not exist") }
        guard kind != .special, present != .special else {
            throw fault("only files and directories are copied; for a stream, use '-'")
        }
        guard present != .directory else {
            let last = FileCopy.split(source).name
            (directory, name) = (destination, ["", ".", ".."].contains(last) ? nil : last)
            return
        }
        guard kind == .file || present == .missing else {
            throw fault("a directory cannot replace a file")
        }
        let (parent, last) = FileCopy.split(destination)
        guard kind == .directory || !destination.hasSuffix("/"), last != ".", last != ".." else {
            throw fault("that directory does not exist")
        }
        (directory, name) = (parent, last)
    }

    /// Why `podman cp` has failed, from its output as one line; nil if it has copied everything. It
    /// stops reading at the archive's end marker, and may then complain that it cannot pass on the
    /// padding. A real failure is listed beside that complaint.
    package static func failure(code: UInt32, message: String) -> String? {
        guard !message.contains("no such container") else {
            return "the container was stopped meanwhile, as by a drain or a move of its volumes"
        }
        let start = "Error: 1 error occurred:"
        let reason =
            message.hasPrefix(start) ? message.drop { $0 != "*" }.dropFirst(2) : message[...]
        return code == 0 || reason == "io: read/write on closed pipe" ? nil : String(reason)
    }

    private static func split(_ path: String) -> (parent: String, name: String) {
        let parts = path.split(separator: "/")
        let parent = (path.hasPrefix("/") ? "/" : "") + parts.dropLast().joined(separator: "/")
        return (parent.isEmpty ? "." : parent, String(parts.last ?? ""))
    }
}

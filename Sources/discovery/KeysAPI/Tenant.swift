/// A caller who is known by the door through which he comes: the programs of one container.
///
/// He may have a root of his own, and bounds within it. Paths are as he names them: with the root
/// `/apps/web` his `/port` is `/apps/web/port`, and nothing he says leads out of there.
package struct Tenant: Equatable, Sendable {
    /// For people.
    package var name: String
    /// What is `/` to him; empty for the whole tree.
    private(set) var root: [UInt8] = []
    /// What he may read, and change; nil for everything.
    private(set) var readable: [[UInt8]]?
    private(set) var writable: [[UInt8]]?
    /// Services whose names he may ask for, in small letters; nil for all.
    package private(set) var services: Set<String>?

    package enum Fault: Error, Equatable, Sendable {
        case tooLong(limit: Int)
        case noName
        case badPath(String)
        case badService(String)
        case badLine(String)
    }

    /// - Parameters:
    ///   - read: directories and keys that may be read; with neither these nor `write`, all may be.
    ///   - write: those that may be changed, and read.
    ///   - services: whose names he may ask for; with none, all.
    package init(
        _ name: String, root: String = "/", read: [String] = [], write: [String] = [],
        services: [String] = []
    ) throws(Fault) {
        guard !name.isEmpty, !name.utf8.contains(10) else { throw .noName }
        self.name = name
        self.root = try Tenant.path(root)
        for service in services {
            guard !service.isEmpty, service.utf8.allSatisfy({ $0 > 32 }) else {
                throw .badService(service)
            }
            self.services = (self.services ?? []).union([service.lowercased()])
        }
        guard !read.isEmpty || !write.isEmpty else { return }
        var writable: [[UInt8]] = []
        for path in write { writable.append(try Tenant.path(path)) }
        var readable = writable
        for text in read {
            let path = try Tenant.path(text)
            if !readable.contains(path) { readable.append(path) }
        }
        self.readable = readable
        self.writable = writable
    }

    /// As the tree spells it, the root being nothing.
    private static func path(_ text: String) throws(Fault) -> [UInt8] {
        let names = text.utf8.split(separator: UInt8(ascii: "/"))
        guard text.hasPrefix("/"), !text.utf8.contains(10), !names.contains(where: isNoName) else {
            throw .badPath(text)
        }
        return names.flatMap { [UInt8(ascii: "/")] + $0 }
    }

    private static func isNoName(_ name: Substring.UTF8View.SubSequence) -> Bool {
        name.elementsEqual(".".utf8) || name.elementsEqual("..".utf8)
    }

    /// Has the whole tree, like every program of this machine.
    package var isUnbound: Bool { root.isEmpty && readable == nil }

    /// Whether he may read what the whole tree has at `path`.
    package func reads(_ path: String) -> Bool {
        root.isEmpty && permits(Array(path.utf8), toChange: false)
    }

    // MARK: On paper

    /// A line for each thing that is known of him.
    package var text: String {
        func lines(_ word: String, _ paths: [[UInt8]]) -> String {
            paths.map { "\(word) /\(String(decoding: $0.dropFirst(), as: UTF8.self))\n" }.joined()
        }
        return "name \(name)\n" + lines("root", root.isEmpty ? [] : [root])
            + lines("read", (readable ?? []).filter { !(writable ?? []).contains($0) })
            + lines("write", writable ?? [])
            + (services ?? []).sorted().map { "service \($0)\n" }.joined()
    }

    package init(text: String) throws(Fault) {
        guard text.utf8.count <= Limits.tenant else { throw .tooLong(limit: Limits.tenant) }
        var name = ""
        var root = "/"
        var read: [String] = []
        var write: [String] = []
        var services: [String] = []
        for line in text.split(separator: "\n") {
            let value = String(line.drop { $0 != " " }.dropFirst())
            switch line.prefix(while: { $0 != " " }) {
            case "name": name = value
            case "root": root = value
            case "read": read.append(value)
            case "write": write.append(value)
            case "service": services.append(value)
            default: throw .badLine(String(line))
            }
        }
        try self.init(name, root: root, read: read, write: write, services: services)
    }
}

extension Tenant.Fault: CustomStringConvertible {
    package var description: String {
        switch self {
        case .tooLong(let limit): "the container's name, paths and services exceed \(limit) bytes"
        case .noName: "the container's name must be one non-empty line"
        case .badPath(let path):
            "invalid path '\(path)'; use an absolute path without '.' or '..', such as "
                + "'/apps/web'"
        case .badService(let name): "invalid service name '\(name)'"
        case .badLine(let line): "unknown line '\(line)' in the container's description"
        }
    }
}

/// Absolute paths as text, without a look at the file system.
enum Path {
    static func components(_ path: String) -> [String] { path.fields("/").filter { !$0.isEmpty } }

    /// An absolute path without `.`, `..` or a final slash.
    static func resolve(_ path: String, in directory: String = "/") -> String {
        var parts: [String] = []
        for part in components(isAbsolute(path) ? path : directory + "/" + path) where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(part) }
        }
        return "/" + parts.joined(separator: "/")
    }

    static func isAbsolute(_ path: String) -> Bool { path.unicodeScalars.first == "/" }
    static func parent(_ path: String) -> String { resolve("..", in: path) }
    static func name(_ path: String) -> String { components(path).last ?? "" }

    /// The folders that it is below, from the root on.
    static func ancestors(_ path: String) -> [String] {
        let parts = components(path)
        return parts.indices.map { "/" + parts[..<$0].joined(separator: "/") }
    }

    /// In lower case; empty if there is none.
    static func suffix(_ path: String) -> String {
        let parts = name(path).fields(".")
        return parts.count > 1 ? parts[parts.count - 1].lowercased() : ""
    }

    /// Whether `path` is `folder` or is below it.
    static func contains(_ folder: String, _ path: String) -> Bool {
        folder == "/" || path == folder || path.utf8.starts(with: (folder + "/").utf8)
    }

    static func overlap(_ one: String, _ other: String) -> Bool {
        contains(one, other) || contains(other, one)
    }

    static func relative(_ path: String, to directory: String) -> [String] {
        let (own, base) = (components(path), components(directory))
        let common = zip(own, base).prefix { $0 == $1 }.count
        return Array(repeating: "..", count: base.count - common) + own.dropFirst(common)
    }
}

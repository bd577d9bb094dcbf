/// Lexical operations on slash-separated paths, as in Go's `path` package.
package enum SlashPath {
    /// Without empty names, "." and, where possible, "..". An empty result is ".".
    package static func clean(_ path: [UInt8]) -> [UInt8] {
        let isAbsolute = path.first == .slash
        let (current, parent) = (Array(".".utf8)[...], Array("..".utf8)[...])
        var names: [ArraySlice<UInt8>] = []
        for name in path.split(separator: .slash) where name != current {
            if name == parent, let last = names.last, last != parent {
                names.removeLast()
            } else if name != parent || !isAbsolute {
                names.append(name)
            }
        }
        let joined = (isAbsolute ? [.slash] : []) + Array(names.joined(separator: [UInt8.slash]))
        return joined.isEmpty ? Array(current) : joined
    }

    package static func clean(_ path: String) -> String { clean(Array(path.utf8)).text }

    package static func directory(_ path: String) -> String { directory(Array(path.utf8)).text }

    static func directory(_ path: [UInt8]) -> [UInt8] {
        clean(path.lastIndex(of: .slash).map { Array(path[...$0]) } ?? [])
    }

    static func base(_ path: [UInt8]) -> [UInt8] {
        guard !path.isEmpty else { return Array(".".utf8) }
        let backwards = path.reversed().drop { $0 == .slash }.prefix { $0 != .slash }
        return backwards.isEmpty ? [.slash] : backwards.reversed()
    }
}

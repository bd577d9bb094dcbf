/// The largest types may not gain methods. A new feature gets a type that owns its state.
enum MethodCountRule {
    /// Lower a limit when its type shrinks.
    static let limits = [
        "Store": 596, "Placement": 157, "Raft": 127, "MVCC": 116, "Client": 107,
        "CommandContext": 89,
    ]

    static func violations(_ files: [SourceFile], limits: [String: Int] = limits) -> [String] {
        let found = counts(
            files.filter { file in file.isSwift && limits.keys.contains(where: file.code.has) })
        return limits.sorted { $0.key < $1.key }.compactMap { type, limit in
            guard let count = found[type] else {
                return "'\(type)' has no methods; remove its limit"
            }
            guard count > limit else { return nil }
            return
                "'\(type)' has \(count) methods, and its limit is \(limit); move some to a new type"
        }
    }

    /// Counts each `func` that is directly in a top-level type or in one of its extensions.
    static func counts(_ files: [SourceFile]) -> [String: Int] {
        var counts: [String: Int] = [:]
        for file in files {
            var type: String?
            for line in file.code.utf8.split(separator: UInt8(ascii: "\n")) {
                let indent = line.prefix { $0 == UInt8(ascii: " ") }.count
                if indent == 0, !"{#".utf8.contains(line[line.startIndex]) {
                    type = words(line).drop { !keywords.contains($0) }.dropFirst().first
                } else if indent == 4, let type, words(line).contains("func") {
                    counts[type, default: 0] += 1
                }
            }
        }
        return counts
    }

    private static let keywords: Set = ["struct", "class", "enum", "extension"]

    private static func words(_ line: Substring.UTF8View) -> [String] {
        line.split { " :<{".utf8.contains($0) }.map { String(decoding: $0, as: UTF8.self) }
    }
}

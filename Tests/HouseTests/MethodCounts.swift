/// The largest types may not gain methods. A new feature gets a type that owns its state.
enum MethodCountRule {
    /// Lower a limit when its type shrinks.
    static let limits = [
        "Store": 662, "ClusterView": 245, "Placement": 158, "Raft": 147, "MVCC": 137, "Client": 111,
        "CommandContext": 97,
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

    /// Counts the methods that are directly in a top-level type or in one of its extensions. Computed
    /// properties and subscripts count too, because any method could be written as one.
    static func counts(_ files: [SourceFile]) -> [String: Int] {
        var counts: [String: Int] = [:]
        for file in files {
            var type: String?
            let lines = file.code.utf8.split(separator: UInt8(ascii: "\n"))
            for (index, line) in lines.enumerated() {
                if indent(line) == 0, !"{#".utf8.contains(line[line.startIndex]) {
                    type = words(line).drop { !keywords.contains($0) }.dropFirst().first
                } else if indent(line) == 4, let type, beginsMethod(lines[index...]) {
                    counts[type, default: 0] += 1
                }
            }
        }
        return counts
    }

    private static func beginsMethod(_ lines: ArraySlice<Substring.UTF8View>) -> Bool {
        let first = words(lines[lines.startIndex])
        if first.contains("func") || first.contains("subscript") { return true }
        guard first.contains("var") else { return false }
        // A long type continues on further lines, and its brace may have a line of its own.
        let rest = lines.dropFirst().prefix {
            indent($0) > 4 || words($0).isEmpty || $0.dropFirst(4).first == UInt8(ascii: ")")
        }
        let text = Array(([lines[lines.startIndex]] + rest).joined())
        let body = text.drop { !"={".utf8.contains($0) }
        guard body.first == UInt8(ascii: "{") else { return false }
        return !["didSet", "willSet"].contains(
            words(String(decoding: body, as: UTF8.self)[...].utf8).first)
    }

    private static func indent(_ line: Substring.UTF8View) -> Int {
        line.prefix { $0 == UInt8(ascii: " ") }.count
    }

    private static let keywords: Set = ["struct", "class", "enum", "extension"]

    private static func words(_ line: Substring.UTF8View) -> [String] {
        line.split { " :<{(".utf8.contains($0) }.map { String(decoding: $0, as: UTF8.self) }
    }
}

/// The values of a build's arguments.
struct BuildArguments {
    /// Those of the command line.
    private(set) var given: [String: String] = [:]
    /// Those that FROM may use. One whose value is not known here is missing.
    private var globals: [String: String] = [:]

    /// Each of `arguments` is "NAME=VALUE".
    init(_ arguments: [String], for file: Dockerfile) {
        for (name, value) in arguments.map(\.assignment) { given[name] = value }
        for (name, value) in file.globals.flatMap(\.words).map(\.assignment) {
            let isAutomatic = name.hasPrefix("TARGET") || name.hasPrefix("BUILD")
            let unset = globals[name] ?? (isAutomatic ? nil : "")
            globals[name] = given[name] ?? (value == nil ? unset : expand(value ?? ""))
        }
    }

    /// Replaces `$NAME`, `${NAME}` and `${NAME:-DEFAULT}` as FROM does. Nil for any other form.
    func expand(_ word: String) -> String? {
        let isQuoted = word.count > 1 && word.hasPrefix("\"") && word.hasSuffix("\"")
        var (rest, result) = (isQuoted ? word.dropFirst().dropLast() : word[...], "")
        guard !rest.contains(where: "\"'\\`".contains) else { return nil }
        while let next = rest.popFirst() {
            guard let part = next == "$" ? takeVariable(&rest) : String(next) else { return nil }
            result += part
        }
        return result
    }

    private func takeVariable(_ rest: inout Substring) -> String? {
        let hasBraces = rest.hasPrefix("{")
        let name = rest.dropFirst(hasBraces ? 1 : 0).prefix {
            $0.isLetter || $0.isNumber || $0 == "_"
        }
        rest = rest[name.endIndex...]
        guard let value = globals[String(name)] else { return nil }
        guard hasBraces else { return value }
        let modifier = rest.prefix { $0 != "}" }
        rest = rest[modifier.endIndex...].dropFirst()
        guard !modifier.isEmpty else { return value }
        guard modifier.hasPrefix(":-"), !modifier.contains("$") else { return nil }
        return value.isEmpty ? String(modifier.dropFirst(2)) : value
    }
}

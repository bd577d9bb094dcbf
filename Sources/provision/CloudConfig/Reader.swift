internal import Base
internal import YAML

/// Reads typed values from YAML and collects diagnostics. Its extensions read the sections.
struct Reader {
    let variables: Variables
    private(set) var usedVariables: [Variables.Name] = []
    private(set) var diagnostics: [Diagnostic] = []
    /// Stands for the diagnostics beyond the limit; it is an error if one of them is.
    private(set) var omitted: Diagnostic?
    /// What is left of `Limits.values`.
    private(set) var remainingBytes = Limits.values

    /// Where the keys belong that are most often indented wrongly.
    private static let locations = [
        "hostname": "at the top level", "ssh_authorized_keys": "at the top level",
        "write_files": "at the top level", "coreos": "at the top level",
        "martlet": "at the top level", "units": "under 'coreos'", "cluster": "under 'martlet'",
    ]

    init(variables: Variables) { self.variables = variables }

    mutating func report(_ diagnostic: Diagnostic) {
        guard diagnostics.count >= Limits.diagnostics else {
            if !diagnostics.contains(diagnostic) { diagnostics.append(diagnostic) }
            return
        }
        guard omitted == nil || omitted?.kind == .warning && diagnostic.kind == .error else {
            return
        }
        omitted = Diagnostic(
            diagnostic.kind, line: diagnostic.line,
            "\(diagnostic.message) (more than \(Limits.diagnostics) messages; others are omitted)")
    }

    mutating func error(_ line: Int, _ message: String) {
        report(Diagnostic(.error, line: line, message))
    }

    mutating func warning(_ line: Int, _ message: String) {
        report(Diagnostic(.warning, line: line, message))
    }

    /// Counts `count` bytes against `Limits.values`; false when they do not fit.
    mutating func reserve(_ count: Int, line: Int) -> Bool {
        guard remainingBytes >= 0 else { return false }
        remainingBytes -= count
        if remainingBytes < 0 {
            error(line, "the decoded values are larger than \(Limits.values >> 20) MiB in total")
        }
        return remainingBytes >= 0
    }

    // MARK: Mappings

    /// The values of a mapping under the spellings in `keys`. Empty values are left out.
    mutating func section(
        _ value: YAML?, _ name: String, keys: [String], unsupported: [String] = []
    ) -> [String: YAML] {
        guard let value else { return [:] }
        guard case .map(let entries) = value.content else {
            let what = name.isEmpty ? "a cloud-config" : "'\(name)'"
            error(value.line, "\(what) must be a mapping of 'key: value' lines")
            return [:]
        }
        var values: [String: YAML] = [:]
        var lines: [String: Int] = [:]
        for entry in entries where reserve(entry.key.utf8.count, line: entry.line) {
            let normal = Reader.normalized(entry.key)
            guard let key = keys.first(where: { Reader.normalized($0) == normal }) else {
                ignore(entry, in: name, keys: keys, unsupported: unsupported)
                continue
            }
            if let first = lines.updateValue(entry.line, forKey: key) {
                error(
                    entry.line, "duplicate key '\(entry.key)'; it is already set in line \(first)")
            }
            if !entry.value.isNothing { values[key] = entry.value }
        }
        return values
    }

    private mutating func ignore(
        _ entry: YAML.Entry, in section: String, keys: [String], unsupported: [String]
    ) {
        let normal = Reader.normalized(entry.key)
        let place = section.isEmpty ? "" : " in '\(section)'"
        guard !unsupported.contains(normal) else {
            return warning(entry.line, "'\(entry.key)'\(place) is not supported yet and is ignored")
        }
        let hint =
            Reader.locations[normal].map { "; it belongs \($0)" }
            ?? Suggestion.question(normal.lowercased(), among: keys + unsupported)
        warning(entry.line, "unknown key \(Reader.quotedKey(entry.key))\(place) is ignored\(hint)")
    }

    private static func normalized(_ key: String) -> String {
        String(decoding: key.utf8.map { $0 == 0x2D ? 0x5F : $0 }, as: UTF8.self)
    }

    /// A typing mistake can make a secret part of a key, as in `{token:abc}`.
    private static func quotedKey(_ key: String) -> String {
        let word = key.prefix { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" }
        guard word.count <= Limits.quotedKey else { return "'\(word.prefix(4))…'" }
        return "'\(word)\(word.endIndex < key.endIndex ? "…" : "")'"
    }

    // MARK: Lists and scalars

    mutating func list(_ value: YAML?, _ name: String) -> [YAML] {
        guard let value else { return [] }
        guard case .list(let items) = value.content else {
            error(value.line, "'\(name)' must be a list; start each item with '- '")
            return []
        }
        return items.filter { !$0.isNothing }
    }

    /// A scalar as it is written, so `0644` and `off` keep their spelling, with variables replaced.
    mutating func text(_ value: YAML?, _ name: String) -> String? {
        guard let value, let written = scalar(value, name) else { return nil }
        guard !value.isBinary else {
            error(value.line, "'\(name)' cannot be '!!binary'; only the content of a file can")
            return nil
        }
        let (text, used) = variables.substitute(in: written)
        for variable in used {
            if !usedVariables.contains(variable) { usedVariables.append(variable) }
            guard variables.values[variable] == nil else { continue }
            error(
                value.line,
                "no address is known for '$\(variable.rawValue)'; configure one, or set "
                    + "\(variable.environment) to an IP address")
        }
        return text
    }

    mutating func scalar(_ value: YAML, _ name: String) -> String? {
        guard case .scalar(let text, _) = value.content else {
            error(value.line, "'\(name)' must be a string, not a list or a mapping")
            return nil
        }
        return reserve(text.utf8.count, line: value.line) ? text : nil
    }

    mutating func requiredText(
        _ key: String, of values: [String: YAML], in section: String, line: Int
    ) -> String? {
        if values[key] == nil { error(line, "'\(key)' is missing in '\(section)'") }
        return text(values[key], key)
    }

    mutating func flag(_ value: YAML?, _ name: String) -> Bool? {
        guard let value, let text = text(value, name) else { return nil }
        if case .truth(let truth) = YAML.Plain(text) { return truth }
        error(value.line, "'\(name)' must be true or false, not \(quoted(text))")
        return nil
    }

    static func trimmed(_ text: String) -> String {
        var rest = text.drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest.removeLast() }
        return String(rest)
    }
}

extension YAML {
    var isMapping: Bool {
        if case .map = content { true } else { false }
    }
}

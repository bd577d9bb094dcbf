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

    /// The text, for the column of a variable.
    var sourceLines: [ArraySlice<UInt8>] = []
    /// What the keys other than `write_files` and `coreos.units` amount to.
    var generatedFiles: [CloudConfig.File] = []
    var generatedUnits: [CloudConfig.Unit] = []
    var daemonSettings: [ConfiguredDaemon: DaemonSettings] = [:]

    init(variables: Variables) { self.variables = variables }

    mutating func report(_ diagnostic: Diagnostic) {
        guard diagnostics.count >= Limits.diagnostics else {
            if !diagnostics.contains(diagnostic) { diagnostics.append(diagnostic) }
            return
        }
        guard omitted == nil || omitted?.kind != .error && diagnostic.kind == .error else {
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

    mutating func note(_ line: Int, _ message: String) {
        report(Diagnostic(.note, line: line, message))
    }

    /// An error, unless `text` is an unfilled template: CoreOS accepted those.
    mutating func invalid(_ text: String, _ line: Int, _ message: String) {
        guard Names.isPlaceholder(text) else { return error(line, message) }
        warning(line, "\(quoted(text)) looks like a placeholder of a template and is ignored")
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
                warning(
                    entry.line,
                    "duplicate key '\(entry.key)'; it is already set in line \(first); the last wins"
                )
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
            return warning(entry.line, "'\(entry.key)'\(place) is not supported and is ignored")
        }
        let location = Reader.locations[normal].map { "; it belongs \($0)" }
        let hint = location ?? Suggestion.question(normal.lowercased(), among: keys + unsupported)
        let message = "unknown key \(Reader.quotedKey(entry.key))\(place) is ignored\(hint)"
        var diagnostic = Diagnostic(.warning, line: entry.line, message)
        diagnostic.isMisspelledKey = location == nil && !hint.isEmpty
        report(diagnostic)
    }

    static func normalized(_ key: String) -> String {
        String(decoding: key.utf8.map { $0 == 0x2D ? 0x5F : $0 }, as: UTF8.self)
    }

    /// A typing mistake can make a secret part of a key, as in `{token:abc}`.
    static func quotedKey(_ key: String) -> String {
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
        return substituted(written, line: value.line)
    }

    mutating func substituted(_ written: String, line: Int) -> String {
        let (text, used) = variables.substitute(in: written)
        for variable in used where address(variable) == nil && omitted?.kind != .error {
            let place = position(of: variable, from: line)
            error(
                place?.line ?? line,
                (place.map { "column \($0.column): " } ?? "")
                    + "no address is known for '$\(variable.rawValue)'; configure one, or set "
                    + "\(variable.environment) to an IP address")
        }
        return text
    }

    /// The value of a variable, which counts as used.
    mutating func address(_ variable: Variables.Name) -> String? {
        if !usedVariables.contains(variable) { usedVariables.append(variable) }
        return variables.values[variable]
    }

    /// Nil for a text that was encoded.
    private func position(of variable: Variables.Name, from first: Int) -> (line: Int, column: Int)?
    {
        let token = Array("$\(variable.rawValue)".utf8)
        for (offset, line) in sourceLines.dropFirst(max(0, first - 1)).prefix(Limits.searchedLines)
            .enumerated()
        where line.contains(token[0]) {
            for range in line.ranges(of: token) where line[..<range.lowerBound].last != 0x5C {
                let column = line[..<range.lowerBound].count { $0 & 0xC0 != 0x80 } + 1
                return (first + offset, column)
            }
        }
        return nil
    }

    /// A list of strings, or a single one.
    mutating func texts(_ value: YAML?, _ name: String) -> [String] {
        guard let value else { return [] }
        return (value.items == nil ? [value] : limitedList(value, name)).compactMap {
            text($0, name)
        }
    }

    /// A list of at most `Limits.items`.
    mutating func limitedList(_ value: YAML?, _ name: String) -> [YAML] {
        let items = list(value, name)
        guard items.count > Limits.items else { return items }
        error(items[Limits.items].line, "'\(name)' has more than \(Limits.items) items")
        return []
    }

    /// A string without control characters, which cannot add a line to a file.
    mutating func oneLine(_ value: YAML?, _ name: String) -> String? {
        guard let value, let text = text(value, name).map(Reader.trimmed), !text.isEmpty else {
            return nil
        }
        guard !text.unicodeScalars.contains(where: Diagnostic.isControl),
            text.utf8.count <= Limits.setting
        else {
            error(value.line, "'\(name)' must be one line of at most \(Limits.setting) bytes")
            return nil
        }
        return text
    }

    mutating func generate(
        _ path: String, _ lines: [String], mode: UInt32 = 0o644, line: Int, daemon: String? = nil,
        contentLines: [Int] = []
    ) {
        let content = Array(lines.map { $0 + "\n" }.joined().utf8)
        generatedFiles.append(
            CloudConfig.File(
                path: path, content: content, mode: mode, line: line, daemon: daemon,
                contentLines: contentLines))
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
    var isMapping: Bool { entries != nil }

    /// The line of the key with this name, in either spelling.
    func line(of key: String) -> Int {
        entries?.first { Reader.normalized($0.key) == Reader.normalized(key) }?.line ?? line
    }
}

internal import Base
internal import CloudConfig
internal import YAML

/// A value in a YAML or JSON document. Its errors name its key and its line.
struct Field {
    private let value: YAML
    /// The key in its mapping, or that of its list.
    let key: String
    /// Such as `config[0].subnets`.
    private let path: String

    private init(_ value: YAML, key: String = "", path: String = "") {
        (self.value, self.key, self.path) = (value, key, path)
    }

    /// Nil for an empty document.
    static func yaml(_ bytes: [UInt8]) throws(Diagnostic) -> Field? {
        let text = try decoded(bytes)
        do throws(YAML.Fault) {
            return try YAML.documents(text, onDuplicate: { _ in }).first.map { Field($0) }
        } catch {
            throw Diagnostic(
                .error, line: error.line, "invalid YAML: \(error.message)\(error.hint(in: text))")
        }
    }

    static func json(_ bytes: [UInt8]) throws(Diagnostic) -> Field {
        let text = try decoded(bytes)
        do throws(JSON.Fault) {
            return Field(tree(try JSON(parsing: text)))
        } catch {
            let line = text.prefix(error.at).count { $0 == 0x0A } + 1
            throw Diagnostic(.error, line: line, "invalid JSON: \(error.what)")
        }
    }

    /// Text that was pasted from a web page is indented with no-break spaces.
    private static func decoded(_ bytes: [UInt8]) throws(Diagnostic) -> [UInt8] {
        do throws(TextFile.Fault) {
            return try TextFile.decode(bytes).replacing([0xC2, 0xA0], with: [0x20])
        } catch {
            throw Diagnostic(.error, error.description)
        }
    }

    private static func tree(_ json: JSON) -> YAML {
        switch json {
        case .string(let text): .text(text)
        case .array(let items): .list(items.map(tree))
        case .object(let members): .map(members.map { YAML.Entry($0.name, tree($0.value)) })
        case .null, .bool, .integer, .number: .word(json.line)
        }
    }

    // MARK: Values that may be absent

    /// Nil also for null and for an empty string.
    subscript(key: String) -> Field? { value[key].flatMap { child($0, key) } }

    var text: String? { if case .scalar(let text, _) = value.content { text } else { nil } }

    /// The items of a list. Any other value counts as a list of one.
    var items: [Field] {
        value.items?.enumerated().map { Field($1, key: key, path: "\(path)[\($0)]") } ?? [self]
    }

    var entries: [Field] { value.entries?.compactMap { child($0.value, $0.key) } ?? [] }

    /// The scalar, or the scalars below a list or a mapping.
    var strings: [String] {
        text.map { [$0] } ?? (value.items == nil ? entries : items).flatMap(\.strings)
    }

    private func child(_ value: YAML, _ key: String) -> Field? {
        guard !value.isNothing, value.content != .scalar("", isPlain: false) else { return nil }
        return Field(value, key: key, path: path.isEmpty ? key : "\(path).\(key)")
    }

    // MARK: Values that must be right

    func error(_ message: String) -> Diagnostic {
        Diagnostic(
            .error, line: value.line, "\(path.isEmpty ? "the file" : quoted(path)) \(message)")
    }

    func warning(_ message: String) -> Diagnostic {
        Diagnostic(.warning, line: value.line, error(message).message)
    }

    func mapping() throws(Diagnostic) -> Field {
        guard value.entries != nil else { throw error("must be a mapping") }
        return self
    }

    /// Throws if the key is there without a value, as a template leaves it.
    func refuseEmpty(_ key: String) throws(Diagnostic) {
        guard let entry = value.entries?.first(where: { $0.key == key }), self[key] == nil else {
            return
        }
        throw Diagnostic(.error, line: entry.line, "\(quoted("\(path).\(key)")) has no value")
    }

    func required(_ key: String) throws(Diagnostic) -> Field {
        guard let field = try mapping()[key] else { throw error("has no '\(key)'") }
        return field
    }

    /// The items under `key`, or none.
    func list(_ key: String) throws(Diagnostic) -> [Field] {
        guard let field = try mapping()[key] else { return [] }
        let items = field.items
        guard items.count <= Limits.items else {
            throw field.error("has more than \(Limits.items) items")
        }
        return items
    }

    /// `wanted` completes "must be ...".
    func parse<Value>(_ wanted: String, _ convert: (String) -> Value?) throws(Diagnostic) -> Value {
        guard let result = text.flatMap(convert) else {
            throw error("must be \(wanted)" + (text.map { ", not \(quoted($0))" } ?? ""))
        }
        return result
    }

    func string() throws(Diagnostic) -> String { try parse("a string") { $0 } }

    func number(in range: ClosedRange<Int> = 0...Int(UInt32.max)) throws(Diagnostic) -> Int {
        try parse("a number from \(range.lowerBound) to \(range.upperBound)") { text in
            Int(text).flatMap { range.contains($0) ? $0 : nil }
        }
    }

    func isOn() throws(Diagnostic) -> Bool { try parse("true or false", Field.truth) }

    static func truth(_ text: String) -> Bool? {
        switch text.lowercased() {
        case "true", "yes", "on", "y", "1": true
        case "false", "no", "off", "n", "0": false
        default: nil
        }
    }

    func choice(_ words: [String]) throws(Diagnostic) -> String {
        try parse("one of \(words.joined(separator: ", "))") { text in
            words.contains(text.lowercased()) ? text.lowercased() : nil
        }
    }
}

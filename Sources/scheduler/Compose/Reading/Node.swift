internal import Base

/// A value of a Compose file after interpolation, with its place. Numbers and booleans are text.
struct Node: Sendable {
    enum Content: Sendable {
        case null
        case text(String)
        case list([Node])
        case map(Mapping)
    }

    enum Tag: String, CaseIterable, Sendable {
        case reset = "!reset"
        case override = "!override"
    }

    enum PathOrigin: Sendable { case directory, home }

    /// Keeps the order of its keys.
    struct Mapping: Sendable {
        private var keys: [String] = []
        private var values: [String: Node] = [:]

        init(_ entries: [(key: String, value: Node)] = []) {
            for (key, value) in entries { set(key, value) }
        }

        var entries: [(key: String, value: Node)] { keys.map { ($0, values[$0]!) } }

        subscript(key: String) -> Node? { values[key] }

        mutating func set(_ key: String, _ value: Node) {
            if values.updateValue(value, forKey: key) == nil { keys.append(key) }
        }
    }

    var content: Content
    var place: Place
    /// The key that it, or the list that it is in, stands under.
    var key = ""
    var tag: Tag?
    /// What the text starts from, if it is a path that the file did not give as an absolute one.
    var pathOrigin: PathOrigin?
    /// How the file has a number that reads as another text, such as `022` for 18.
    var spelling: String?
    /// The variables of `.env`, `env_file` or the shell that the text was made from.
    var variables: [(name: String, value: String)] = []

    // MARK: Building

    /// Another value in the same place.
    func with(_ content: Content) -> Node {
        Node(content: content, place: place, key: key, tag: tag, variables: variables)
    }
    func with(text: String) -> Node { with(.text(text)) }
    func with(entries: [(key: String, value: Node)]) -> Node { with(.map(Mapping(entries))) }

    /// A value within this one.
    func child(_ key: String, _ content: Content) -> Node {
        Node(content: content, place: place, key: key)
    }

    /// A value within this one that comes from outside the Compose files.
    func variable(_ name: String, _ value: String) -> Node {
        Node(content: .text(value), place: place, key: name, variables: [(name, value)])
    }

    /// A map of those fields that have a value.
    func with(fields: KeyValuePairs<String, String?>) -> Node {
        with(entries: fields.compactMap { key, text in text.map { (key, child(key, .text($0))) } })
    }

    mutating func set(_ key: String, _ value: Node) {
        var mapping = self.mapping ?? Mapping()
        content = .null
        mapping.set(key, value)
        content = .map(mapping)
    }

    /// Replaces the value of `key`, unless that is missing, null or reset.
    mutating func update(_ key: String, _ transform: (Node) throws -> Node) rethrows {
        guard let value = self[key], value.tag != .reset else { return }
        set(key, try transform(value))
    }

    // MARK: Reading

    var isNull: Bool { if case .null = content { true } else { false } }
    var scalar: String? { if case .text(let text) = content { text } else { nil } }
    var list: [Node]? { if case .list(let items) = content { items } else { nil } }
    var mapping: Mapping? { if case .map(let mapping) = content { mapping } else { nil } }

    /// The items of a list, or the values of a map.
    var children: [Node] { list ?? mapping?.entries.map(\.value) ?? [] }

    /// Nil also for a null.
    subscript(key: String) -> Node? { mapping?[key].flatMap { $0.isNull ? nil : $0 } }

    func error(_ text: String) -> ComposeError { place.error(text) }

    func invalid(expected: String) -> ComposeError {
        error(
            "invalid \(scalar.map { "value '\($0)'" } ?? "value") in '\(key)': expected \(expected)"
        )
    }

    func text() throws -> String {
        guard let scalar else {
            let advice = mapping == nil ? "" : "; put it in quotes if it has ': '"
            throw invalid(expected: "a string" + advice)
        }
        return scalar
    }

    func text(_ key: String) throws -> String {
        guard let value = self[key] else { throw error("an entry of '\(self.key)' needs '\(key)'") }
        return try value.text()
    }

    func items() throws -> [Node] {
        guard let items = isNull ? [] : list else { throw invalid(expected: "a list") }
        return items
    }

    func items(_ key: String) throws -> [Node] { try self[key]?.items() ?? [] }

    func entries() throws -> [(key: String, value: Node)] {
        guard let entries = isNull ? [] : mapping?.entries else { throw invalid(expected: "a map") }
        return entries
    }

    func entries(_ key: String) throws -> [(key: String, value: Node)] {
        try self[key]?.entries() ?? []
    }

    func flag() throws -> Bool {
        switch scalar?.lowercased() {
        case "true", "yes", "y", "on": return true
        case "false", "no", "n", "off": return false
        default: throw invalid(expected: "true or false")
        }
    }

    func flag(_ key: String) throws -> Bool { try self[key]?.flag() ?? false }

    func integer(_ range: ClosedRange<Int> = 0...Int(UInt32.max)) throws -> Int {
        guard let number = scalar.flatMap({ Int($0) }), range.contains(number) else {
            throw invalid(expected: "a number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    func milliseconds() throws -> Int {
        guard let span = scalar.flatMap(Scalars.milliseconds) else {
            throw invalid(expected: "a duration such as '10s' or '1m30s'")
        }
        return span
    }

    func bytes() throws -> Int {
        guard let size = scalar.flatMap(Scalars.bytes) else {
            throw invalid(expected: "a size such as '512m' or '2g'")
        }
        return size
    }

    /// A file's mode. YAML has made a decimal number of `0440`, unless it was in quotes.
    func mode() throws -> UInt16 {
        let text = try text()
        guard let mode = UInt16(text.after("0o") ?? text, radix: text.hasPrefix("0") ? 8 : 10),
            mode <= 0o7777
        else { throw invalid(expected: "a mode such as 0440") }
        return mode
    }

    func choice(_ choices: [String]) throws -> String {
        guard let scalar, choices.contains(scalar) else {
            throw invalid(expected: "one of " + choices.joined(separator: ", "))
        }
        return scalar
    }

    /// Refuses any other key, except for extensions.
    func allow(_ known: [String]) throws {
        for (name, value) in try entries() where !known.contains(name) && !name.hasPrefix("x-") {
            let advice = Suggestion.question(name, among: known)
            throw value.error(
                "unknown key '\(name)'\(key.isEmpty ? "" : " in '\(key)'")"
                    + (advice.isEmpty ? "; remove it, or check its indentation" : advice))
        }
    }

    var json: JSON {
        switch content {
        case .null: .null
        case .text(let text): .string(text)
        case .list(let items): .array(items.map(\.json))
        case .map(let mapping):
            .object(
                mapping.entries.sorted { $0.key < $1.key }.map {
                    JSON.Member($0.key, $0.value.json)
                })
        }
    }
}

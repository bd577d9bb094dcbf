/// Parses the structure of a document: headers, keys, arrays and inline tables.
struct Parser {
    private var cursor: Cursor

    init(_ text: [UInt8]) { cursor = Cursor(text) }

    mutating func document() throws(TOML.Fault) -> [TOML.Entry] {
        let root = TableBuilder(.header, line: 1)
        var table = root
        while true {
            try cursor.skipEmptyLines()
            guard !cursor.rest.isEmpty else { return root.entries }
            if cursor.pop("[") { table = try header(root) } else { try pair(table, depth: 0) }
            guard try cursor.skipLineEnd() || cursor.rest.isEmpty else {
                throw cursor.fault("expected the end of the line")
            }
        }
    }

    private mutating func expect(_ text: String) throws(TOML.Fault) {
        cursor.skipBlanks()
        guard cursor.pop(text) else { throw cursor.fault("expected '\(text)'") }
    }

    private mutating func header(_ root: TableBuilder) throws(TOML.Fault) -> TableBuilder {
        let isArray = cursor.pop("[")
        let path = try key()
        try expect(isArray ? "]]" : "]")
        return try root.open(path, isArray: isArray, line: cursor.line)
    }

    private mutating func key() throws(TOML.Fault) -> [String] {
        var path: [String] = []
        repeat {
            guard path.count < TOML.maxDepth else {
                throw cursor.fault("a key has more than \(TOML.maxDepth) parts")
            }
            cursor.skipBlanks()
            path.append(try simpleKey())
            cursor.skipBlanks()
        } while cursor.pop(".")
        return path
    }

    private mutating func simpleKey() throws(TOML.Fault) -> String {
        if let quoted = try cursor.string(allowsMultiline: false) { return quoted }
        let name = cursor.pop(while: \.isOfBareKey)
        guard !name.isEmpty else { throw cursor.fault("expected a key") }
        return String(decoding: name, as: UTF8.self)
    }

    private mutating func pair(_ table: TableBuilder, depth: Int) throws(TOML.Fault) {
        let path = try key()
        try expect("=")
        cursor.skipBlanks()
        try table.set(path, try node(depth: depth))
    }

    private mutating func node(depth: Int) throws(TOML.Fault) -> TOML.Node {
        guard depth <= TOML.maxDepth else {
            throw cursor.fault("values are nested more than \(TOML.maxDepth) deep")
        }
        let line = cursor.line
        if cursor.pop("[") { return TOML.Node(value: try array(depth), line: line) }
        if cursor.pop("{") { return TOML.Node(value: try inlineTable(depth), line: line) }
        return TOML.Node(value: try scalar(), line: line)
    }

    private mutating func array(_ depth: Int) throws(TOML.Fault) -> TOML.Value {
        var items: [TOML.Node] = []
        repeat {
            try cursor.skipEmptyLines()
            if cursor.starts(with: "]") || cursor.rest.isEmpty { break }
            items.append(try node(depth: depth + 1))
            try cursor.skipEmptyLines()
        } while cursor.pop(",")
        guard cursor.pop("]") else { throw cursor.fault("expected ',' or ']'") }
        return .array(items)
    }

    private mutating func inlineTable(_ depth: Int) throws(TOML.Fault) -> TOML.Value {
        let table = TableBuilder(.header, line: cursor.line)
        cursor.skipBlanks()
        if cursor.pop("}") { return .table([]) }
        repeat {
            try pair(table, depth: depth + 1)
            cursor.skipBlanks()
        } while cursor.pop(",")
        try expect("}")
        return .table(table.entries)
    }

    private mutating func scalar() throws(TOML.Fault) -> TOML.Value {
        if let text = try cursor.string(allowsMultiline: true) { return .string(text) }
        func belongs(_ byte: UInt8) -> Bool { byte.isOfBareKey || "+.:".utf8.contains(byte) }
        var word = cursor.pop(while: belongs)
        // A space may separate a date from its time.
        if word.count == 10, cursor.rest.dropFirst().first?.isDigit == true, cursor.pop(" ") {
            word += [0x20] + cursor.pop(while: belongs)
        }
        if let value = Scalars.value(word) { return value }
        let shown = String(decoding: word.prefix(40), as: UTF8.self)
        throw cursor.fault(
            (word.isEmpty ? "expected a value" : "invalid value '\(shown)'")
                + "; a string needs quotes")
    }
}

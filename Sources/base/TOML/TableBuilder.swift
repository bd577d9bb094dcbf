/// A table that later lines may still add to. It enforces that nothing is defined twice.
final class TableBuilder {
    enum Origin {
        /// Named only as the parent in a `[a.b]` header; its own header may follow.
        case implicit
        case header
        case dottedKey
    }

    private enum Member {
        /// Also an inline table or an array, to which nothing can be added.
        case value(TOML.Node)
        case table(TableBuilder)
        case tables(TableArray)
    }

    private final class TableArray { var items: [TableBuilder] = [] }

    private var origin: Origin
    private let line: Int
    private var members: [(key: String, member: Member)] = []
    /// By bytes, because `String` treats different spellings of an accented letter as equal.
    private var places: [[UInt8]: Int] = [:]

    init(_ origin: Origin, line: Int) { (self.origin, self.line) = (origin, line) }

    private subscript(key: String) -> Member? { places[Array(key.utf8)].map { members[$0].member } }

    private func add(_ key: String, _ member: Member) {
        places[Array(key.utf8)] = members.count
        members.append((key, member))
    }

    private func addTable(_ key: String, _ origin: Origin, _ line: Int) -> TableBuilder {
        let table = TableBuilder(origin, line: line)
        add(key, .table(table))
        return table
    }

    private static func duplicate(_ key: String, _ line: Int) -> TOML.Fault {
        TOML.Fault(line: line, "'\(key)' is already defined")
    }

    /// `a.b.c = value`.
    func set(_ path: [String], _ node: TOML.Node) throws(TOML.Fault) {
        var table = self
        for key in path.dropLast() {
            switch table[key] {
            case nil: table = table.addTable(key, .dottedKey, node.line)
            case .table(let inner) where inner.origin != .header:
                inner.origin = .dottedKey
                table = inner
            default: throw TableBuilder.duplicate(key, node.line)
            }
        }
        guard table[path.last!] == nil else { throw TableBuilder.duplicate(path.last!, node.line) }
        table.add(path.last!, .value(node))
    }

    /// `[a.b]`, or `[[a.b]]` with `isArray`. Returns the table for the lines that follow.
    func open(_ path: [String], isArray: Bool, line: Int) throws(TOML.Fault) -> TableBuilder {
        let (parent, key) = (try parent(of: path, line), path.last!)
        if isArray, parent[key] == nil { parent.add(key, .tables(TableArray())) }
        switch parent[key] {
        case nil: return parent.addTable(key, .header, line)
        case .table(let table) where table.origin == .implicit && !isArray:
            table.origin = .header
            return table
        case .tables(let array) where isArray:
            array.items.append(TableBuilder(.header, line: line))
            return array.items.last!
        default: throw TableBuilder.duplicate(key, line)
        }
    }

    private func parent(of path: [String], _ line: Int) throws(TOML.Fault) -> TableBuilder {
        var table = self
        for key in path.dropLast() {
            switch table[key] {
            case nil: table = table.addTable(key, .implicit, line)
            case .table(let inner): table = inner
            case .tables(let array): table = array.items.last!
            case .value: throw TableBuilder.duplicate(key, line)
            }
        }
        return table
    }

    private var node: TOML.Node { TOML.Node(value: .table(entries), line: line) }

    var entries: [TOML.Entry] {
        members.map { key, member in
            switch member {
            case .value(let node): TOML.Entry(key: key, node: node)
            case .table(let table): TOML.Entry(key: key, node: table.node)
            case .tables(let array):
                TOML.Entry(
                    key: key,
                    node: TOML.Node(
                        value: .array(array.items.map(\.node)), line: array.items[0].line))
            }
        }
    }
}

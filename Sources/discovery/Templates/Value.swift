internal import Base

/// The result of an expression.
indirect enum Value: Equatable, Sendable {
    /// Go's nil, and the value of a key that a map does not have.
    case nothing
    case text([UInt8])
    case number(Int64)
    case float(Double)
    case truth(Bool)
    case list([Value], of: Element)
    case record(Record)
    case time(LocalTime)

    /// The Go type of a list's items, on which some of confd's functions depend.
    enum Element: String, Sendable {
        case string
        case int
        case pair = "memkv.KVPair"
        case any = "interface {}"
    }

    static func string(_ text: String) -> Value { .text(Array(text.utf8)) }

    static func strings(_ texts: some Sequence<some Sequence<UInt8>>) -> Value {
        .list(texts.map { .text(Array($0)) }, of: .string)
    }

    /// As `if` sees it: nil, zero and empty values are false.
    var isTrue: Bool {
        switch self {
        case .nothing: false
        case .text, .list, .record: size > 0
        case .number(let number): number != 0
        case .float(let number): number != 0
        case .truth(let truth): truth
        case .time: true
        }
    }

    /// Bytes of a string, items of a list, fields of a record.
    var size: Int {
        switch self {
        case .text(let bytes): bytes.count
        case .list(let items, _): items.count
        case .record(let record): record.fields.count
        case .nothing, .number, .float, .truth, .time: 0
        }
    }

    /// The steps that it takes to build or to print it.
    var weight: Int {
        switch self {
        case .text(let bytes): bytes.count / Limits.perStep
        case .list(let items, _): items.reduce(items.count) { $0 + $1.weight }
        case .record(let record): record.fields.reduce(record.fields.count) { $0 + $1.value.weight }
        case .nothing, .number, .float, .truth, .time: 0
        }
    }

    /// How deeply lists and records are nested in it.
    var depth: Int {
        switch self {
        case .list(let items, _): 1 + items.reduce(0) { max($0, $1.depth) }
        case .record(let record): 1 + record.fields.reduce(0) { max($0, $1.value.depth) }
        case .nothing, .text, .number, .float, .truth, .time: 0
        }
    }

    /// For error messages.
    var kind: String {
        switch self {
        case .nothing: "nil"
        case .text: "a string"
        case .number: "a number"
        case .float: "a floating-point number"
        case .truth: "a boolean"
        case .list: "a list"
        case .record: "an object"
        case .time: "a time"
        }
    }

    /// As `%T` prints it.
    var goType: String {
        switch self {
        case .nothing: "<nil>"
        case .text: "string"
        case .number: "int"
        case .float: "float64"
        case .truth: "bool"
        case .list(_, let element): "[]" + element.rawValue
        case .record(let record): record.structName ?? "map[string]interface {}"
        case .time: "time.Time"
        }
    }

    init(_ json: JSON, _ dialect: Template.Dialect) throws(EvaluationError) {
        switch json {
        case .null: self = .nothing
        case .bool(let truth): self = .truth(truth)
        case .integer(let number):
            self = dialect == .confd ? .float(Double(number)) : .number(number)
        case .number(let digits) where dialect == .martlet: self = .string(digits)
        case .number(let digits):
            guard let number = Double(digits), number.isFinite else {
                throw EvaluationError("invalid JSON: a number is out of range")
            }
            self = .float(number)
        case .string(let text): self = .string(text)
        case .array(let items):
            self = .list(
                try items.map { item throws(EvaluationError) in try Value(item, dialect) }, of: .any
            )
        case .object(let members):
            let fields = try members.map { member throws(EvaluationError) in
                Record.Field(name: Array(member.name.utf8), value: try Value(member.value, dialect))
            }
            self = .record(Record(map: fields))
        }
    }
}

/// A Go struct, whose fields are fixed, or a Go map, whose keys are sorted.
struct Record: Equatable, Sendable {
    struct Field: Equatable, Sendable {
        var name: [UInt8]
        var value: Value
    }

    private(set) var fields: [Field] = []
    /// Nil for a map.
    let structName: String?

    /// Of several fields with one name, the last is kept.
    init(map entries: [Field]) {
        structName = nil
        for entry in entries.sorted(by: { $0.name.lexicographicallyPrecedes($1.name) }) {
            if fields.last?.name == entry.name { fields.removeLast() }
            fields.append(entry)
        }
    }

    init(_ structName: String, _ fields: KeyValuePairs<String, Value>) {
        self.structName = structName
        self.fields = fields.map { Field(name: Array($0.key.utf8), value: $0.value) }
    }

    /// Nil if this is a map without that key. A missing field of a struct is an error.
    func value(of name: [UInt8]) throws(EvaluationError) -> Value? {
        guard structName != nil else {
            let place = fields.firstPlace { !$0.name.lexicographicallyPrecedes(name) }
            return place < fields.count && fields[place].name == name ? fields[place].value : nil
        }
        if let field = fields.first(where: { $0.name == name }) { return field.value }
        let names = fields.map { ".\($0.name.text)" }.joined(separator: ", ")
        throw EvaluationError("field '.\(name.text)' not found; the fields are \(names)")
    }
}

extension Array {
    /// Binary search for the first element that satisfies a predicate which is false, then true.
    func firstPlace(where isReached: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if isReached(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}

internal import Base

/// What an expression comes to.
indirect enum Value: Equatable, Sendable {
    /// There is none, as of a field that a JSON object does not have.
    case nothing
    case text([UInt8])
    case number(Int64)
    case truth(Bool)
    case list([Value])
    case record(Record)

    static func string(_ text: String) -> Value { .text(Array(text.utf8)) }

    /// As `if` sees it: what is empty or zero is false.
    var isTrue: Bool {
        switch self {
        case .nothing: false
        case .text(let bytes): !bytes.isEmpty
        case .number(let number): number != 0
        case .truth(let truth): truth
        case .list(let items): !items.isEmpty
        case .record(let record): !record.fields.isEmpty
        }
    }

    /// Bytes of a text, items of a list, fields of a record.
    var size: Int {
        switch self {
        case .text(let bytes): bytes.count
        case .list(let items): items.count
        case .record(let record): record.fields.count
        case .nothing, .number, .truth: 0
        }
    }

    /// The steps that it takes to make it.
    var weight: Int {
        switch self {
        case .text(let bytes): bytes.count / Limits.perStep
        case .list(let items): items.reduce(items.count) { $0 + $1.weight }
        case .record(let record): record.fields.reduce(record.fields.count) { $0 + $1.value.weight }
        case .nothing, .number, .truth: 0
        }
    }

    /// For messages.
    var kind: String {
        switch self {
        case .nothing: "nil"
        case .text: "a string"
        case .number: "a number"
        case .truth: "a boolean"
        case .list: "a list"
        case .record: "an object"
        }
    }

    /// As it is written into the file.
    var written: [UInt8]? {
        switch self {
        case .text(let bytes): bytes
        case .number(let number): Array(String(number).utf8)
        case .truth(let truth): Array((truth ? "true" : "false").utf8)
        case .nothing, .list, .record: nil
        }
    }

    /// From JSON.
    init(_ json: JSON) {
        switch json {
        case .null: self = .nothing
        case .bool(let truth): self = .truth(truth)
        case .integer(let number): self = .number(number)
        case .string(let text): self = .string(text)
        case .array(let items): self = .list(items.map { Value($0) })
        case .object(let members):
            self = .record(
                Record(members.map { .init(name: $0.name, value: Value($0.value)) }, isOpen: true))
        case .number(let digits): self = .string(digits)
        }
    }
}

/// Values with names.
struct Record: Equatable, Sendable {
    struct Field: Equatable, Sendable {
        var name: String
        var value: Value
    }

    var fields: [Field]
    /// Others than these may be asked for, and are nothing.
    var isOpen = false

    init(_ fields: [Field], isOpen: Bool = false) {
        self.fields = fields
        self.isOpen = isOpen
    }

    init(_ fields: KeyValuePairs<String, Value>) {
        self.init(fields.map { Field(name: $0.key, value: $0.value) })
    }

    func value(of name: String) throws(EvaluationError) -> Value {
        if let field = fields.first(where: { $0.name == name }) { return field.value }
        if isOpen { return .nothing }
        let names = fields.map { ".\($0.name)" }.joined(separator: ", ")
        throw EvaluationError("field '.\(name)' not found; the fields are \(names)")
    }
}

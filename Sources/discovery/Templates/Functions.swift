internal import Base
internal import Catalog

/// What can be called in a template.
struct Function: Sendable {
    typealias Body = @Sendable (FunctionArguments) throws(EvaluationError) -> Value

    /// How many values it is given.
    let takes: ClosedRange<Int>
    /// It may look at every key.
    let searches: Bool
    let body: Body

    init(_ takes: ClosedRange<Int>, _ body: @escaping Body, searches: Bool = false) {
        self.takes = takes
        self.searches = searches
        self.body = body
    }

    static let many = 64

    static let named: [String: Function] = [
        "getv": Function(1...2, Lookups.getv), "get": Function(1...1, Lookups.get),
        "exists": Function(1...1, Lookups.exists),
        "gets": Function(1...1, Lookups.gets, searches: true),
        "getvs": Function(1...1, Lookups.getvs, searches: true),
        "ls": Function(1...1, Lookups.ls, searches: true),
        "lsdir": Function(1...1, Lookups.lsdir, searches: true),
        "service": Function(1...1, Lookups.service), "services": Function(0...0, Lookups.services),
        "base": Function(1...1, Texts.base), "dir": Function(1...1, Texts.dir),
        "split": Function(2...2, Texts.split), "join": Function(2...2, Texts.join),
        "toUpper": Function(1...1, Texts.toUpper), "toLower": Function(1...1, Texts.toLower),
        "contains": Function(2...2, Texts.contains), "replace": Function(3...4, Texts.replace),
        "trimSuffix": Function(2...2, Texts.trimSuffix),
        "base64Encode": Function(1...1, Texts.base64Encode),
        "base64Decode": Function(1...1, Texts.base64Decode), "json": Function(1...1, Texts.json),
        "atoi": Function(1...1, Numbers.atoi), "add": Function(2...2, Numbers.add),
        "sub": Function(2...2, Numbers.sub), "mul": Function(2...2, Numbers.mul),
        "div": Function(2...2, Numbers.div), "mod": Function(2...2, Numbers.mod),
        "seq": Function(2...2, Numbers.seq), "len": Function(1...1, Numbers.len),
        "index": Function(2...2, Numbers.index), "reverse": Function(1...1, Numbers.reverse),
        // What these two are given is looked at one by one, by whoever calls.
        "and": Function(1...many, Comparisons.first), "or": Function(1...many, Comparisons.first),
        "not": Function(1...1, Comparisons.not), "eq": Function(2...many, Comparisons.eq),
        "ne": Function(2...2, Comparisons.ne), "lt": Function(2...2, Comparisons.lt),
        "le": Function(2...2, Comparisons.le), "gt": Function(2...2, Comparisons.gt),
        "ge": Function(2...2, Comparisons.ge),
    ]
}

/// In the store and in the catalog.
private enum Lookups {
    @Sendable static func getv(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        if let value = given.facts[try given.bytes(0)] { return .text(value) }
        guard given.values.count == 1 else { return given.values[1] }
        throw try given.missingKey()
    }

    @Sendable static func get(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let name = try given.bytes(0)
        guard let value = given.facts[name] else { throw try given.missingKey() }
        return pair(TemplateData.Pair(name, value))
    }

    private static func pair(_ pair: TemplateData.Pair) -> Value {
        .record(Record(["Key": .text(pair.name), "Value": .text(pair.value)]))
    }

    @Sendable static func exists(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .truth(given.facts[try given.bytes(0)] != nil)
    }

    @Sendable static func gets(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .list(given.facts.matches(try given.bytes(0)).map { pair($0) })
    }

    @Sendable static func getvs(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .list(given.facts.matches(try given.bytes(0)).map { .text($0.value) })
    }

    @Sendable static func ls(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let names = given.facts.children(of: try given.bytes(0), onlyFolders: false)
        return .list(names.map { .text($0) })
    }

    @Sendable static func lsdir(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let names = given.facts.children(of: try given.bytes(0), onlyFolders: true)
        return .list(names.map { .text($0) })
    }

    @Sendable static func service(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .list(given.facts.instances(of: try given.string(0)))
    }

    @Sendable static func services(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .list(given.facts.catalog.names.map { .string($0) })
    }
}

private enum Texts {
    @Sendable static func base(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let slash = UInt8(ascii: "/")
        let backwards = try given.bytes(0).reversed().drop { $0 == slash }.prefix { $0 != slash }
        return .text(backwards.reversed())
    }

    @Sendable static func dir(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let path = try given.bytes(0)
        guard let slash = path.lastIndex(of: UInt8(ascii: "/")) else { return .string(".") }
        return .text(Array(path[..<max(slash, 1)]))
    }

    @Sendable static func split(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let separator = try given.bytes(1)
        guard !separator.isEmpty else {
            throw EvaluationError("'split' needs a non-empty separator")
        }
        let parts = Array(SplitSequence(try given.bytes(0), at: separator, atMost: Limits.items))
        guard parts.count <= Limits.items else {
            throw EvaluationError("'split' would return more than \(Limits.items) parts")
        }
        return .list(parts.map { .text(Array($0)) })
    }

    @Sendable static func join(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        var parts: [ArraySlice<UInt8>] = []
        for item in try given.list(0) {
            guard let text = item.written else {
                throw EvaluationError(
                    "'join' expects a list of strings, but the list contains \(item.kind)")
            }
            parts.append(text[...])
        }
        return try joined(parts, try given.bytes(1))
    }

    @Sendable static func toUpper(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .string(try given.string(0).uppercased())
    }

    @Sendable static func toLower(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .string(try given.string(0).lowercased())
    }

    @Sendable static func contains(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let part = try given.bytes(1)
        let text = try given.bytes(0)
        return .truth(part.isEmpty || Array(SplitSequence(text, at: part, atMost: 1)).count > 1)
    }

    @Sendable static func replace(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let old = try given.bytes(1)
        guard !old.isEmpty else {
            throw EvaluationError("'replace' needs a non-empty search string")
        }
        let limit = given.values.count == 4 ? try given.number(3) : -1
        let parts = SplitSequence(
            try given.bytes(0), at: old, atMost: limit < 0 ? .max : Int(limit))
        return try joined(parts, try given.bytes(2))
    }

    @Sendable static func trimSuffix(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let text = try given.bytes(0)
        let end = try given.bytes(1)
        let hasEnd = text.count >= end.count && text.suffix(end.count).elementsEqual(end)
        return .text(hasEnd ? Array(text.dropLast(end.count)) : text)
    }

    @Sendable static func base64Encode(_ given: FunctionArguments) throws(EvaluationError) -> Value
    {
        .string(Base64.encode(try given.bytes(0)))
    }

    @Sendable static func base64Decode(_ given: FunctionArguments) throws(EvaluationError) -> Value
    {
        guard let bytes = Base64.decode(try given.string(0)) else {
            throw EvaluationError("invalid base64 (expected RFC 4648, with padding)")
        }
        return .text(bytes)
    }

    @Sendable static func json(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let text = try given.bytes(0)
        do throws(JSON.Fault) {
            return Value(try JSON(parsing: text))
        } catch {
            throw EvaluationError("invalid JSON: \(error.what) at byte \(error.at)")
        }
    }

    private static func joined(
        _ parts: some Sequence<ArraySlice<UInt8>>, _ separator: [UInt8]
    ) throws(EvaluationError) -> Value {
        var text: [UInt8] = []
        for (place, part) in parts.enumerated() {
            if place > 0 { text += separator }
            text += part
            guard text.count <= Limits.output else {
                throw EvaluationError("the string would be longer than \(Limits.output) bytes")
            }
        }
        return .text(text)
    }
}

private enum Numbers {
    @Sendable static func atoi(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let text = try given.string(0)
        guard let number = Int64(text) else { throw EvaluationError("'\(text)' is not an integer") }
        return .number(number)
    }

    @Sendable static func add(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        try given.calculate { $0.addingReportingOverflow($1) }
    }

    @Sendable static func sub(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        try given.calculate { $0.subtractingReportingOverflow($1) }
    }

    @Sendable static func mul(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        try given.calculate { $0.multipliedReportingOverflow(by: $1) }
    }

    @Sendable static func div(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        try given.calculate { $0.dividedReportingOverflow(by: $1) }
    }

    @Sendable static func mod(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        try given.calculate { $0.remainderReportingOverflow(dividingBy: $1) }
    }

    @Sendable static func seq(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let first = try given.number(0)
        let last = try given.number(1)
        guard first <= last else { return .list([]) }
        let (distance, overflow) = last.subtractingReportingOverflow(first)
        guard !overflow, distance < Int64(Limits.items) else {
            throw EvaluationError("'seq' would return more than \(Limits.items) numbers")
        }
        return .list((0...distance).map { .number(first + $0) })
    }

    @Sendable static func len(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        switch given.values[0] {
        case .text(let bytes): return .number(Int64(bytes.count))
        case .list(let items): return .number(Int64(items.count))
        case .record(let record): return .number(Int64(record.fields.count))
        case .nothing: return .number(0)
        case .number, .truth: throw EvaluationError("\(given.values[0].kind) has no length")
        }
    }

    @Sendable static func index(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        if case .record(let record) = given.values[0] {
            return try record.value(of: try given.string(1))
        }
        let items = try given.list(0)
        let place = try given.number(1)
        guard place >= 0, place < items.count else {
            throw EvaluationError(
                "index \(place) is out of range for a list of length \(items.count)")
        }
        return items[Int(place)]
    }

    @Sendable static func reverse(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .list(try given.list(0).reversed())
    }
}

private enum Comparisons {
    @Sendable static func first(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        given.values[0]
    }

    @Sendable static func not(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .truth(!given.values[0].isTrue)
    }

    /// Whether the first is one of the others.
    @Sendable static func eq(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        for place in 1..<given.values.count {
            if try given.compare(0, place) == 0 { return .truth(true) }
        }
        return .truth(false)
    }

    @Sendable static func ne(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .truth(try given.compare(0, 1) != 0)
    }

    @Sendable static func lt(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .truth(try given.compare(0, 1) < 0)
    }

    @Sendable static func le(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .truth(try given.compare(0, 1) <= 0)
    }

    @Sendable static func gt(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .truth(try given.compare(0, 1) > 0)
    }

    @Sendable static func ge(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .truth(try given.compare(0, 1) >= 0)
    }
}

/// The arguments of a template function call, with typed accessors.
struct FunctionArguments {
    var name: String
    var values: [Value]
    var facts: TemplateData

    func bytes(_ place: Int) throws(EvaluationError) -> [UInt8] {
        if case .text(let bytes) = values[place] { return bytes }
        throw typeError(place, "a string")
    }

    func string(_ place: Int) throws(EvaluationError) -> String {
        String(decoding: try bytes(place), as: UTF8.self)
    }

    func number(_ place: Int) throws(EvaluationError) -> Int64 {
        if case .number(let number) = values[place] { return number }
        throw typeError(place, "a number")
    }

    func list(_ place: Int) throws(EvaluationError) -> [Value] {
        switch values[place] {
        case .list(let items): return items
        case .nothing: return []
        case .text, .number, .truth, .record: throw typeError(place, "a list")
        }
    }

    private func typeError(_ place: Int, _ wanted: String) -> EvaluationError {
        let advice = wanted == "a number" ? "; convert strings with 'atoi'" : ""
        return EvaluationError("'\(name)' expects \(wanted), not \(values[place].kind)\(advice)")
    }

    func missingKey() throws(EvaluationError) -> EvaluationError {
        EvaluationError(
            "key '\(try string(0))' not found; use 'getv' with a default value, or test "
                + "with 'exists'")
    }

    func calculate(
        _ operation: (Int64, Int64) -> (partialValue: Int64, overflow: Bool)
    ) throws(EvaluationError) -> Value {
        let result = operation(try number(0), try number(1))
        guard !result.overflow else {
            throw EvaluationError("'\(name)' overflows or divides by zero")
        }
        return .number(result.partialValue)
    }

    /// Compares two arguments; the result is negative, zero or positive.
    func compare(_ one: Int, _ other: Int) throws(EvaluationError) -> Int {
        switch (values[one], values[other]) {
        case (.number(let one), .number(let other)): return one < other ? -1 : one > other ? 1 : 0
        case (.text(let one), .text(let other)):
            return one == other ? 0 : one.lexicographicallyPrecedes(other) ? -1 : 1
        case (.truth(let one), .truth(let other)) where name == "eq" || name == "ne":
            return one == other ? 0 : 1
        case (.nothing, .nothing): return 0
        case (.nothing, _) where name == "eq" || name == "ne": return -1
        case (_, .nothing) where name == "eq" || name == "ne": return 1
        default:
            throw EvaluationError(
                "'\(name)' cannot compare \(values[one].kind) with \(values[other].kind)")
        }
    }
}

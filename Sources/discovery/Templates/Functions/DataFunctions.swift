internal import Base

/// confd's functions on numbers, lists, maps and JSON.
enum DataFunctions {
    static let all: [String: Function] = [
        "json": Function(1...1, json), "jsonArray": Function(1...1, json),
        "map": Function(0...Int.max, map), "seq": Function(2...2, seq),
        "reverse": Function(1...1, reverse), "sortByLength": sortingByLength(.string),
        "sortKVByLength": sortingByLength(.pair),
        "add": arithmetic { $0.addingReportingOverflow($1) },
        "sub": arithmetic { $0.subtractingReportingOverflow($1) },
        "mul": arithmetic { $0.multipliedReportingOverflow(by: $1) },
        "div": arithmetic { $0.dividedReportingOverflow(by: $1) },
        "mod": arithmetic { $0.remainderReportingOverflow(dividingBy: $1) },
    ]

    private static func arithmetic(
        _ operation: @escaping @Sendable (Int64, Int64) -> (partialValue: Int64, overflow: Bool)
    ) -> Function {
        Function(2...2) { given throws(EvaluationError) in
            let result = operation(try given.number(0), try given.number(1))
            guard !result.overflow else {
                throw EvaluationError("'\(given.name)' overflows or divides by zero")
            }
            return .number(result.partialValue)
        }
    }

    private static func json(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let (text, json): ([UInt8], JSON)
        text = try given.bytes(0)
        do throws(JSON.Fault) {
            json = try JSON(parsing: text)
        } catch {
            throw EvaluationError("invalid JSON: \(error.what) at byte \(error.at)")
        }
        let value = try Value(json, given.context.dialect)
        switch (given.name, value) {
        case ("jsonArray", .list), ("json", .record): return value
        case ("jsonArray", .nothing): return .list([], of: .any)
        case ("jsonArray", _):
            throw EvaluationError("'jsonArray' expects a JSON array, not \(value.kind)")
        case _ where !given.isConfd: return value
        case (_, .nothing): return .record(Record(map: []))
        default:
            throw EvaluationError(
                "'json' expects a JSON object, not \(value.kind); use 'jsonArray' for an array")
        }
    }

    private static func map(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let values = try given.deepValues()
        guard values.count.isMultiple(of: 2) else {
            throw EvaluationError("'map' takes pairs of a key and a value; a value is missing")
        }
        var fields: [Record.Field] = []
        for place in stride(from: 0, to: values.count, by: 2) {
            fields.append(Record.Field(name: try given.bytes(place), value: values[place + 1]))
        }
        let map = Value.record(Record(map: fields))
        guard map.depth <= Limits.callDepth else {
            throw EvaluationError("maps are nested more than \(Limits.callDepth) deep")
        }
        return map
    }

    private static func seq(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let (first, last) = (try given.number(0), try given.number(1))
        guard first <= last else { return .list([], of: .int) }
        let (distance, overflow) = last.subtractingReportingOverflow(first)
        guard !overflow, distance < Int64(Limits.items) else {
            throw EvaluationError("'seq' would return more than \(Limits.items) numbers")
        }
        return .list((0...distance).map { .number(first + $0) }, of: .int)
    }

    /// confd reverses only lists of strings and of key-value pairs, and returns the rest as it is.
    private static func reverse(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        switch given.values[0] {
        case .list(let items, let element)
        where !given.isConfd || element == .string || element == .pair:
            return .list(items.reversed(), of: element)
        case let value where given.isConfd || value == .nothing: return value
        default: throw given.typeError(0, "a list")
        }
    }

    /// Sorts strings by their length, or key-value pairs by that of their key. The sort is stable.
    private static func sortingByLength(_ element: Value.Element) -> Function {
        Function(1...1) { given throws(EvaluationError) in
            func length(_ item: Value) -> Int {
                guard case .record(let pair) = item else { return item.size }
                return pair.fields.first?.value.size ?? 0
            }
            let items = try given.list(0, of: element)
            return .list(items.sorted { length($0) < length($1) }, of: element)
        }
    }
}

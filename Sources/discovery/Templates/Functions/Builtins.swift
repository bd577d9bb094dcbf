/// The predefined functions of Go's text/template, except the comparisons.
enum Builtins {
    static let all: [String: Function] = [
        // The evaluator short-circuits these two; it calls them only to report missing arguments.
        "and": Function(1...Int.max, not), "or": Function(1...Int.max, not),
        "not": Function(1...1, not, isConstantTime: true),
        "len": Function(1...1, len, isConstantTime: true),
        "index": Function(1...Int.max, index, isConstantTime: true),
        "slice": Function(1...4, slice), "call": Function(1...Int.max, call),
        "print": Function(0...Int.max, print), "println": Function(0...Int.max, println),
        "printf": Function(1...Int.max, printf), "html": escaper(Quoting.html),
        "js": escaper(Quoting.javaScript), "urlquery": escaper(Quoting.urlQuery),
    ]

    private static func not(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .truth(!given.values[0].isTrue)
    }

    private static func call(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        throw given.typeError(0, "a function")
    }

    private static func len(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let value = given.values[0]
        switch value {
        case .text, .list: break
        case .record(let record) where record.structName == nil || !given.isConfd: break
        case .nothing where !given.isConfd: break
        default: throw EvaluationError("\(value.kind) has no length")
        }
        return .number(Int64(value.size))
    }

    private static func index(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        var value = given.values[0]
        guard value != .nothing else { throw EvaluationError("cannot index nil") }
        for place in 1..<given.values.count {
            switch value {
            case .record(let record) where record.structName == nil || !given.isConfd:
                value = try record.value(of: try given.bytes(place)) ?? .nothing
            case .list(let items, _): value = items[try position(given, place, in: value, 0)]
            case .text(let bytes):
                value = .number(Int64(bytes[try position(given, place, in: value, 0)]))
            default: throw EvaluationError("cannot index \(value.kind)")
            }
        }
        return value
    }

    /// An argument as an index that is below the size of `value` plus `slack`.
    private static func position(
        _ given: FunctionArguments, _ place: Int, in value: Value, _ slack: Int
    ) throws(EvaluationError) -> Int {
        let index = try given.number(place)
        guard index >= 0, index < value.size + slack else {
            throw EvaluationError(
                "index \(index) is out of range for \(value.kind) of length \(value.size)")
        }
        return Int(index)
    }

    private static func slice(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let value = given.values[0]
        var bounds = [0, value.size, value.size]
        for place in 1..<given.values.count {
            bounds[place - 1] = try position(given, place, in: value, 1)
        }
        guard bounds == bounds.sorted() else {
            throw EvaluationError("the indexes of 'slice' must not decrease")
        }
        let range = bounds[0]..<bounds[1]
        switch value {
        case .list(let items, let element): return .list(Array(items[range]), of: element)
        case .text(let bytes):
            try given.expect(1...3)
            return .text(Array(bytes[range]))
        default: throw given.typeError(0, "a string or a list")
        }
    }

    private static func print(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .text(try Formatter.print(try given.deepValues()))
    }

    private static func println(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        .text(try Formatter.print(try given.deepValues(), alwaysSeparates: true) + [0x0A])
    }

    private static func printf(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        let arguments = Array(try given.deepValues().dropFirst())
        return .text(try FormatString.format(try given.bytes(0), arguments, given.context))
    }

    private static func escaper(_ escape: @escaping @Sendable ([UInt8]) -> [UInt8]) -> Function {
        Function(0...Int.max) { given throws(EvaluationError) in
            let values = try given.deepValues().map {
                $0 == .nothing ? .text(Formatter.noValue) : $0
            }
            return .text(escape(try Formatter.print(values)))
        }
    }
}

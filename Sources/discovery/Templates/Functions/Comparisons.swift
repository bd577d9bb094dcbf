/// The comparison functions of Go's text/template. Values of different types are not comparable.
enum Comparisons {
    static let all: [String: Function] = [
        "eq": Function(2...Int.max) { given throws(EvaluationError) in .truth(try equals(given)) },
        "ne": Function(2...2) { given throws(EvaluationError) in .truth(try !equals(given)) },
        "lt": ordering { $0 < 0 }, "le": ordering { $0 <= 0 }, "gt": ordering { $0 > 0 },
        "ge": ordering { $0 >= 0 },
    ]

    /// Whether the first argument equals one of the others.
    private static func equals(_ given: FunctionArguments) throws(EvaluationError) -> Bool {
        let first = given.values[0]
        for other in given.values.dropFirst() {
            let hasNil = first == .nothing || other == .nothing
            guard hasNil || first.goType == other.goType && isComparable(first) else {
                throw mismatch(given, other)
            }
            if first == other { return true }
        }
        return false
    }

    private static func isComparable(_ value: Value) -> Bool {
        switch value {
        case .list: false
        case .record(let record): record.structName != nil
        case .nothing, .text, .number, .float, .truth, .time: true
        }
    }

    /// `holds` gets a negative number, zero or a positive number.
    private static func ordering(_ holds: @escaping @Sendable (Int) -> Bool) -> Function {
        Function(2...2) { given throws(EvaluationError) in
            let isLess =
                switch (given.values[0], given.values[1]) {
                case (.number(let one), .number(let other)): one < other
                case (.float(let one), .float(let other)): one < other
                case (.text(let one), .text(let other)): one.lexicographicallyPrecedes(other)
                default: throw mismatch(given, given.values[1])
                }
            return .truth(holds(isLess ? -1 : given.values[0] == given.values[1] ? 0 : 1))
        }
    }

    private static func mismatch(_ given: FunctionArguments, _ other: Value) -> EvaluationError {
        EvaluationError("'\(given.name)' cannot compare \(given.values[0].kind) with \(other.kind)")
    }
}

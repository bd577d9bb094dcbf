internal import Base

/// A function that templates can call.
struct Function: Sendable {
    typealias Body = @Sendable (FunctionArguments) throws(EvaluationError) -> Value

    private let argumentCount: ClosedRange<Int>
    private let body: Body
    /// Its cost does not depend on the sizes of its arguments and its result.
    private let isConstantTime: Bool

    init(_ argumentCount: ClosedRange<Int>, _ body: @escaping Body, isConstantTime: Bool = false) {
        self.argumentCount = argumentCount
        self.body = body
        self.isConstantTime = isConstantTime
    }

    static let named = [
        Builtins.all, Comparisons.all, KeyFunctions.all, StringFunctions.all, DataFunctions.all,
        HostFunctions.all,
    ].reduce(into: [String: Function]()) { $0.merge($1) { first, _ in first } }

    static func undefined(_ name: String) -> EvaluationError {
        guard !["cget", "cgets", "cgetv", "cgetvs"].contains(name) else {
            return EvaluationError(
                "function '\(name)' is not supported: values cannot be decrypted with a PGP "
                    + "keyring; store them in plain text, restrict access with a role, and use "
                    + "'\(name.dropFirst())'")
        }
        return EvaluationError("function '\(name)' is not defined; see martlet-template(1)")
    }

    /// The sizes of the arguments and of the result count towards the step limit.
    func call(_ given: FunctionArguments) throws(EvaluationError) -> Value {
        try given.expect(argumentCount)
        guard !isConstantTime else { return try body(given) }
        try given.context.spend(given.values.reduce(0) { $0 + $1.size } / Limits.perStep)
        let result = try body(given)
        guard result.size <= Limits.output else { throw .stringTooLong }
        try given.context.spend(result.weight)
        return result
    }
}

extension EvaluationError {
    static let stringTooLong = Self("the string would be longer than \(Limits.output) bytes")
}

/// The arguments of a template function call, with typed accessors.
struct FunctionArguments {
    let name: String
    let values: [Value]
    let context: RenderContext

    init(_ name: String, _ values: [Value], _ context: RenderContext) {
        (self.name, self.values, self.context) = (name, values, context)
    }

    var isConfd: Bool { context.dialect == .confd }

    func expect(_ count: ClosedRange<Int>) throws(EvaluationError) {
        guard !count.contains(values.count) else { return }
        let (least, most) = (count.lowerBound, count.upperBound)
        let wanted =
            least == most ? "\(least)" : most == .max ? "\(least) or more" : "\(least) to \(most)"
        throw EvaluationError(
            "'\(name)' takes \(wanted) argument\(most == 1 ? "" : "s"), not \(values.count)")
    }

    func bytes(_ place: Int) throws(EvaluationError) -> [UInt8] {
        if case .text(let bytes) = values[place] { return bytes }
        throw typeError(place, "a string")
    }

    func string(_ place: Int) throws(EvaluationError) -> String { try bytes(place).text }

    func number(_ place: Int) throws(EvaluationError) -> Int64 {
        if case .number(let number) = values[place] { return number }
        throw typeError(place, "a number")
    }

    /// In confd's dialect, the list must have been made for items of the type `element`.
    func list(_ place: Int, of element: Value.Element) throws(EvaluationError) -> [Value] {
        switch values[place] {
        case .list(let items, let type) where type == element || !isConfd: return items
        case .list(_, let type):
            throw EvaluationError(
                "'\(name)' expects a list of \(element.rawValue), not of \(type.rawValue)")
        case .nothing: return []
        default: throw typeError(place, "a list")
        }
    }

    /// The arguments, for a function that goes through all of their contents.
    func deepValues() throws(EvaluationError) -> [Value] {
        for value in values { try context.spend(value.weight) }
        return values
    }

    func typeError(_ place: Int, _ wanted: String) -> EvaluationError {
        let advice =
            switch (wanted, values[place]) {
            case ("a number", .text): "; convert it with 'atoi'"
            case ("a number", .float): "; convert it with 'printf \"%.0f\"' and 'atoi'"
            default: ""
            }
        return EvaluationError("'\(name)' expects \(wanted), not \(values[place].kind)\(advice)")
    }
}

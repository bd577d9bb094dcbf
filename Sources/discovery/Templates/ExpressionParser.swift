/// Parses the pipeline of one action.
struct ExpressionParser {
    private var tokens: ArraySlice<Token>
    private let line: Int
    /// Open parentheses and the pipeline stages in them, which all nest in the result.
    private var depth = 0
    private(set) var called: [String] = []

    init(_ tokens: ArraySlice<Token>, line: Int) {
        self.tokens = tokens
        self.line = line
    }

    mutating func whole() throws(EvaluationError) -> Expression {
        let expression = try pipeline()
        if let next = tokens.first { throw EvaluationError("unexpected \(next.shown)") }
        return expression
    }

    private func located(_ term: Expression.Term) -> Expression {
        Expression(term: term, line: line)
    }

    private mutating func pipeline() throws(EvaluationError) -> Expression {
        guard case .variable(let name) = tokens.first, let sign = tokens.dropFirst().first,
            sign == .declare || sign == .assign
        else { return try stages() }
        tokens.removeFirst(2)
        return located(.assign(name, try stages(), declares: sign == .declare))
    }

    /// `a b | c d` is `c d (a b)`.
    private mutating func stages() throws(EvaluationError) -> Expression {
        depth += 1
        defer { depth -= 1 }
        guard depth <= Limits.nesting else {
            throw EvaluationError("parentheses are nested more than \(Limits.nesting) deep")
        }
        var expression = try command(piped: nil)
        for _ in 0...Limits.nesting {
            guard tokens.first == .pipe else { return expression }
            tokens.removeFirst()
            expression = try command(piped: expression)
        }
        throw EvaluationError("more than \(Limits.nesting) '|' in a row")
    }

    /// A function or a method with its arguments, or one value.
    private mutating func command(piped: Expression?) throws(EvaluationError) -> Expression {
        let isParenthesized = tokens.first == .open
        let head = try operand()
        var arguments: [Expression] = []
        while let next = tokens.first, next != .pipe, next != .close {
            arguments.append(try operand())
        }
        if let piped { arguments.append(piped) }
        switch head.term {
        case _ where arguments.isEmpty: return head
        case .call(let name, _) where !isParenthesized: return located(.call(name, arguments))
        case .fields(let receiver, let names, let given) where given.isEmpty:
            return located(.fields(receiver, names, arguments: arguments))
        default:
            throw EvaluationError(
                piped == nil
                    ? "only a function takes arguments" : "expected a function name after '|'")
        }
    }

    private mutating func operand() throws(EvaluationError) -> Expression {
        guard let token = tokens.popFirst() else { throw EvaluationError("missing value") }
        var names: [String] = []
        if case .field(let name, _) = token, !name.isEmpty { names.append(name) }
        let value = try primary(token)
        while case .field(let name, isJoined: true) = tokens.first, !name.isEmpty {
            tokens.removeFirst()
            names.append(name)
        }
        guard names.count <= Limits.nesting else {
            throw EvaluationError("more than \(Limits.nesting) fields in a row")
        }
        return names.isEmpty ? value : located(.fields(value, names, arguments: []))
    }

    private mutating func primary(_ token: Token) throws(EvaluationError) -> Expression {
        switch token {
        case .value(let value): return located(.value(value))
        case .variable(let name): return located(.variable(name))
        case .field: return located(.dot)
        case .name(let name):
            guard Function.named[name] != nil else { throw Function.undefined(name) }
            called.append(name)
            return located(.call(name, []))
        case .open:
            let value = try pipeline()
            guard tokens.popFirst() == .close else { throw EvaluationError("missing ')'") }
            return value
        case .close, .pipe, .comma, .declare, .assign:
            throw EvaluationError("unexpected \(token.shown)")
        }
    }
}

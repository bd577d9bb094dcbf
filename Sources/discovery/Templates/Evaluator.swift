/// One rendering of a template: its output so far and its variables.
struct Evaluator {
    private let template: Template
    private let context: RenderContext
    private var output: [UInt8] = []
    private var dot: Value
    /// `$` has the empty name.
    private var variables: [(name: String, value: Value)]
    private var depth = 0
    /// The line of the last step, which errors name.
    private var line = 1

    /// Control flow after a part: normal, `continue` or `break`.
    private enum Flow { case normal, continueLoop, breakLoop }

    static func render(
        _ template: Template, dot: Value, _ context: RenderContext
    ) throws(TemplateFault) -> [UInt8] {
        var evaluator = Evaluator(template, dot, context)
        do throws(EvaluationError) {
            _ = try evaluator.run(template.parts)
        } catch {
            throw TemplateFault(template.file, evaluator.line, error.message)
        }
        return evaluator.output
    }

    private init(_ template: Template, _ dot: Value, _ context: RenderContext) {
        (self.template, self.dot, self.context) = (template, dot, context)
        variables = [("", dot)]
    }

    private mutating func step(_ line: Int) throws(EvaluationError) {
        self.line = line
        try context.spend(1)
    }

    private mutating func descend() throws(EvaluationError) {
        depth += 1
        guard depth <= Limits.callDepth else {
            throw EvaluationError(
                "templates, blocks and calls are nested more than \(Limits.callDepth) deep")
        }
    }

    // MARK: Parts

    private mutating func run(_ parts: [Part]) throws(EvaluationError) -> Flow {
        try descend()
        let known = variables.count
        defer {
            variables.removeSubrange(known...)
            depth -= 1
        }
        for part in parts {
            let flow = try run(part)
            if flow != .normal { return flow }
        }
        return .normal
    }

    private mutating func run(_ part: Part) throws(EvaluationError) -> Flow {
        switch part {
        case .text(let text): try write(text)
        case .action(let expression):
            guard expression.term != .value(.nothing) else {
                line = expression.line
                throw EvaluationError("nil is not a command")
            }
            let value = try value(of: expression)
            if case .assign = expression.term { break }
            try write(value)
        case .choice(let branches, let otherwise): return try choose(branches, otherwise)
        case .loop(let loop): return try iterate(loop)
        case .leave(let isBreak, let line):
            try step(line)
            return isBreak ? .breakLoop : .continueLoop
        case .include(let name, let argument): try include(name, argument)
        }
        return .normal
    }

    private mutating func write(_ value: Value) throws(EvaluationError) {
        if case .text(let text) = value { return try write(text) }
        guard value == .nothing else {
            try context.spend(value.weight)
            return try write(Formatter.plain(value))
        }
        guard template.dialect == .confd else {
            throw EvaluationError("cannot print nil; test the value with 'if' or 'with'")
        }
        try write(Formatter.noValue)
    }

    private mutating func write(_ text: [UInt8]) throws(EvaluationError) {
        guard output.count + text.count <= Limits.output else {
            throw EvaluationError("the file would be longer than \(Limits.output) bytes")
        }
        output += text
    }

    private mutating func choose(
        _ branches: [Part.Branch], _ otherwise: [Part]
    ) throws(EvaluationError) -> Flow {
        let (known, outer) = (variables.count, dot)
        defer {
            variables.removeSubrange(known...)
            dot = outer
        }
        for branch in branches {
            let value = try value(of: branch.condition)
            guard value.isTrue else { continue }
            if branch.setsDot { dot = value }
            return try run(branch.parts)
        }
        return try run(otherwise)
    }

    private mutating func iterate(_ loop: Part.Loop) throws(EvaluationError) -> Flow {
        let (known, outer) = (variables.count, dot)
        defer {
            variables.removeSubrange(known...)
            dot = outer
        }
        let collection = try value(of: loop.over)
        for name in loop.variables { try set(name, collection, declares: loop.declares) }
        let items = try Evaluator.items(of: collection, withIndex: loop.variables.count == 2)
        guard !items.isEmpty else { return try run(loop.otherwise) }
        for (index, item) in items {
            try step(loop.over.line)
            dot = item
            for (name, value) in zip(loop.variables.reversed(), [item, index]) {
                try set(name, value, declares: false)
            }
            if try run(loop.parts) == .breakLoop { break }
        }
        return .normal
    }

    /// The index or key and the value of each item; lazy, because a loop may exit early.
    private static func items(
        of value: Value, withIndex: Bool
    ) throws(EvaluationError) -> LazyMapSequence<Range<Int>, (Value, Value)> {
        let places = (0..<value.size).lazy
        switch value {
        case .nothing: return places.map { _ in (.nothing, .nothing) }
        case .list(let items, _): return places.map { (.number(Int64($0)), items[$0]) }
        case .record(let record):
            return places.map { (.text(record.fields[$0].name), record.fields[$0].value) }
        case .number(let count) where !withIndex:
            return (0..<max(0, Int(count))).lazy.map { (.nothing, .number(Int64($0))) }
        case .text, .number, .float, .truth, .time:
            throw EvaluationError("'range' cannot iterate over \(value.kind)")
        }
    }

    /// A named template sees none of the caller's variables.
    private mutating func include(_ name: [UInt8], _ argument: Expression) throws(EvaluationError) {
        let value = try value(of: argument)
        guard let parts = template.definitions[name] else {
            throw EvaluationError("template '\(name.text)' is not defined; use 'define'")
        }
        let outer = (dot, variables)
        defer { (dot, variables) = outer }
        (dot, variables) = (value, [("", value)])
        _ = try run(parts)
    }

    // MARK: Expressions

    private func place(of name: String) throws(EvaluationError) -> Int {
        guard let place = variables.lastIndex(where: { $0.name == name }) else {
            throw EvaluationError("undefined variable '$\(name)'; declare it with '$\(name) := …'")
        }
        try context.spend((variables.count - place) / Limits.perStep)
        return place
    }

    private mutating func set(
        _ name: String, _ value: Value, declares: Bool
    ) throws(EvaluationError) {
        guard !declares else { return variables.append((name, value)) }
        variables[try place(of: name)].value = value
    }

    private mutating func value(of expression: Expression) throws(EvaluationError) -> Value {
        try step(expression.line)
        try descend()
        defer { depth -= 1 }
        switch expression.term {
        case .value(let value): return value
        case .dot: return dot
        case .variable(let name): return variables[try place(of: name)].value
        case .assign(let name, let source, let declares):
            let value = try value(of: source)
            try set(name, value, declares: declares)
            return value
        case .fields(let receiver, let names, let arguments):
            return try select(names, of: try value(of: receiver), try values(of: arguments))
        case .call(let name, let given) where (name == "and" || name == "or") && !given.isEmpty:
            return try first(of: given, thatIs: name == "or")
        case .call(let name, let given):
            let arguments = FunctionArguments(name, try values(of: given), context)
            return try Function.named[name]!.call(arguments)
        }
    }

    private mutating func values(of expressions: [Expression]) throws(EvaluationError) -> [Value] {
        var values: [Value] = []
        for expression in expressions { values.append(try value(of: expression)) }
        return values
    }

    /// As in Go, a field of a missing map entry is nil, but a field of JSON's null is an error.
    private func select(
        _ names: [String], of receiver: Value, _ arguments: [Value]
    ) throws(EvaluationError) -> Value {
        var current = receiver == .nothing && template.dialect == .confd ? nil : Optional(receiver)
        for (place, name) in names.enumerated() {
            let given = place == names.count - 1 ? arguments : []
            switch current {
            case nil where template.dialect == .confd: return .nothing
            case .time(let time)?:
                current = try TimeMethods.call(on: time, FunctionArguments(name, given, context))
            case .record(let record)? where given.isEmpty:
                current = try record.value(of: Array(name.utf8))
            case .record?: throw EvaluationError("the field '.\(name)' takes no arguments")
            default: throw EvaluationError("\((current ?? .nothing).kind) has no field '.\(name)'")
            }
        }
        return current ?? .nothing
    }

    /// Short-circuits, so that `and (exists $k) (getv $k)` is safe.
    private mutating func first(
        of given: [Expression], thatIs wanted: Bool
    ) throws(EvaluationError) -> Value {
        var last = Value.nothing
        for expression in given {
            last = try value(of: expression)
            if last.isTrue == wanted { break }
        }
        return last
    }
}

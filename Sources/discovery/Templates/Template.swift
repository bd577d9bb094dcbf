/// A text with gaps, read and found to be in order.
package struct Template: Equatable, Sendable {
    /// What faults name.
    package let file: String
    private let parts: [Part]
    /// Services are looked up somewhere in it.
    package let asksForServices: Bool

    package init(_ bytes: [UInt8], file: String) throws(TemplateFault) {
        self.file = file
        var parser = try Parser(bytes, file: file)
        parts = try parser.whole()
        asksForServices = !parser.called.isDisjoint(with: ["service", "services"])
    }

    /// The file that it makes of `facts`, in at most so many `steps`.
    package func render(
        with facts: TemplateData, steps: Int = Limits.steps
    ) throws(TemplateFault) -> [UInt8] {
        var filling = Evaluator(file, facts, steps)
        _ = try filling.add(parts)
        return filling.output
    }
}

/// One rendering of a template: its output so far and its variables.
private struct Evaluator {
    private let file: String
    private let facts: TemplateData
    private(set) var output: [UInt8] = []
    private var dot = Value.nothing
    private var variables: [(name: String, value: Value)] = [("", .nothing)]
    private let maxSteps: Int
    private var steps = 0
    /// The line of the last step, since text between actions has no line number.
    private var line = 1

    /// Control flow after a part: normal, `continue` or `break`.
    enum Flow { case normal, continueLoop, breakLoop }

    init(_ file: String, _ facts: TemplateData, _ mostSteps: Int) {
        self.file = file
        self.facts = facts
        self.maxSteps = mostSteps
    }

    private mutating func step(_ line: Int, weight: Int = 1) throws(TemplateFault) {
        self.line = line
        steps += weight
        guard steps <= maxSteps else {
            throw TemplateFault(file, line, "rendering takes more than \(maxSteps) steps")
        }
    }

    // MARK: Parts

    mutating func add(_ parts: [Part]) throws(TemplateFault) -> Flow {
        let known = variables.count
        defer { variables.removeSubrange(known...) }
        for part in parts {
            let flow = try add(part)
            if flow != .normal { return flow }
        }
        return .normal
    }

    private mutating func add(_ part: Part) throws(TemplateFault) -> Flow {
        switch part {
        case .text(let text): try write(text)
        case .output(let expression): try write(expression)
        case .assign(let name, let expression, let isNew):
            let value = try value(of: expression)
            guard !isNew else {
                variables.append((name, value))
                break
            }
            variables[try place(of: name, expression.line)].value = value
        case .choice(let branches, let otherwise): return try choose(branches, otherwise)
        case .loop(let loop): return try go(through: loop)
        case .leave(let isForGood, let line):
            try step(line)
            return isForGood ? .breakLoop : .continueLoop
        }
        return .normal
    }

    private mutating func write(_ expression: Expression) throws(TemplateFault) {
        let value = try value(of: expression)
        guard let text = value.written else {
            let advice = value == .nothing ? "" : "; select a field, or use 'range' or 'join'"
            throw TemplateFault(
                file, expression.line, "cannot print \(value.kind)\(advice)")
        }
        try write(text)
    }

    private mutating func write(_ text: [UInt8]) throws(TemplateFault) {
        guard output.count + text.count <= Limits.output else {
            throw TemplateFault(file, line, "the file would be longer than \(Limits.output) bytes")
        }
        output += text
    }

    private mutating func choose(
        _ branches: [Part.Branch], _ otherwise: [Part]
    ) throws(TemplateFault) -> Flow {
        let known = variables.count
        defer { variables.removeSubrange(known...) }
        for branch in branches {
            let value = try value(of: branch.condition)
            if let name = branch.name { variables.append((name, value)) }
            guard value.isTrue else { continue }
            let outer = dot
            defer { dot = outer }
            if branch.setsDot { dot = value }
            return try add(branch.parts)
        }
        return try add(otherwise)
    }

    private mutating func go(through loop: Part.Loop) throws(TemplateFault) -> Flow {
        let items = try items(of: loop.over)
        guard !items.isEmpty else { return try add(loop.otherwise) }
        let outer = dot
        let known = variables.count
        defer {
            dot = outer
            variables.removeSubrange(known...)
        }
        for (place, item) in items {
            try step(loop.over.line)
            variables.removeSubrange(known...)
            dot = item
            if let name = loop.place { variables.append((name, place)) }
            if let name = loop.item { variables.append((name, item)) }
            if try add(loop.parts) == .breakLoop { break }
        }
        return .normal
    }

    /// The index or key and the value of each item; lazy, because a loop may exit early.
    private mutating func items(
        of expression: Expression
    ) throws(TemplateFault) -> LazyMapSequence<Range<Int>, (Value, Value)> {
        let value = try value(of: expression)
        let places = (0..<value.size).lazy
        switch value {
        case .nothing: return places.map { _ in (.nothing, .nothing) }
        case .list(let items): return places.map { (.number(Int64($0)), items[$0]) }
        case .record(let record):
            return places.map { (.string(record.fields[$0].name), record.fields[$0].value) }
        case .text, .number, .truth:
            throw TemplateFault(
                file, expression.line, "'range' cannot iterate over \(value.kind)")
        }
    }

    // MARK: Expressions

    private mutating func place(of name: String, _ line: Int) throws(TemplateFault) -> Int {
        guard let place = variables.lastIndex(where: { $0.name == name }) else {
            throw TemplateFault(
                file, line, "undefined variable '$\(name)'; declare it with '$\(name) := …'")
        }
        try step(line, weight: (variables.count - place) / Limits.perStep)
        return place
    }

    private mutating func value(of expression: Expression) throws(TemplateFault) -> Value {
        try step(expression.line)
        switch expression.term {
        case .value(let value): return value
        case .dot: return dot
        case .variable(let name): return variables[try place(of: name, expression.line)].value
        case .field(let whole, let name):
            let value = try value(of: whole)
            try step(expression.line, weight: value.size / Limits.perStep)
            return try located(expression.line) { () throws(EvaluationError) in
                guard case .record(let record) = value else {
                    throw EvaluationError("\(value.kind) has no field '.\(name)'")
                }
                return try record.value(of: name)
            }
        case .call("and", let given): return try first(of: given, thatIs: false)
        case .call("or", let given): return try first(of: given, thatIs: true)
        case .call(let name, let given):
            var values: [Value] = []
            for expression in given { values.append(try value(of: expression)) }
            return try call(name, values, expression.line)
        }
    }

    /// The sizes of the arguments and of the result count towards the step limit.
    private mutating func call(
        _ name: String, _ values: [Value], _ line: Int
    ) throws(TemplateFault) -> Value {
        let function = Function.named[name]!
        let size = values.reduce(function.searches ? facts.pairs.count : 0) { $0 + $1.size }
        try step(line, weight: size / Limits.perStep)
        let made = try located(line) { () throws(EvaluationError) in
            try function.body(FunctionArguments(name: name, values: values, facts: facts))
        }
        try step(line, weight: made.weight)
        return made
    }

    /// Short-circuits, so that `and (exists $k) (getv $k)` is safe.
    private mutating func first(
        of given: [Expression], thatIs wanted: Bool
    ) throws(TemplateFault) -> Value {
        var last = Value.nothing
        for expression in given {
            last = try value(of: expression)
            if last.isTrue == wanted { break }
        }
        return last
    }

    private func located(
        _ line: Int, _ body: () throws(EvaluationError) -> Value
    ) throws(TemplateFault) -> Value {
        do throws(EvaluationError) {
            return try body()
        } catch {
            throw TemplateFault(file, line, error.message)
        }
    }
}

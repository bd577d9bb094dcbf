/// Parses the blocks of a template. `ExpressionParser` parses what is in each action.
struct Parser {
    private let file: String
    private var pieces: ArraySlice<Scanner.Piece>
    private var line = 1
    private var depth = 0
    private var loops = 0
    /// Every function that is called somewhere.
    private(set) var called: Set<String> = []
    /// The templates of `define` and `block`.
    private(set) var definitions: [[UInt8]: [Part]] = [:]

    init(_ bytes: [UInt8], file: String) throws(TemplateFault) {
        self.file = file
        guard bytes.count <= Limits.template else {
            throw TemplateFault(file, 1, "the template is longer than \(Limits.template) bytes")
        }
        pieces = try Scanner.pieces(of: bytes, file: file)[...]
    }

    private func fault(_ message: String) -> TemplateFault { TemplateFault(file, line, message) }

    mutating func whole() throws(TemplateFault) -> [Part] {
        let (parts, end) = try block()
        if let end { throw fault("unexpected '\(end.word)' outside a block") }
        return parts
    }

    /// What ended a block: `else` with the tokens after it, or `end`.
    private struct End {
        var word: String
        var rest: ArraySlice<Token>
    }

    /// Parses up to `else` or `end`; the end is nil at the end of the template.
    private mutating func block() throws(TemplateFault) -> ([Part], End?) {
        var parts: [Part] = []
        while let piece = pieces.popFirst() {
            switch piece {
            case .text(let text): parts.append(.text(text))
            case .action(let tokens, let line):
                self.line = line
                if case .name(let word) = tokens.first, word == "else" || word == "end" {
                    return (parts, End(word: word, rest: tokens.dropFirst()))
                }
                if let part = try action(tokens[...]) { parts.append(part) }
            }
        }
        return (parts, nil)
    }

    private mutating func action(_ tokens: ArraySlice<Token>) throws(TemplateFault) -> Part? {
        guard case .name(let word) = tokens.first else { return .action(try expression(tokens)) }
        let rest = tokens.dropFirst()
        switch word {
        case "if", "with": return try choice(word, rest)
        case "range": return try loop(rest)
        case "template": return try include(word, rest)
        case "block":
            let part = try include(word, rest)
            try define(word, rest)
            return part
        case "define":
            guard depth == 0 else { throw fault("'define' is not allowed inside a block") }
            guard rest.count <= 1 else { throw fault("expected '}}' after the template's name") }
            try define(word, rest)
            return nil
        case "break", "continue":
            guard loops > 0, rest.isEmpty else {
                throw fault("'\(word)' is allowed only inside 'range', without arguments")
            }
            return .leave(isBreak: word == "break", line: line)
        default: return .action(try expression(tokens))
        }
    }

    /// The body of the block that `word` opened in the line `start`.
    private mutating func body(_ word: String, _ start: Int) throws(TemplateFault) -> ([Part], End)
    {
        depth += 1
        defer { depth -= 1 }
        guard depth <= Limits.nesting else {
            throw fault("blocks are nested more than \(Limits.nesting) deep")
        }
        let (parts, end) = try block()
        guard let end else { throw TemplateFault(file, start, "'\(word)' has no 'end'") }
        guard end.word == "else" || end.rest.isEmpty else {
            throw fault("expected '}}' after 'end'")
        }
        return (parts, end)
    }

    /// A body that only `end` can close.
    private mutating func lastBody(_ word: String, _ start: Int) throws(TemplateFault) -> [Part] {
        let (parts, end) = try body(word, start)
        guard end.word == "end" else { throw fault("unexpected 'else'; expected 'end'") }
        return parts
    }

    private mutating func choice(
        _ word: String, _ tokens: ArraySlice<Token>
    ) throws(TemplateFault) -> Part {
        let start = line
        var branches: [Part.Branch] = []
        var (word, tokens) = (word, tokens)
        while true {
            let condition = try expression(tokens, after: word)
            let (parts, end) = try body(word, start)
            branches.append(.init(condition: condition, setsDot: word == "with", parts: parts))
            guard end.word == "else" else { return .choice(branches, otherwise: []) }
            guard let next = end.rest.first else {
                return .choice(branches, otherwise: try lastBody(word, start))
            }
            guard case .name(let name) = next, name == "if" || name == "with" else {
                throw fault("expected 'if', 'with' or '}}' after 'else'")
            }
            (word, tokens) = (name, end.rest.dropFirst())
        }
    }

    private mutating func loop(_ tokens: ArraySlice<Token>) throws(TemplateFault) -> Part {
        let start = line
        var (variables, tokens) = ([String](), tokens)
        if case .variable(let index) = tokens.first, tokens.dropFirst().first == .comma {
            variables.append(index)
            tokens.removeFirst(2)
        }
        var (over, declares) = (try expression(tokens, after: "range"), true)
        if case .assign(let item, let value, let isDeclaration) = over.term {
            variables.append(item)
            (over, declares) = (value, isDeclaration)
        } else if !variables.isEmpty {
            throw fault("expected a variable and ':=' after ','")
        }
        loops += 1
        let (parts, end) = try body("range", start)
        loops -= 1
        guard end.rest.isEmpty else { throw fault("expected '}}' after the 'else' of 'range'") }
        return .loop(
            Part.Loop(
                over: over, variables: variables, declares: declares, parts: parts,
                otherwise: end.word == "else" ? try lastBody("range", start) : []))
    }

    // MARK: Named templates

    private func name(_ word: String, _ tokens: ArraySlice<Token>) throws(TemplateFault) -> [UInt8]
    {
        guard case .value(.text(let name)) = tokens.first else {
            throw fault("expected a quoted name after '\(word)'")
        }
        return name
    }

    private mutating func include(
        _ word: String, _ tokens: ArraySlice<Token>
    ) throws(TemplateFault) -> Part {
        let name = try name(word, tokens)
        guard tokens.count > 1 || word == "block" else {
            return .include(name, Expression(term: .value(.nothing), line: line))
        }
        return .include(name, try expression(tokens.dropFirst(), after: word))
    }

    /// As in Go, a definition that has only white space can be replaced, and replaces no other.
    private mutating func define(_ word: String, _ tokens: ArraySlice<Token>) throws(TemplateFault)
    {
        let (name, start, outerLoops) = (try name(word, tokens), line, loops)
        loops = 0
        let parts = try lastBody(word, start)
        loops = outerLoops
        if Parser.isBlank(definitions[name] ?? []) {
            definitions[name] = parts
        } else if !Parser.isBlank(parts) {
            throw TemplateFault(file, start, "template '\(name.text)' is already defined")
        }
    }

    static func isBlank(_ parts: [Part]) -> Bool {
        parts.allSatisfy {
            if case .text(let text) = $0 { text.allSatisfy(Scanner.isBlank) } else { false }
        }
    }

    private mutating func expression(
        _ tokens: ArraySlice<Token>, after word: String? = nil
    ) throws(TemplateFault) -> Expression {
        if tokens.isEmpty, let word { throw fault("missing value after '\(word)'") }
        var parser = ExpressionParser(tokens, line: line)
        do throws(EvaluationError) {
            let expression = try parser.whole()
            called.formUnion(parser.called)
            return expression
        } catch {
            throw fault(error.message)
        }
    }
}

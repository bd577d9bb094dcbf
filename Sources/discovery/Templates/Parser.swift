/// Makes parts of pieces.
struct Parser {
    private let file: String
    private var pieces: ArraySlice<Scanner.Piece>
    private var line = 1
    private var depth = 0
    private var brackets = 0
    private var loops = 0
    /// Every function that is called somewhere.
    private(set) var called: Set<String> = []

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

    // MARK: Blocks

    /// What ended a block: `else` with the words after it, or `end`.
    private struct End {
        var word: String
        var rest: [Token]
    }

    private static let words = ["if", "with", "range", "else", "end", "break", "continue"]
    private static let foreign = ["define", "template", "block"]

    /// Up to its end; nil is the end of the template.
    private mutating func block() throws(TemplateFault) -> ([Part], End?) {
        var parts: [Part] = []
        while let piece = pieces.popFirst() {
            guard case .action(let words, let line) = piece else {
                if case .text(let text) = piece { parts.append(.text(text)) }
                continue
            }
            self.line = line
            guard case .name(let word) = words.first, Parser.words.contains(word) else {
                parts.append(try simple(words))
                continue
            }
            let rest = Array(words.dropFirst())
            switch word {
            case "else", "end": return (parts, End(word: word, rest: rest))
            case "break", "continue":
                guard loops > 0, rest.isEmpty else {
                    throw fault("'\(word)' is allowed only inside 'range', without arguments")
                }
                parts.append(.leave(isForGood: word == "break", line: line))
            default: parts.append(try nested(word, rest))
            }
        }
        return (parts, nil)
    }

    private mutating func nested(_ word: String, _ words: [Token]) throws(TemplateFault) -> Part {
        depth += 1
        defer { depth -= 1 }
        guard depth <= Limits.nesting else {
            throw fault("blocks are nested more than \(Limits.nesting) deep")
        }
        return word == "range" ? try loop(words) : try choice(word, words)
    }

    private mutating func choice(_ word: String, _ words: [Token]) throws(TemplateFault) -> Part {
        let start = line
        var branches: [Part.Branch] = []
        var word = word
        var words = words
        while true {
            let (names, condition) = try declaring(words, after: word, atMost: 1)
            let (parts, end) = try block()
            branches.append(
                .init(
                    condition: condition, name: names.first, setsDot: word == "with", parts: parts))
            guard let end else { throw TemplateFault(file, start, "'\(word)' has no 'end'") }
            guard end.word == "else" else {
                try close(end)
                return .choice(branches, otherwise: [])
            }
            guard let next = end.rest.first else {
                return .choice(branches, otherwise: try last(word, start))
            }
            guard next == .name("if") || next == .name("with") else {
                throw fault("expected 'if', 'with' or '}}' after 'else'")
            }
            word = next == .name("if") ? "if" : "with"
            words = Array(end.rest.dropFirst())
        }
    }

    /// What stands after a plain `else`.
    private mutating func last(_ word: String, _ start: Int) throws(TemplateFault) -> [Part] {
        let (parts, end) = try block()
        guard let end else { throw TemplateFault(file, start, "'\(word)' has no 'end'") }
        try close(end)
        return parts
    }

    private func close(_ end: End) throws(TemplateFault) {
        guard end.word == "end" else { throw fault("unexpected second 'else'; expected 'end'") }
        guard end.rest.isEmpty else { throw fault("expected '}}' after 'end'") }
    }

    private mutating func loop(_ words: [Token]) throws(TemplateFault) -> Part {
        let start = line
        let (names, over) = try declaring(words, after: "range", atMost: 2)
        loops += 1
        let (parts, end) = try block()
        loops -= 1
        guard let end else { throw TemplateFault(file, start, "'range' has no 'end'") }
        var loop = Part.Loop(
            over: over, place: names.count == 2 ? names[0] : nil, item: names.last, parts: parts,
            otherwise: [])
        if end.word == "else", end.rest.isEmpty {
            loop.otherwise = try last("range", start)
        } else {
            try close(end)
        }
        return .loop(loop)
    }

    /// `$a, $b := expression`, or the expression alone.
    private mutating func declaring(
        _ words: [Token], after word: String, atMost limit: Int
    ) throws(TemplateFault) -> ([String], Expression) {
        guard !words.isEmpty else { throw fault("missing value after '\(word)'") }
        guard let sign = words.firstIndex(of: .declare) else { return ([], try expression(words)) }
        var names: [String] = []
        for (place, part) in words[..<sign].enumerated() {
            if place % 2 == 1, part == .comma { continue }
            guard place % 2 == 0, case .variable(let name) = part, !name.isEmpty else {
                throw fault("expected a variable such as '$name' before ':='")
            }
            names.append(name)
        }
        guard (1...limit).contains(names.count), sign == names.count * 2 - 1 else {
            throw fault(
                "'\(word)' takes at most \(limit) variable\(limit == 1 ? "" : "s") before ':='")
        }
        return (names, try expression(Array(words[(sign + 1)...])))
    }

    private mutating func simple(_ words: [Token]) throws(TemplateFault) -> Part {
        if case .name(let name) = words.first, Parser.foreign.contains(name) {
            throw fault("'\(name)' is not supported: a template is a single file")
        }
        guard words.count > 1, case .variable(let name) = words[0], !name.isEmpty,
            words[1] == .declare || words[1] == .assign
        else { return .output(try expression(words)) }
        return .assign(name, try expression(Array(words.dropFirst(2))), isNew: words[1] == .declare)
    }

    // MARK: Expressions

    private mutating func expression(_ words: [Token]) throws(TemplateFault) -> Expression {
        var rest = words[...]
        let expression = try pipeline(&rest)
        if let next = rest.first { throw fault("unexpected \(Parser.shown(next))") }
        return expression
    }

    /// `a b | c d` is `c d (a b)`.
    private mutating func pipeline(_ words: inout ArraySlice<Token>) throws(TemplateFault)
        -> Expression
    {
        brackets += 1
        defer { brackets -= 1 }
        guard brackets <= Limits.nesting else {
            throw fault("parentheses are nested more than \(Limits.nesting) deep")
        }
        var expression = try command(&words, with: nil)
        var stages = 0
        while words.first == .pipe {
            words.removeFirst()
            stages += 1
            guard stages <= Limits.nesting else {
                throw fault("more than \(Limits.nesting) '|' in a row")
            }
            expression = try command(&words, with: expression)
        }
        return expression
    }

    /// A function with what it is given, or one value.
    private mutating func command(
        _ words: inout ArraySlice<Token>, with last: Expression?
    ) throws(TemplateFault) -> Expression {
        guard case .name(let name) = words.first else {
            let value = try operand(&words)
            guard last == nil else { throw fault("expected a function name after '|'") }
            return value
        }
        words.removeFirst()
        var given: [Expression] = []
        while let next = words.first, next != .pipe, next != .close {
            given.append(try operand(&words))
        }
        return try call(name, given + (last.map { [$0] } ?? []))
    }

    private mutating func call(
        _ name: String, _ given: [Expression]
    ) throws(TemplateFault) -> Expression {
        guard let function = Function.named[name] else {
            throw fault("function '\(name)' is not defined; see martlet-template(1)")
        }
        guard function.takes.contains(given.count) else {
            let least = function.takes.lowerBound
            let most = function.takes.upperBound
            let wanted = least == most ? "\(least)" : "\(least) to \(most)"
            throw fault(
                "'\(name)' takes \(wanted) argument\(most == 1 ? "" : "s"), not \(given.count)")
        }
        called.insert(name)
        return Expression(term: .call(name, given), line: line)
    }

    private mutating func operand(_ words: inout ArraySlice<Token>) throws(TemplateFault)
        -> Expression
    {
        guard let word = words.popFirst() else { throw fault("missing value") }
        var value: Expression
        switch word {
        case .value(let known): value = Expression(term: .value(known), line: line)
        case .variable(let name): value = Expression(term: .variable(name), line: line)
        case .name(let name): value = try call(name, [])
        case .field(let name, _):
            value = Expression(term: .dot, line: line)
            if !name.isEmpty { value = Expression(term: .field(value, name), line: line) }
        case .open:
            value = try pipeline(&words)
            guard words.popFirst() == .close else { throw fault("missing ')'") }
        case .close, .pipe, .comma, .declare, .assign:
            throw fault("unexpected \(Parser.shown(word))")
        }
        var fields = 0
        while case .field(let name, isJoined: true) = words.first, !name.isEmpty {
            words.removeFirst()
            fields += 1
            guard fields <= Limits.nesting else {
                throw fault("more than \(Limits.nesting) fields in a row")
            }
            value = Expression(term: .field(value, name), line: line)
        }
        return value
    }

    private static func shown(_ word: Token) -> String {
        switch word {
        case .name(let name): "'\(name)'"
        case .variable(let name): "'$\(name)'"
        case .field(let name, _): "'.\(name)'"
        case .value(let value): "value (\(value.kind))"
        case .open: "'('"
        case .close: "')'"
        case .pipe: "'|'"
        case .comma: "','"
        case .declare: "':='"
        case .assign: "'='"
        }
    }
}

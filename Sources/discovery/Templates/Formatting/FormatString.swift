/// Go's `Sprintf`. As there, a mistake is not an error but shows in the output, as in
/// "%!d(MISSING)".
struct FormatString {
    private var rest: ArraySlice<UInt8>
    private let arguments: [Value]
    private var next = 0
    /// An explicit index, as in `%[2]d`, was used, so unused arguments are not reported.
    private var isReordered = false
    private var hasBadIndex = false
    private var output: [UInt8] = []

    private init(_ format: [UInt8], _ arguments: [Value]) {
        (rest, self.arguments) = (format[...], arguments)
    }

    static func format(
        _ format: [UInt8], _ arguments: [Value], _ context: RenderContext
    ) throws(EvaluationError) -> [UInt8] {
        var state = FormatString(format, arguments)
        while let byte = state.rest.popFirst() {
            guard byte == UInt8(ascii: "%") else {
                state.output.append(byte)
                continue
            }
            try context.spend(state.directive())
            guard state.output.count <= Limits.output else { throw .stringTooLong }
        }
        state.reportUnusedArguments()
        return state.output
    }

    /// Handles what follows a '%', and returns its cost in steps.
    private mutating func directive() -> Int {
        var formatter = specification()
        guard let verb = rest.popRune()?.scalarOrReplacement else { return note("%!(NOVERB)") }
        guard verb != "%" else { return note("%") }
        guard !hasBadIndex else { return note("%!\(verb)(BADINDEX)") }
        guard next < arguments.count else { return note("%!\(verb)(MISSING)") }
        formatter.verb = verb
        let value = arguments[next]
        next += 1
        formatter.write(value, to: &output)
        // The exact digits of a float take time in proportion to its exponent.
        guard case .float(let number) = value else { return 1 + value.weight }
        return 1 + abs(number.binaryParts.exponent)
    }

    @discardableResult
    private mutating func note(_ text: String) -> Int {
        output += text.utf8
        return 1
    }

    /// The flags, the width and the precision.
    private mutating func specification() -> Formatter {
        var formatter = flags()
        hasBadIndex = false
        var followsIndex = index()
        if let width = size(&followsIndex, fault: "%!(BADWIDTH)") {
            formatter.width = abs(width)
            if width < 0 { formatter.minus = true }
        }
        if rest.count > 1, rest.pop(".") {
            if followsIndex { hasBadIndex = true }
            followsIndex = index()
            let isStar = rest.first == UInt8(ascii: "*")
            let precision = size(&followsIndex, fault: "%!(BADPREC)") ?? (isStar ? nil : 0)
            if precision ?? 0 < 0 { note("%!(BADPREC)") } else { formatter.precision = precision }
        }
        if !followsIndex { _ = index() }
        return formatter
    }

    private mutating func flags() -> Formatter {
        let flags = rest.prefix { "+-# 0".utf8.contains($0) }
        rest.removeFirst(flags.count)
        func has(_ flag: Unicode.Scalar) -> Bool { flags.contains(UInt8(ascii: flag)) }
        return Formatter(
            plus: has("+"), minus: has("-"), sharp: has("#"), space: has(" "), zero: has("0"))
    }

    /// A number, or `*` for the next argument.
    private mutating func size(_ followsIndex: inout Bool, fault: String) -> Int? {
        let size: Int64?
        if rest.pop("*") {
            followsIndex = false
            let argument = next < arguments.count ? arguments[next] : .nothing
            size = if case .number(let number) = argument { number } else { nil }
            next = min(next + 1, arguments.count)
        } else {
            let digits = rest.prefix(while: \.isDigit)
            guard !digits.isEmpty else { return nil }
            rest.removeFirst(digits.count)
            if followsIndex { hasBadIndex = true }
            size = Int64(digits.text)
        }
        if let size, size.magnitude <= Limits.formatWidth { return Int(size) }
        note(fault)
        return nil
    }

    /// Reads `[n]`, and returns whether it was there.
    private mutating func index() -> Bool {
        guard rest.pop("[") else { return false }
        isReordered = true
        let end = rest.prefix(Limits.perStep).firstIndex(of: UInt8(ascii: "]"))
        let number = end.flatMap { rest[..<$0].allSatisfy(\.isDigit) ? Int(rest[..<$0].text) : nil }
        if let end { rest = rest[(end + 1)...] }
        if let number, arguments.indices.contains(number - 1) {
            next = number - 1
        } else {
            hasBadIndex = true
        }
        return number != nil
    }

    private mutating func reportUnusedArguments() {
        guard !isReordered, next < arguments.count else { return }
        for place in next..<arguments.count {
            note(place == next ? "%!(EXTRA " : ", ")
            if arguments[place] != .nothing { note(arguments[place].goType + "=") }
            Formatter().write(arguments[place], to: &output)
        }
        note(")")
    }
}

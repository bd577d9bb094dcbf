/// A part of a template.
indirect enum Part: Equatable, Sendable {
    case text([UInt8])
    /// Prints the value, unless the expression is a declaration or an assignment.
    case action(Expression)
    /// `if` and `with`: the first branch whose condition holds.
    case choice([Branch], otherwise: [Part])
    case loop(Loop)
    /// `break` or `continue`.
    case leave(isBreak: Bool, line: Int)
    /// `template` and `block`.
    case include([UInt8], Expression)

    struct Branch: Equatable, Sendable {
        var condition: Expression
        /// Within `with`, '.' is the value of the condition.
        var setsDot: Bool
        var parts: [Part]
    }

    struct Loop: Equatable, Sendable {
        var over: Expression
        /// The item, or the index and the item.
        var variables: [String]
        /// `:=`, not `=`.
        var declares: Bool
        var parts: [Part]
        var otherwise: [Part]
    }
}

/// What stands between double braces, and in which line.
struct Expression: Equatable, Sendable {
    indirect enum Term: Equatable, Sendable {
        case value(Value)
        case dot
        case variable(String)
        /// A chain of fields. The last may be a method, which takes the arguments.
        case fields(Expression, [String], arguments: [Expression])
        case call(String, [Expression])
        case assign(String, Expression, declares: Bool)
    }

    var term: Term
    var line: Int
}

/// A token between double braces.
enum Token: Equatable, Sendable {
    case name(String)
    case variable(String)
    /// `.` or `.Name`; `isJoined` if no white space precedes it.
    case field(String, isJoined: Bool)
    case value(Value)
    case open
    case close
    case pipe
    case comma
    case declare
    case assign

    /// For error messages.
    var shown: String {
        switch self {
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

/// A part of a template.
indirect enum Part: Equatable, Sendable {
    case text([UInt8])
    case output(Expression)
    case assign(String, Expression, isNew: Bool)
    /// `if` and `with`: the first branch whose condition holds.
    case choice([Branch], otherwise: [Part])
    case loop(Loop)
    case leave(isForGood: Bool, line: Int)

    struct Branch: Equatable, Sendable {
        var condition: Expression
        /// `if $x := …` and `with $x := …`.
        var name: String?
        /// Within `with`, '.' is what the condition came to.
        var setsDot: Bool
        var parts: [Part]
    }

    struct Loop: Equatable, Sendable {
        var over: Expression
        /// `range $place, $item := …`; the place alone is not to be had.
        var place: String?
        var item: String?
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
        case field(Expression, String)
        case call(String, [Expression])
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
}

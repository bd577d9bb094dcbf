/// The order of versions, as `systemd-analyze compare-versions` has it for the usual forms: runs of
/// digits compare as numbers, and `~` marks a pre-release. 1.9 < 1.10~rc1 < 1.10 < 1.10-1 < 1.10.1.
package struct ReleaseVersion: Comparable, Sendable {
    /// The cases are in ascending order.
    private enum Token: Comparable, Sendable {
        case tilde
        case end
        case dash
        case dot
        case letters(String)
        /// Without leading zeros, so that a longer number is a larger one.
        case number(length: Int, digits: String)
    }

    private var tokens: [Token] = []

    package init(_ text: String) {
        var rest = text[...]
        while let first = rest.first {
            let run =
                first.isNumber ? rest.prefix(while: \.isNumber) : rest.prefix(while: \.isLetter)
            rest = rest.dropFirst(max(1, run.count))
            switch first {
            case "~": tokens.append(.tilde)
            case "-": tokens.append(.dash)
            case ".": tokens.append(.dot)
            case _ where first.isNumber:
                let digits = run.drop { $0 == "0" }
                tokens.append(.number(length: digits.count, digits: String(digits)))
            case _ where first.isLetter: tokens.append(.letters(String(run)))
            default: continue
            }
        }
        tokens.append(.end)
    }

    package static func < (left: ReleaseVersion, right: ReleaseVersion) -> Bool {
        left.tokens.lexicographicallyPrecedes(right.tokens)
    }
}

/// The order of versions. Runs of digits compare as numbers. A pre-release is marked by `~`, as in
/// Debian, or by `-` before a letter, as in semantic versions. A `-` before a digit begins a revision.
/// 1.9 < 1.10~rc1 < 1.10-rc2 < 1.10 < 1.10-1 < 1.10.1.
package struct ReleaseVersion: Comparable, Sendable {
    /// The cases are in ascending order.
    private enum Token: Comparable, Sendable {
        case preRelease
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
            case "~": tokens.append(.preRelease)
            case "-": tokens.append(rest.first?.isLetter == true ? .preRelease : .dash)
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

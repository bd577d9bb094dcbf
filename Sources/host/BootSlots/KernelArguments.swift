/// The arguments that a machine's owner adds to the release's kernel command line.
package struct KernelArguments: Equatable, Sendable, CustomStringConvertible {
    package struct Invalid: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    /// On a command line they follow this argument, whose value is their number.
    static let marker = "martlet.added="
    /// The fallback depends on these.
    private static let reserved = [
        "--", "panic", "martlet.verity", "martlet.slot", "martlet.added",
    ]

    private var words: [Substring] = []

    package init() {}

    /// Reads words between blanks and line breaks. A line that begins with `#` is a comment.
    /// compose/os/make-disk has the same rules.
    package init(parsing text: String) throws(Invalid) {
        words = text.trimmingPrefix("\u{FEFF}").split(whereSeparator: \.isNewline)
            .map { $0.split(whereSeparator: \.isWhitespace) }
            .filter { $0.first?.first != "#" }.flatMap { $0 }
        for (index, word) in words.enumerated() { try Self.check(word, number: index + 1) }
        guard words.joined(separator: " ").utf8.count <= Limits.addedArguments else {
            throw Invalid(description: "they are longer than \(Limits.addedArguments) characters")
        }
    }

    /// Finds them on a whole command line.
    package init(commandLine: String) {
        let rest = commandLine.split(whereSeparator: \.isWhitespace)
            .drop { !$0.hasPrefix(Self.marker) }
        let count = rest.first.flatMap { UInt16($0.dropFirst(Self.marker.count)) } ?? 0
        words = Array(rest.dropFirst().prefix(Int(count)))
    }

    package var isEmpty: Bool { words.isEmpty }

    /// Only the names, because a value may be a URL with a secret.
    package var description: String {
        isEmpty ? "none" : words.map { $0.prefix { $0 != "=" } }.joined(separator: ", ")
    }

    var commandLine: String { "\(Self.marker)\(words.count) " + words.joined(separator: " ") }

    /// The two boot loaders would pass quotes and backslashes on in different ways.
    private static func check(_ word: Substring, number: Int) throws(Invalid) {
        guard word.utf8.allSatisfy({ (0x21...0x7E).contains($0) && !"\"'\\".utf8.contains($0) })
        else {
            throw Invalid(
                description:
                    "argument \(number) has a quote, a backslash or a character that is not printable ASCII"
            )
        }
        let name = String(word.prefix { $0 != "=" })
        if reserved.contains(name) { throw Invalid(description: "'\(name)' is reserved") }
    }
}

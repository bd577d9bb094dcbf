internal import Base

/// One word of `Secret=`: `NAME[:TARGET]`.
package struct SecretMount: Equatable, Sendable {
    package let name: String
    /// A file name among the unit's credentials, or an absolute path in its container.
    package let target: String

    static let directory = "/run/secrets"

    package init(_ word: String) throws(UnitFault) {
        name = String(word.prefix { $0 != ":" })
        guard SecretMount.isName(name) else {
            throw UnitFault("invalid secret name '\(name)': expected \(SecretMount.nameSyntax)")
        }
        let given = name == word ? name : String(word.dropFirst(name.count + 1))
        let inDirectory = String(given.trimmingPrefix(SecretMount.directory + "/"))
        target = SecretMount.isFileName(inDirectory) ? inDirectory : given
        guard SecretMount.isFileName(target) || FileMount.isTarget(target),
            target != SecretMount.directory
        else {
            throw UnitFault(
                "invalid target '\(given)' of the secret '\(name)': expected a file name of "
                    + "letters, digits, '-', '_' and '.', or \(FileMount.targetSyntax)")
        }
    }

    package static let nameSyntax =
        "1 to \(Limits.word) letters, digits, '-', '_' or '.', not starting with '.'"

    /// The names that start with a dot are those of Martlet's own secrets.
    package static func isName(_ text: String) -> Bool {
        isFileName(text) && text.utf8.count <= Limits.word && !text.hasPrefix(".")
    }

    private static func isFileName(_ text: String) -> Bool {
        FileMount.isRelativePath(Array(text.utf8)[...])
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    }

    var hasPath: Bool { target.utf8.first == UInt8(ascii: "/") }

    /// The name of the file in `$CREDENTIALS_DIRECTORY`.
    package var credential: String {
        hasPath ? "martlet-" + Hex.id(Hash64.of(Array(target.utf8))) : target
    }
}

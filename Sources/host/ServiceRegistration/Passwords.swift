internal import Base

/// What a domain's secret says: one "USER:PASSWORD" on each line.
package enum Passwords: Equatable, Sendable {
    /// Each as it stands in the header `Authorization`, in base64.
    case logins([String])
    /// The reason never has any of the secret's text.
    case unusable(String)

    /// Checking one of these for each request would let any client occupy haproxy for all domains.
    private static let hashes = [
        "$apr1$", "$1$", "$2a$", "$2b$", "$2y$", "$5$", "$6$", "$y$", "{SHA}", "{SSHA}",
    ]

    /// `value` is nil if there is no such secret.
    package init(_ value: [UInt8]?) {
        guard let value else {
            self = .unusable("does not exist")
            return
        }
        guard let text = try? TextFile.decode(value) else {
            self = .unusable("is not UTF-8 text")
            return
        }
        let lines = text.split(separator: 0x0A, omittingEmptySubsequences: false).enumerated()
            .filter { _, line in line.first != UInt8(ascii: "#") && line.contains { $0 > 0x20 } }
        if let fault = lines.lazy.compactMap({ Passwords.fault(in: $1, number: $0 + 1) }).first {
            self = .unusable(fault)
        } else if !(1...Limits.logins).contains(lines.count) {
            self = .unusable("must have 1 to \(Limits.logins) lines of the form USER:PASSWORD")
        } else {
            self = .logins(lines.map { Base64.encode(Array($1)) })
        }
    }

    private static func fault(in line: ArraySlice<UInt8>, number: Int) -> String? {
        let password = line.drop { $0 != UInt8(ascii: ":") }.dropFirst()
        guard !password.isEmpty, line.count <= Limits.login else {
            return "needs USER:PASSWORD, of at most \(Limits.login) bytes, on line \(number)"
        }
        return hashes.contains { password.starts(with: $0.utf8) }
            ? "has a hash on line \(number); write the password itself" : nil
    }
}

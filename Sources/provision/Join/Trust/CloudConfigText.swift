package import TLS

/// Replaces the credentials or the members in the text of a cloud-config, and leaves every other byte as it is.
package struct CloudConfigText: Equatable, Sendable {
    package private(set) var bytes: [UInt8]

    package init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// The CAs that it has with their keys, and that a token in it names.
    package var issuers: [Issuer] {
        let keys = blocks("PRIVATE KEY").compactMap { try? PrivateKey(pem: $0.span) }
        return authorities.flatMap { keys.compactMap($0.issuer) }
    }

    /// Replaces the tokens that name one of the `old` CAs or a CA in the text, and those CAs' certificates and keys.
    /// A cluster that was restored from a backup may not remember the CA in the text.
    package mutating func replaceCredentials(of old: [Authority], with new: Issuer) {
        for issuer in issuers { replace(pem: issuer.key.pem, with: new.key.pem) }
        for authority in old + authorities {
            replaceTokens(of: authority, with: JoinToken(of: new))
            replace(pem: authority.pem, with: new.certificate.pem)
        }
    }

    private var authorities: [Authority] {
        blocks("CERTIFICATE").compactMap { Authority(pem: $0, endorsement: []) }
            .filter { bytes.firstRange(of: Array(".\($0.fingerprint).".utf8)) != nil }
    }

    private func blocks(_ label: String) -> [[UInt8]] {
        let text = bytes.replacing(Array("\\n".utf8), with: [0x0A])
        let end = Array("-----END \(label)-----".utf8)
        return text.ranges(of: Array("-----BEGIN \(label)-----".utf8)).compactMap { start in
            text[start.upperBound...].firstRange(of: end).map {
                Array(text[start.lowerBound..<$0.upperBound])
            }
        }
    }

    /// Whether it has the CA's token and, where it has a CA at all, that CA.
    package func hasOnlyCredentials(of ca: Issuer) -> Bool {
        let has = { (text: String) in bytes.firstRange(of: Array(text.utf8)) != nil }
        let hasPEM = { (pem: [UInt8]) in
            CloudConfigText.body(pem).allSatisfy { bytes.firstRange(of: $0) != nil }
        }
        return has(JoinToken(of: ca).text)
            && (!has("ca-key") || hasPEM(ca.key.pem) && hasPEM(ca.certificate.pem))
    }

    /// Puts the token in the place of any that names the same CA.
    package mutating func setToken(_ token: JoinToken, of ca: Certificate) {
        replaceTokens(of: Authority(ca), with: token)
    }

    private mutating func replaceTokens(of authority: Authority, with token: JoinToken) {
        let prefix = Array(token.pinned(to: authority.fingerprint).withoutSecret.utf8)
        for range in bytes.ranges(of: prefix).reversed() {
            let secret = bytes[range.upperBound...].prefix {
                $0 > 0x20 && !"\"',}".utf8.contains($0)
            }
            bytes.replaceSubrange(range.lowerBound..<secret.endIndex, with: Array(token.text.utf8))
        }
    }

    /// The new lines get whatever separates the old ones: an indented line break, or `\n` in a quoted string.
    private mutating func replace(pem old: [UInt8], with new: [UInt8]) {
        let (before, after) = (CloudConfigText.body(old), CloudConfigText.body(new))
        guard before.count > 1, let first = bytes.firstRange(of: before[0]),
            let second = bytes[first.upperBound...].firstRange(of: before[1])
        else { return }
        let separator = Array(bytes[first.upperBound..<second.lowerBound])
        bytes.replace(
            Array(before.joined(separator: separator)),
            with: Array(after.joined(separator: separator)))
    }

    private static func body(_ pem: [UInt8]) -> [[UInt8]] {
        pem.split(separator: 0x0A).dropFirst().dropLast().map(Array.init)
    }
}

extension CloudConfigText {
    /// Replaces the list under the key `members`, in block or flow style. False if there is not exactly one.
    package mutating func replaceMembers(with members: [ClusterMember]) -> Bool {
        var lines = bytes.split(separator: 0x0A, omittingEmptySubsequences: false).map(Array.init)
        let content = { (line: [UInt8]) in line.drop { $0 <= 0x20 } }
        let keys = lines.indices.filter { content(lines[$0]).starts(with: "members:".utf8) }
        guard keys.count == 1, let start = keys.first else { return false }
        var end = start + 1
        if lines[start].prefix(while: { $0 != 0x23 }).contains(UInt8(ascii: "[")) {
            guard let last = lines[start...].firstIndex(where: { $0.contains(UInt8(ascii: "]")) })
            else { return false }
            end = last + 1
        }
        let following = lines[end...].prefix { [nil, 0x23, 0x2D].contains(content($0).first) }
        end = following.lastIndex { content($0).first == 0x2D }.map { $0 + 1 } ?? end
        let indent = Array(lines[start].prefix { $0 == 0x20 })
        let ending: [UInt8] = lines[start].last == 0x0D ? [0x0D] : []
        let new = ["members:"] + members.map { "  - \"\($0)\"" }
        lines.replaceSubrange(start..<end, with: new.map { indent + Array($0.utf8) + ending })
        bytes = Array(lines.joined(separator: [0x0A]))
        return true
    }
}

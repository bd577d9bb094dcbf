internal import Base

/// Replaces the credentials in the text of a cloud-config, and leaves every other byte as it is.
package struct CloudConfigText: Equatable, Sendable {
    package private(set) var bytes: [UInt8]

    package init(_ bytes: [UInt8]) { self.bytes = bytes }

    /// Replaces the tokens that name this CA.
    package mutating func replaceTokens(of authority: Authority, with token: JoinToken) {
        let prefix = Array(token.pinned(to: authority.fingerprint).withoutSecret.utf8)
        for range in bytes.ranges(of: prefix).reversed() {
            let secret = bytes[range.upperBound...].prefix { $0 > 0x20 && !"\"',}".utf8.contains($0) }
            bytes.replaceSubrange(range.lowerBound..<secret.endIndex, with: token.text.utf8)
        }
    }

    /// The new lines get whatever separates the old ones: an indented line break, or `\n` in a quoted string.
    package mutating func replace(pem old: [UInt8], with new: [UInt8]) {
        let (before, after) = (CloudConfigText.body(old), CloudConfigText.body(new))
        guard before.count > 1, let first = bytes.firstRange(of: before[0]),
            let second = bytes[first.upperBound...].firstRange(of: before[1])
        else { return }
        let separator = Array(bytes[first.upperBound..<second.lowerBound])
        bytes.replace(Array(before.joined(separator: separator)), with: Array(after.joined(separator: separator)))
    }

    private static func body(_ pem: [UInt8]) -> [[UInt8]] {
        pem.split(separator: 0x0A).dropFirst().dropLast().map(Array.init)
    }
}

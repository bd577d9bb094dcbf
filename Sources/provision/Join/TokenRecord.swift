internal import Base
internal import TLS
internal import Wire

/// What the store knows about a join token. A record is never deleted, so a revoked token stays revoked.
package struct TokenRecord: Equatable, Sendable {
    /// The SHA-256 of the token's secret.
    package var digest: String
    package var note: String
    /// Seconds since 1970.
    package var created: Int64
    package var expires: Int64?
    package var isRevoked = false
    /// A member found it in its own settings. Only members that still have it there accept it.
    package var isFromConfig = false

    private static let version: Int64 = 1

    package init(_ token: JoinToken, note: String, created: Int64, expires: Int64? = nil) {
        (digest, self.note, self.created, self.expires) = (token.digest, note, created, expires)
    }

    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes), json["version"]?.integer == TokenRecord.version,
            let digest = json["sha256"]?.text
        else { return nil }
        self.digest = digest
        (note, created) = (json["note"]?.text ?? "", json["created"]?.integer ?? 0)
        expires = json["expires"]?.integer
        (isRevoked, isFromConfig) = (
            json["revoked"]?.isTrue == true, json["from_config"]?.isTrue == true
        )
    }

    package var encoded: [UInt8] {
        let json = JSON.object([
            .init("version", .integer(TokenRecord.version)), .init("sha256", .string(digest)),
            .init("note", .string(note)), .init("created", .integer(created)),
            .init("expires", expires.map(JSON.integer) ?? .null),
            .init("revoked", .bool(isRevoked)),
            .init("from_config", .bool(isFromConfig)),
        ])
        return Array(json.line.utf8)
    }

    /// Names the token in commands and in the store; it is no secret.
    package var id: String { TokenRecord.id(ofDigest: digest) }
    static func id(ofDigest digest: String) -> String { String(digest.prefix(12)) }
    package static func key(of id: String) -> [UInt8] { SystemKeys.joinTokens + Array(id.utf8) }

    /// `valid`, `expired` or `revoked`.
    package func state(at now: Int64) -> String {
        isRevoked ? "revoked" : now >= expires ?? .max ? "expired" : "valid"
    }
}

internal import Base
internal import TLS
package import Wire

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
    /// Of the CA that it names. It admits no machine once that CA is retired.
    package var generation: Int64 = 1

    private static let version: Int64 = 1

    package init(_ token: JoinToken, note: String, created: Int64, expires: Int64? = nil) {
        (digest, self.note, self.created) = (token.digest, note, created)
        self.expires = expires ?? token.end
    }

    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes), json["version"]?.integer == TokenRecord.version,
            let digest = json["sha256"]?.text
        else { return nil }
        self.digest = digest
        (note, created) = (json["note"]?.text ?? "", json["created"]?.integer ?? 0)
        (expires, generation) = (json["expires"]?.integer, json["generation"]?.integer ?? 1)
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
            .init("from_config", .bool(isFromConfig)), .init("generation", .integer(generation)),
        ])
        return Array(json.line.utf8)
    }

    /// Names the token in commands and in the store; it is no secret.
    package var id: String { TokenRecord.id(ofDigest: digest) }
    static func id(ofDigest digest: String) -> String { String(digest.prefix(12)) }
    package static func key(of id: String) -> [UInt8] { SystemKeys.joinTokens + Array(id.utf8) }

    /// Stores the record unless there is one for the token.
    package var creation: TxnRequest {
        let key = TokenRecord.key(of: id)
        return TxnRequest(
            compare: [Compare(target: .mod, key: key, number: 0)],
            success: [Operation(operation: .put(PutRequest(key: key, value: encoded)))])
    }

    /// `valid`, `expired` or `revoked`.
    package func state(at now: Int64, in authorities: Authorities? = nil) -> String {
        if isRevoked || authorities?.hasRetired(generation) == true { return "revoked" }
        return now >= expires ?? .max ? "expired" : "valid"
    }
}

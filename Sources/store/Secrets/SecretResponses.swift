package import Base
package import Wire

/// Finds and decrypts the secrets in responses to clients.
package enum SecretResponses {
    package typealias Failure = SecretsKeyring.DecryptionFailure

    /// False if the response certainly has no encrypted secret. Takes no decoding.
    package static func mayCarrySecret(_ method: Method, _ body: Bytes) -> Bool {
        switch method {
        case .put, .range, .deleteRange, .txn, .watch, .once, .electionLeader, .electionObserve:
            hasEncryptedSecret(body)
        default: false
        }
    }

    /// Whether encoded messages or records seem to have an encrypted secret in them.
    package static func hasEncryptedSecret(_ bytes: Bytes) -> Bool {
        bytes.count > EncryptedSecret.overhead + SystemKeys.secrets.count
            && bytes.includes(EncryptedSecret.magic)
    }

    /// The response with its secrets in plain text. It is never longer than `body`.
    package static func decrypting(
        _ method: Method, _ body: Bytes, with keyring: SecretsKeyring
    ) throws(Failure) -> [UInt8] {
        let type: (any CarriesPairs.Type)? =
            switch method {
            case .put: PutResponse.self
            case .range: RangeResponse.self
            case .deleteRange: DeleteRangeResponse.self
            case .txn: TxnResponse.self
            case .watch: WatchResponse.self
            case .once: OnceResponse.self
            case .electionLeader, .electionObserve: ElectionLeaderResponse.self
            default: nil
            }
        guard let type else { return body.array }
        guard let response = try? type.init(decoding: body) else {
            preconditionFailure("the store's own response parses")
        }
        return try response.decrypted(with: keyring).encoded
    }
}

private typealias Failure = SecretResponses.Failure

private protocol CarriesPairs: WireMessage {
    mutating func decrypt(with keyring: SecretsKeyring) throws(Failure)
}

extension CarriesPairs {
    func decrypted(with keyring: SecretsKeyring) throws(Failure) -> Self {
        var copy = self
        try copy.decrypt(with: keyring)
        return copy
    }
}

extension Array where Element: CarriesPairs {
    fileprivate mutating func decrypt(with keyring: SecretsKeyring) throws(Failure) {
        for place in indices { try self[place].decrypt(with: keyring) }
    }
}

extension KeyValue: CarriesPairs {
    fileprivate mutating func decrypt(with keyring: SecretsKeyring) throws(Failure) {
        if let plain = try keyring.decrypt(value, of: key) { value = plain }
    }
}

extension PutResponse: CarriesPairs {
    fileprivate mutating func decrypt(with keyring: SecretsKeyring) throws(Failure) {
        try previous?.decrypt(with: keyring)
    }
}

extension RangeResponse: CarriesPairs {
    fileprivate mutating func decrypt(with keyring: SecretsKeyring) throws(Failure) {
        try kvs.decrypt(with: keyring)
    }
}

extension DeleteRangeResponse: CarriesPairs {
    fileprivate mutating func decrypt(with keyring: SecretsKeyring) throws(Failure) {
        try previous.decrypt(with: keyring)
    }
}

extension TxnResponse: CarriesPairs {
    fileprivate mutating func decrypt(with keyring: SecretsKeyring) throws(Failure) {
        try responses.decrypt(with: keyring)
    }
}

extension WatchResponse: CarriesPairs {
    fileprivate mutating func decrypt(with keyring: SecretsKeyring) throws(Failure) {
        try events.decrypt(with: keyring)
    }
}

extension Event: CarriesPairs {
    fileprivate mutating func decrypt(with keyring: SecretsKeyring) throws(Failure) {
        try kv?.decrypt(with: keyring)
        try previous?.decrypt(with: keyring)
    }
}

extension ElectionLeaderResponse: CarriesPairs {
    fileprivate mutating func decrypt(with keyring: SecretsKeyring) throws(Failure) {
        try leader?.decrypt(with: keyring)
    }
}

extension OperationResponse: CarriesPairs {
    fileprivate mutating func decrypt(with keyring: SecretsKeyring) throws(Failure) {
        switch response {
        case .range(let inner): response = .range(try inner.decrypted(with: keyring))
        case .put(let inner): response = .put(try inner.decrypted(with: keyring))
        case .deleteRange(let inner): response = .deleteRange(try inner.decrypted(with: keyring))
        case .txn(let inner): response = .txn(try inner.decrypted(with: keyring))
        case nil: break
        }
    }
}

extension OnceResponse: CarriesPairs {
    fileprivate mutating func decrypt(with keyring: SecretsKeyring) throws(Failure) {
        // The response does not name the method. An answer with a secret is the canonical encoding of
        // its own type, and of none that is tried before it.
        let types: [any CarriesPairs.Type] = [
            TxnResponse.self, DeleteRangeResponse.self, PutResponse.self,
        ]
        let saved = answer
        for type in types {
            guard let inner = try? type.init(decoding: saved.span), inner.encoded == saved else {
                continue
            }
            answer = try inner.decrypted(with: keyring).encoded
            return
        }
    }
}

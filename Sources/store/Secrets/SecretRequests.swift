package import Base
package import Wire

/// Finds and encrypts the secrets in clients' requests.
package enum SecretRequests {
    /// Returns the value to store under a secret's store key.
    package typealias Encrypt = (_ value: [UInt8], _ name: [UInt8]) -> [UInt8]

    /// Whether the request has the value of a secret, to write or to compare with. Fast for all
    /// that do not name a secret.
    package static func carriesSecret(_ method: Method, _ body: Bytes) -> Bool {
        switch method {
        case .put:
            guard let put = try? PutView(body) else { return false }
            return EncryptedSecret.isSecret(key: body.extracting(put.key)) && !put.value.isEmpty
        case .txn, .once:
            guard body.includes(SystemKeys.secrets) else { return false }
            var isFound = false
            let copy = try? encrypting(method, body) { value, _ in
                isFound = isFound || !value.isEmpty
                return value
            }
            return isFound || copy == nil
        default: return false
        }
    }

    /// The request with its secrets encrypted. One that does not parse is returned as it is, for
    /// the store to refuse.
    package static func encrypting(
        _ method: Method, _ body: Bytes, _ encrypt: Encrypt
    ) throws(UnsupportedCompare) -> [UInt8] {
        try encrypting(method, body, writes: encrypt, compares: encrypt)
    }

    /// The same with another function for the values to compare with, which need the key that the
    /// secret has now.
    package static func encrypting(
        _ method: Method, _ body: Bytes, writes encrypt: Encrypt, compares: Encrypt
    ) throws(UnsupportedCompare) -> [UInt8] {
        switch method {
        case .put:
            guard let put = try? PutRequest(decoding: body) else { break }
            return encrypting(put, encrypt).encoded
        case .txn:
            guard let transaction = try? TxnRequest(decoding: body) else { break }
            return try encrypting(transaction, encrypt, compares).encoded
        case .once:
            guard var once = try? OnceRequest(decoding: body) else { break }
            let (method, write) = (Method(rawValue: Int32(bitPattern: once.method)), once.body)
            if method != .once {
                once.body = try encrypting(method, write.span, writes: encrypt, compares: compares)
            }
            return once.encoded
        default: break
        }
        return body.array
    }

    /// The order of ciphertexts says nothing, and each secret of a range encrypts differently.
    package struct UnsupportedCompare: Error, Equatable, Sendable {
        package let error = WireError(
            code: .invalidArgument,
            message: "secrets are encrypted, so a transaction can compare the value of only one "
                + "secret at a time, and only with = or !=; compare its revision instead")
    }

    private static func encrypting(_ put: PutRequest, _ encrypt: Encrypt) -> PutRequest {
        var result = put
        if EncryptedSecret.isSecret(key: put.key.span) {
            result.value = encrypt(put.value, put.key)
        }
        return result
    }

    private static func encrypting(
        _ transaction: TxnRequest, _ encrypt: Encrypt, _ compares: Encrypt
    ) throws(UnsupportedCompare) -> TxnRequest {
        func operation(_ old: Operation) throws(UnsupportedCompare) -> Operation {
            switch old.operation {
            case .put(let put): Operation(operation: .put(encrypting(put, encrypt)))
            case .txn(let nested):
                Operation(operation: .txn(try encrypting(nested, encrypt, compares)))
            case .range, .deleteRange, nil: old
            }
        }
        func compare(_ old: Compare) throws(UnsupportedCompare) -> Compare {
            try encrypting(old, compares)
        }
        return TxnRequest(
            compare: try transaction.compare.map(compare),
            success: try transaction.success.map(operation),
            failure: try transaction.failure.map(operation))
    }

    private static func encrypting(
        _ compare: Compare, _ encrypt: Encrypt
    ) throws(UnsupportedCompare) -> Compare {
        guard compare.target == .value, !compare.value.isEmpty,
            EncryptedSecret.isSecret(key: compare.key.span)
        else { return compare }
        guard compare.rangeEnd.isEmpty, compare.result == .equal || compare.result == .notEqual
        else { throw UnsupportedCompare() }
        var result = compare
        result.value = encrypt(compare.value, compare.key)
        return result
    }
}

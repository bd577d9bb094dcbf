package import Base

/// The layout of a secret's value in the log, the state and backups; see SECRETS in
/// proto/raft.proto.
package enum EncryptedSecret {
    package static let magic = Array("MRTLSCRT".utf8)
    package static let format: UInt8 = 1
    /// The magic, the format and the key ID.
    package static let headerBytes = 17
    /// How much longer an encrypted value is than its plain text.
    package static let overhead = headerBytes + 16

    package static func header(keyID: UInt64) -> [UInt8] {
        var header = magic + [format]
        header.append(little: keyID)
        return header
    }

    /// The ID of the key that a value is encrypted with; nil if it is not encrypted.
    package static func keyID(of value: Bytes) -> UInt64? {
        guard value.count > overhead, starts(value, with: magic) else { return nil }
        return value.little(at: magic.count + 1)
    }

    @inline(__always)
    package static func isSecret(key: Bytes) -> Bool {
        !key.isEmpty && key[0] == SystemKeys.first && starts(key, with: SystemKeys.secrets)
    }

    /// Whether this is a secret in plain text. An empty value is never encrypted.
    package static func isPlain(key: Bytes, value: Bytes) -> Bool {
        isSecret(key: key) && !value.isEmpty && keyID(of: value) == nil
    }

    private static func starts(_ bytes: Bytes, with prefix: [UInt8]) -> Bool {
        bytes.extracting(first: prefix.count).compared(to: prefix.span) == 0
    }
}

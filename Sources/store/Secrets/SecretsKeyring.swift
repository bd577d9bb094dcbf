package import Base
package import Passwords
internal import Wire

/// The keys that a member can decrypt secrets with, in ascending order of ID.
package struct SecretsKeyring: Equatable, Sendable {
    package enum Fault: Error, Equatable, Sendable, CustomStringConvertible {
        case notText(TextFile.Fault)
        case badLine(Int)
        case badLength(Int)
        case tooLarge
        case tooManyKeys

        package var description: String {
            switch self {
            case .notText(let fault): fault.description
            case .badLine(let line):
                "line \(line) is not a secrets key (\(SecretsKey.byteCount) bytes in base64)"
            case .badLength(let count):
                "a secrets key has \(SecretsKey.byteCount) bytes, not \(count)"
            case .tooLarge: "it is larger than \(Limits.fileBytes >> 10) KiB"
            case .tooManyKeys: "a cluster can have at most \(Limits.keys) secrets keys"
            }
        }
    }

    package private(set) var keys: [SecretsKey] = []

    package init() {}

    package init(_ key: SecretsKey) { keys = [key] }

    /// From the keys as messages carry them.
    package init(rawKeys: [[UInt8]]) throws(Fault) {
        for bytes in rawKeys {
            guard let key = SecretsKey(bytes: bytes) else { throw .badLength(bytes.count) }
            try insert(key)
        }
    }

    /// From a key file: one key in base64 on each line, empty lines, and comments that start with #.
    package init(file: [UInt8]) throws(Fault) {
        guard file.count <= Limits.fileBytes else { throw .tooLarge }
        let text: String
        do throws(TextFile.Fault) { text = try TextFile.string(file) } catch {
            throw .notText(error)
        }
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        for (place, line) in lines.enumerated() {
            let word = line.filter { !$0.isWhitespace }
            guard !word.isEmpty, !word.hasPrefix("#") else { continue }
            guard let key = Base64.decode(String(word)).flatMap({ SecretsKey(bytes: $0) }) else {
                throw .badLine(place + 1)
            }
            try insert(key)
        }
    }

    package var file: [UInt8] {
        let lines = keys.map {
            "# Martlet secrets key \(Hex.id($0.id))\n\(Base64.encode($0.bytes))\n"
        }
        return Array(lines.joined().utf8)
    }

    package var rawKeys: [[UInt8]] { keys.map(\.bytes) }
    package var ids: [UInt64] { keys.map(\.id) }
    package var isEmpty: Bool { keys.isEmpty }

    package subscript(id: UInt64) -> SecretsKey? { keys.first { $0.id == id } }

    package func adding(_ other: SecretsKeyring) throws(Fault) -> SecretsKeyring {
        var union = self
        for key in other.keys { try union.insert(key) }
        return union
    }

    package func removing(_ ids: [UInt64]) -> SecretsKeyring {
        var rest = self
        rest.keys.removeAll { ids.contains($0.id) }
        return rest
    }

    private mutating func insert(_ key: SecretsKey) throws(Fault) {
        guard self[key.id] == nil else { return }
        guard keys.count < Limits.keys else { throw .tooManyKeys }
        keys.insert(key, at: keys.firstIndex { $0.id > key.id } ?? keys.count)
    }
}

extension SecretsKeyring {
    package enum DecryptionFailure: Error, Equatable, Sendable {
        case missingKey(id: UInt64, name: [UInt8])
        case newerFormat(name: [UInt8])
        /// The value was changed, or belongs to another secret.
        case notAuthentic(name: [UInt8])
    }

    /// The plain text of the store key `name`; nil if it is not an encrypted secret.
    package func decrypt(_ value: [UInt8], of name: [UInt8]) throws(DecryptionFailure) -> [UInt8]? {
        guard EncryptedSecret.isSecret(key: name.span),
            let id = EncryptedSecret.keyID(of: value.span)
        else { return nil }
        let header = EncryptedSecret.header(keyID: id)
        guard value.starts(with: header) else { throw .newerFormat(name: name) }
        guard let key = self[id] else { throw .missingKey(id: id, name: name) }
        let encrypted = value.span.extracting(header.count...)
        guard let plain = key.decrypt(encrypted, associated: [header, name]) else {
            throw .notAuthentic(name: name)
        }
        return plain
    }

    /// A stored value encrypted with `key`; nil if it has that key already, or cannot be decrypted.
    package func reencrypt(_ value: Bytes, of name: Bytes, with key: SecretsKey) -> [UInt8]? {
        guard let id = EncryptedSecret.keyID(of: value), id != key.id,
            let plain = try? decrypt(value.array, of: name.array)
        else { return nil }
        return key.encrypt(plain, of: name.array)
    }
}

extension SecretsKeyring.DecryptionFailure: CustomStringConvertible {
    package var description: String {
        switch self {
        case .missingKey(let id, let name):
            Self.prefix(name) + "this member does not have the secrets key \(Hex.id(id)). Add the "
                + "saved key with 'martlet secret load-key FILE', or replace the secret with "
                + "'martlet secret put'"
        case .newerFormat(let name):
            Self.prefix(name) + "a newer version encrypted it; upgrade this member"
        case .notAuthentic(let name):
            Self.prefix(name) + "its value is corrupt; replace it with 'martlet secret put'"
        }
    }

    private static func prefix(_ name: [UInt8]) -> String {
        let shown = TerminalText.escape(Array(name.dropFirst(SystemKeys.secrets.count)))
        return "cannot decrypt secret '\(shown)': "
    }
}

extension SecretsKey {
    /// The value as it is stored under the store key `name`. An empty value stays empty.
    package func encrypt(_ value: [UInt8], of name: [UInt8]) -> [UInt8] {
        guard !value.isEmpty else { return [] }
        let header = EncryptedSecret.header(keyID: id)
        return header + encrypt(value, associated: [header, name])
    }
}

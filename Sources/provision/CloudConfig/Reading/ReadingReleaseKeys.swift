internal import Base
internal import YAML

/// Reads `martlet.release-keys`.
extension Reader {
    /// The DER form of an Ed25519 public key begins with these digits in base64 (RFC 8410).
    private static let ed25519 = "MCowBQYDK2VwAyEA"
    private static let ed25519Size = 44

    mutating func readReleaseKeys(_ value: YAML) {
        let items = value.items == nil ? [value] : limitedList(value, "release-keys")
        let keys = items.flatMap { item in releaseKeys(in: item).map { ($0, item.line) } }
        for (index, (key, line)) in keys.enumerated() {
            generate(
                "/etc/martlet/release-keys/cloud-config-\(index + 1).pub",
                ["-----BEGIN PUBLIC KEY-----", key, "-----END PUBLIC KEY-----"], line: line,
                daemon: ConfiguredDaemon.update.unit)
        }
    }

    /// The digits of each key. YAML folds the lines of an unquoted value, so they are found as words.
    private mutating func releaseKeys(in item: YAML) -> [String] {
        guard let text = text(item, "release-keys") else { return [] }
        let words = text.split(whereSeparator: \.isWhitespace).map(String.init)
        let keys = words.filter {
            $0.hasPrefix(Reader.ed25519) && Base64.decode($0)?.count == Reader.ed25519Size
        }
        if words.contains("PRIVATE") {
            error(
                item.line,
                "'release-keys' has a private key; give the output of 'openssl pkey -in KEY -pubout'"
            )
        } else if keys.isEmpty || keys.count < words.count(where: { $0 == "-----BEGIN" }) {
            error(item.line, "'release-keys' must hold Ed25519 public keys in PEM form")
        }
        return keys
    }
}

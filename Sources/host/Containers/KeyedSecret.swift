internal import Base

/// The keys of a ConfigMap or a Secret as one secret of the cluster: a line `KEY=VALUE` for each, or
/// `KEY:base64=VALUE` for a value that is not one line of text.
package struct KeyedSecret: Equatable, Sendable {
    package private(set) var keys: [String] = []
    private var values: [String: [UInt8]] = [:]
    private static let encoded = ":base64"

    package init() {}

    /// Lines that are no assignment to a valid key are skipped.
    package init(parsing bytes: [UInt8]) {
        let text = (try? TextFile.decode(bytes)) ?? bytes
        for line in text.split(separator: 0x0A) {
            guard let equals = line.firstIndex(of: UInt8(ascii: "=")) else { continue }
            var key = String(decoding: line[..<equals], as: UTF8.self)
            var value: [UInt8]? = Array(line[(equals + 1)...])
            if key.hasSuffix(KeyedSecret.encoded) {
                key.removeLast(KeyedSecret.encoded.count)
                value = Base64.decode(String(decoding: value ?? [], as: UTF8.self))
            }
            if let value, KeyedSecret.isKey(key) { set(key, value) }
        }
    }

    package subscript(key: String) -> [UInt8]? { values[key] }

    package mutating func set(_ key: String, _ value: [UInt8]) {
        if values.updateValue(value, forKey: key) == nil { keys.append(key) }
    }

    package var bytes: [UInt8] {
        // A secret cannot be empty.
        guard !keys.isEmpty else { return [0x0A] }
        return keys.flatMap { key -> [UInt8] in
            let value = values[key]!
            let isLine = value.allSatisfy { (0x20...0x7E).contains($0) }
            return isLine
                ? Array("\(key)=".utf8) + value + [0x0A]
                : Array("\(key)\(KeyedSecret.encoded)=\(Base64.encode(value))\n".utf8)
        }
    }

    /// As in Kubernetes; such a key is also a safe file name.
    package static func isKey(_ key: String) -> Bool {
        !key.isEmpty && key != "." && !key.hasPrefix("..")
            && key.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    }
}

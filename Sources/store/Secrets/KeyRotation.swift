internal import Base

/// The cluster's record of which key encrypts secrets, and which keys that one has replaced.
///
/// It is in the store rather than in the key files, so a member that was down learns of it from the
/// log, and a restored backup brings back the keys of its own time.
package struct KeyRotation: Equatable, Sendable {
    package var active: UInt64
    package var replaced: [UInt64]

    private static let version: Int64 = 1

    package init(active: UInt64, replaced: [UInt64]) {
        self.active = active
        self.replaced = Set(replaced).subtracting([active]).sorted()
    }

    /// Nil for a record that this version cannot read.
    package init?(decoding bytes: [UInt8]) {
        let id = { (json: JSON) in json.text.flatMap { UInt64($0, radix: 16) } }
        guard let json = try? JSON(parsing: bytes),
            json["version"]?.integer == KeyRotation.version,
            let active = json["active"].flatMap(id), let replaced = json["replaced"]?.items
        else { return nil }
        self.init(active: active, replaced: replaced.compactMap(id))
    }

    package var encoded: [UInt8] {
        let json = JSON.object([
            .init("version", .integer(KeyRotation.version)),
            .init("active", .string(Hex.id(active))),
            .init("replaced", .array(replaced.map { .string(Hex.id($0)) })),
        ])
        return Array(json.line.utf8)
    }

    /// The keys that no member needs, given the key of each secret's newest value.
    package func obsolete(inUse: [UInt64]) -> [UInt64] {
        let used = Set(inUse)
        return replaced.filter { !used.contains($0) }
    }
}

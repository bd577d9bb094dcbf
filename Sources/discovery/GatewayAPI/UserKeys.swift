internal import Wire

/// The keys that can be named from outside. The others do not exist there: whoever reads finds nothing,
/// whoever writes is refused.
enum UserKeys {
    struct Range: Equatable {
        var key: [UInt8]
        var end: [UInt8]

        /// The first key before `UserKeys.range` moved it past the system keys.
        var requestedKey: [UInt8] { key == SystemKeys.users && !end.isEmpty ? [0] : key }
    }

    /// A key that no one has, since Martlet's own are longer and users' begin otherwise. To ask for it is
    /// to be told of nothing, at the store's revision.
    static let nowhere = Range(key: [SystemKeys.first], end: [])
    /// As a range's end: to the end of the keys.
    private static let unbounded: [UInt8] = [0]

    /// For what is to be written.
    static func writable(_ key: [UInt8]) throws(GatewayFault) -> [UInt8] {
        guard !key.isEmpty else { throw .emptyKey }
        guard !SystemKeys.owns(key) else { throw .forbidden }
        return key
    }

    /// The range of a watch or a permission, where an absent key is the smallest one.
    static func range(from fields: Fields) throws(GatewayFault) -> Range {
        let key = try fields.bytes("key")
        return try range(key.isEmpty ? [0] : key, try fields.bytes("range_end"))
    }

    /// What of a range is the users'.
    static func range(_ key: [UInt8], _ end: [UInt8]) throws(GatewayFault) -> Range {
        guard !key.isEmpty else { throw .emptyKey }
        guard !end.isEmpty else { return SystemKeys.owns(key) ? nowhere : Range(key: key, end: []) }
        let first = SystemKeys.owns(key) ? SystemKeys.users : key
        guard end == unbounded || first.lexicographicallyPrecedes(end) else { return nowhere }
        return Range(key: first, end: end)
    }
}

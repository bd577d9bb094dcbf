/// What a glob matches, from proto/store.proto, found by trying every way.
enum Pattern {
    private static let slash = UInt8(ascii: "/")

    static func matches(_ pattern: [UInt8], _ key: [UInt8]) -> Bool {
        pattern.isEmpty || matches(pattern[...], key[...])
    }

    private static func matches(_ pattern: ArraySlice<UInt8>, _ key: ArraySlice<UInt8>) -> Bool {
        guard let first = pattern.first else { return key.isEmpty }
        var rest = pattern.dropFirst()
        switch first {
        case UInt8(ascii: "*"):
            let stars = pattern.prefix { $0 == first }.count
            return run(pattern.dropFirst(stars), key, overSlashes: stars > 1)
        case UInt8(ascii: "?"):
            guard let byte = key.first, byte != slash else { return false }
        case UInt8(ascii: "["):
            let set = rest.prefix { $0 != UInt8(ascii: "]") }
            rest = rest.dropFirst(set.count + 1)
            guard let byte = key.first, byte != slash, contains(set, byte) else { return false }
        case UInt8(ascii: "\\"):
            guard key.first == rest.popFirst() else { return false }
        default:
            guard key.first == first else { return false }
        }
        return matches(rest, key.dropFirst())
    }

    private static func run(
        _ pattern: ArraySlice<UInt8>, _ key: ArraySlice<UInt8>, overSlashes: Bool
    ) -> Bool {
        var key = key
        while !matches(pattern, key) {
            guard let byte = key.popFirst(), overSlashes || byte != slash else { return false }
        }
        return true
    }

    private static func contains(_ set: ArraySlice<UInt8>, _ byte: UInt8) -> Bool {
        let isInverted = set.first == UInt8(ascii: "!")
        var rest = isInverted ? set.dropFirst() : set
        while let low = rest.popFirst() {
            guard rest.count >= 2, rest.first == UInt8(ascii: "-") else {
                if low == byte { return !isInverted }
                continue
            }
            rest.removeFirst()
            if (low...rest.removeFirst()).contains(byte) { return !isInverted }
        }
        return isInverted
    }
}

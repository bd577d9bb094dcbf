/// A number as the key of a `Dictionary`, hashed by two multiplications: SipHash is dear where one is looked up
/// for each request. The dictionary's own seed goes into it, so numbers that collide in one do not in the next.
public struct QuickKey: Hashable, Sendable {
    @usableFromInline let number: Int64

    @inlinable
    public init(_ number: Int64) { self.number = number }

    @inlinable
    public static func == (left: QuickKey, right: QuickKey) -> Bool { left.number == right.number }

    @inlinable
    public func _rawHashValue(seed: Int) -> Int {
        let mixed = UInt64(bitPattern: number) ^ UInt64(truncatingIfNeeded: seed)
        let product = mixed.multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
        let again = (product.high ^ product.low).multipliedFullWidth(by: 0xD1B5_4A32_D192_ED03)
        return Int(truncatingIfNeeded: again.high ^ again.low)
    }
}

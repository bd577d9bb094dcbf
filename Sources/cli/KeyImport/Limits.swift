/// The limits of this target.
package enum Limits {
    /// Bytes of one record: enough for the largest key and value with every byte escaped.
    package static let record = 8 << 20
    /// Bytes of UTF-16 input, which is converted as a whole.
    static let utf16Input = 1 << 30
    /// Differences that a comparison names. It counts all of them.
    static let namedDifferences = 10
}

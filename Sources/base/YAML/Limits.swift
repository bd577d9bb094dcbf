/// The limits of this target.
package enum Limits {
    /// Bytes of one file.
    package static let file = 4 << 20
    /// Lists and maps within one another.
    package static let depth = 64
    /// Texts, lists and maps of one file, with all that its aliases repeat.
    package static let nodes = 200_000
    /// A long text counts as one more node for each this many bytes.
    static let bytesPerNode = 32
}

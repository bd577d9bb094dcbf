/// The sizes of this room.
package enum Limits {
    /// Bytes of an answer that are kept; the rest is read and forgotten.
    package static let body = 64 << 10
    /// Errands under way at one time; more wait inside the library.
    package static let connections = 64
}

/// Limits of the fleet API.
package enum Limits {
    /// Entities of one page; fleet's own number.
    static let page = 100
    /// Bytes of unit files after which a page ends early.
    static let pageBytes = 512 << 10
    /// Settings of a unit, and changes of metadata, in one request.
    static let items = 10_000
}

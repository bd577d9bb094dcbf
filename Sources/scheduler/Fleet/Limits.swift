/// Limits of the fleet API.
enum Limits {
    /// Entities of one page; fleet's own number.
    static let page = 100
    /// Settings of a unit, and changes of metadata, in one request.
    static let items = 10_000
}

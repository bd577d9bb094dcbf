/// The sizes of this room.
enum Limits {
    /// Messages in the body of a request that may have several; further ones are passed over.
    static let messages = 1_000
}

/// The sizes of this room.
enum Limits {
    /// Messages in the body of a request that may have several; further ones are passed over.
    static let messages = 1_000
    /// Operations of a transaction in all its branches; more are refused. The store's limit for the
    /// longest path is lower.
    static let operations = 1_024
    /// Seconds of a lease, in etcd and in the store.
    static let leaseSeconds: Int64 = 9_000_000_000
}

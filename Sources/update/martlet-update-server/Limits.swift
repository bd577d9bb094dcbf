import Base

enum Limits {
    static let port: UInt16 = 2388
    /// Clients in one transaction; the store takes 128 operations.
    static let batch = 120
    /// Between looks at the groups' stages and at the unwritten clients.
    static let tick = Instant.Span.milliseconds(250)
    static let expiryInterval = Instant.Span.seconds(3_600)
    /// Bytes of a package that are read at a time.
    static let block = 256 << 10
}

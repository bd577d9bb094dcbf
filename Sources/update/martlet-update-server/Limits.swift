import Base

enum Limits {
    static let port: UInt16 = 2388
    static let httpsPort: UInt16 = 2443
    /// Omaha clients that are connected by TLS. A further one replaces a silent one, or is closed.
    static let httpsConnections = 1_000
    /// A TLS connection is closed when its client has not read for this long.
    static let stall = Instant.Span.seconds(120)
    /// The time between readings of a TLS certificate.
    static let renewalInterval = Instant.Span.seconds(3_600)
    /// Clients in one transaction; the store takes 128 operations.
    static let batch = 120
    /// Between looks at the groups' stages and at the unwritten clients.
    static let tick = Instant.Span.milliseconds(250)
    static let expiryInterval = Instant.Span.seconds(3_600)
    /// Bytes of a package that are read at a time.
    static let block = 256 << 10

    static let dashboardPort: UInt16 = 2389
    static let dashboardConnections = 200
    static let streams = 100
    /// Operations that run at once, including those that follow a log.
    static let operations = 64
    /// For the repeated check of a session's password and permissions, which delays a page.
    static let permissionTimeout = Instant.Span.seconds(3)
    static let memberInterval = Instant.Span.seconds(2)
    static let changeInterval = Instant.Span.seconds(1)
    static let query = Instant.Span.seconds(15)
    /// For each of an operation's calls to the store.
    static let storeCall = Instant.Span.seconds(5)
    /// The lines with which a log begins.
    static let logLines: UInt32 = 200
    /// The most lines that are sent at once.
    static let logBurst = 1_500
    static let requestBody = 8 << 10
    /// Bytes of an uploaded file and of one of its parts, and the number of files.
    static let upload = 1 << 30
    static let uploadPart = 1 << 20
    static let uploads = 64
    static let freeAfterUpload = 256 << 20
}

internal import Base

/// The limits of this target.
enum Limits {
    /// The bytes of a file that are read at once.
    static let block = 256 << 10
    /// How long connecting may take, and how long a transfer may stall.
    static let timeout = Instant.Span.seconds(30)
    /// The attempts at one request, and the pauses between them, which add up to about two minutes.
    static let attempts = 14
    static let firstPause = Instant.Span.milliseconds(100)
    static let longestPause = Instant.Span.seconds(30)
    /// How long a request is repeated if the server has not served any.
    static let firstContact = Instant.Span.seconds(2)
    /// The bytes of one page of a listing, and the pages of a listing.
    static let listingBytes = 8 << 20
    static let listingPages = 100_000
    /// The bytes of an address, and of each other setting but the CAs.
    static let settingBytes = 4_096
    /// S3 takes no more in one request.
    static let uploadBytes = 5 << 30
}

internal import Base

enum Limits {
    /// haproxy's largest weight.
    static let weight: UInt32 = 256
    /// A backend has room for at least so many instances, and for twice those that it was made for.
    static let slots = 4
    /// An order waits this long at most for all ingress machines to answer its challenge.
    static let challengeWait = Instant.Span.seconds(30)
    /// The characters of a CA's error that are kept.
    static let failureLength = 300
    /// The floating address is announced so many times, a second apart.
    static let announcements = 3
}

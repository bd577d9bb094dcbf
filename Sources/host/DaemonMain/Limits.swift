internal import Base
internal import Client

enum Limits {
    static let endpoints = Client.maximumEndpoints
    /// Time between checks of a store that answers, and of one that does not.
    static let healthyInterval = Instant.Span.seconds(10)
    static let unhealthyInterval = Instant.Span.seconds(1)
    /// How long one check may take.
    static let storeCheck = Instant.Span.seconds(3)
}

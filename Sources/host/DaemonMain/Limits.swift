internal import Base
internal import Client
internal import HTTP

enum Limits {
    static let endpoints = Client.maximumEndpoints
    /// The errors after which the check of a config file stops.
    static let configFaults = 20
    /// Time between checks of a store that answers, and of one that does not.
    static let healthyInterval = Instant.Span.seconds(10)
    static let unhealthyInterval = Instant.Span.seconds(1)
    /// How long one check may take.
    static let storeCheck = Instant.Span.seconds(3)
    /// How often a service is asked for its health, which systemd is told.
    static let serviceCheck = Instant.Span.seconds(2)
    /// How often a daemon lists the interfaces, unless martlet-provision does that for it.
    static let addressLookup = Instant.Span.seconds(10)
    /// The largest request on the metrics port.
    static let metricsRequest = RequestLimits(head: 8 * 1024, headers: 64, body: 8 * 1024)
    /// Open connections on the metrics port. Further ones are closed at once.
    static let metricsConnections = 16
    /// The time allowed for each of sending a request, handling it and reading the response.
    static let metricsTimeout = Instant.Span.seconds(5)
}

/// What haproxy is to serve. All of its texts have been validated.
package struct Sites: Equatable, Sendable {
    struct Host: Equatable {
        var name: String
        /// The ID of its certificate; nil for the self-signed one.
        var certificate: String?
        /// Whether HTTP is redirected to HTTPS.
        var redirects: Bool
    }

    struct Route: Equatable {
        /// "HOST" or "HOST/PATH".
        var domain: String
        var backend: String
    }

    struct Server: Hashable {
        var address: String
        var port: UInt16
        var weight: UInt32
    }

    /// The addresses to listen on.
    var listeners: [String]
    var hosts: [Host] = []
    var routes: [Route] = []
    var backends: [String: [Server]] = [:]
    /// Empty until the cluster has an ACME account.
    package internal(set) var thumbprint = ""
    package internal(set) var generation: UInt64 = 0

    /// The IDs of the certificates in use.
    package var certificates: [String] { Set(hosts.compactMap(\.certificate)).sorted() }

    /// The domains that have no instance.
    package var unavailable: [String] {
        routes.filter { backends[$0.backend]?.isEmpty != false }.map(\.domain)
    }
}

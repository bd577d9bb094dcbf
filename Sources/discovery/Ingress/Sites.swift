internal import ServiceRegistration
package import Wire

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
        /// Its name means nothing on the internet, and it has no `allow`.
        var isLocal = false
    }

    struct Server: Hashable {
        var address: String
        var port: UInt16
        var weight: UInt32
        /// What a sticky session knows it by, on every ingress machine.
        var cookie = ""
    }

    /// What a backend does besides choosing a server.
    struct Policy: Equatable {
        var options = DomainOptions()
        /// That of its route, if it has options.
        var path = ""
        /// Nil if it asks for no password.
        var logins: [String]?
        /// It refuses everybody, because it cannot do what its options say.
        var isClosed = false
        var isPort = false

        var isRestricted: Bool { options.isRestricted || isClosed }
    }

    /// The addresses to listen on.
    var listeners: [String]
    var hosts: [Host] = []
    var routes: [Route] = []
    /// The backend of each TCP port.
    var ports: [UInt16: String] = [:]
    var backends: [String: [Server]] = [:]
    var policies: [String: Policy] = [:]
    var trustedProxies: [String] = []
    /// Whether a load balancer's check passes.
    var isReady = true
    /// The UDP ports that have no instance.
    var idlePorts: [String] = []
    package internal(set) var failures: [DomainFailure] = []
    /// Empty until the cluster has an ACME account.
    package internal(set) var thumbprint = ""
    package internal(set) var generation: UInt64 = 0

    /// The IDs of the certificates in use.
    package var certificates: [String] { Set(hosts.compactMap(\.certificate)).sorted() }

    /// The domains and ports that have no instance. A redirect needs none.
    package var unavailable: [String] {
        let all =
            routes
            + ports.sorted { $0.key < $1.key }.map { Route(domain: "\($0)/tcp", backend: $1) }
        return all.filter {
            backends[$0.backend]?.isEmpty != false && policies[$0.backend]?.options.redirect == nil
        }.map(\.domain) + idlePorts
    }
}

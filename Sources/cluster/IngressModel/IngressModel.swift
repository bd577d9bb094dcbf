/// The ingress as the whole cluster sees it; see proto/ingress.proto.
///
/// - `DomainClaim` is a domain that a unit file names, and `DomainOwners` says whose a host is.
/// - `ClusterClaims` has those of the stored units and of running deployments, and
///   `ClusterView.claimRefusals` says which deployments must not begin.
/// - `PublicPort` is a port that clients outside the cluster reach, and `PortOwners` says whose it is.
/// - `IngressPlanner` derives the domains and the ingress machines from them. The leading scheduler
///   runs it.
/// - `CertificateIndex` chooses each host's certificate, and `AcmeDirectory` says which hosts one can
///   be ordered for. The extension of `OrderRecord` has the back-off, and that of `RenewalWindow`
///   the time of a renewal. `DNSHook` says which hosts are proved by DNS, and how.
/// - `ClusterView.domainStatuses` says how each domain is doing.
///
/// Invariants:
/// - A host belongs to one namespace, and the one that has it keeps it while a unit there names it,
///   or a deployment may return to such a unit.
/// - No deployment gives a namespace a public port that another has in that way.
/// - A machine does not cease to be an ingress machine because it is offline.
/// - No sequence of failures, crashes and requests exceeds Let's Encrypt's limits for one name.
///
/// Imports: `ClusterModel`, `NetworkModel`, `ServiceRegistration`, `UnitFiles`, `Wire`, `Base`.
/// Never: the store, files, clocks, keys.
package import Base

package enum IngressLimits {
    /// The hosts of a cluster, and the paths of one host.
    package static let hosts = 1_000
    package static let paths = 100
    /// The ports besides 80 and 443, and the secrets with passwords.
    package static let ports = 100
    package static let secrets = 100
    /// The ranges of trusted proxies.
    package static let trustedProxies = 200
    /// The units that a host's record lists as refused.
    static let refusals = 10
    /// The records in one transaction of the plan.
    static let batch = 100

    /// uacme is killed after this long.
    package static let orderTimeout = Instant.Span.seconds(180)
    /// The minutes to wait after the first failure, the second, and so on. The last one repeats.
    static let backOff: [UInt64] = [1, 5, 15, 45, 120, 240, 480, 960, 1_440]
    /// A CA whose certificates are due at once is asked no more often than this.
    static let pauseAfterSuccess = Instant.Span.seconds(10)
    /// Let's Encrypt's limits for one name are 5 and 5, and for one account 300.
    static let failures = (count: 4, window: Instant.Span.seconds(3_600))
    static let certificates = (count: 5, window: Instant.Span.seconds(7 * 86_400))
    package static let orders = (count: 250, window: Instant.Span.seconds(3 * 3_600))
    /// The attempts of each outcome that a record keeps.
    static let attempts = 8
}

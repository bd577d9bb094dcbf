package import Base
internal import ServiceRegistration
package import Wire

/// Finds the certificate that a host is served with.
package struct CertificateIndex {
    package typealias Entry = (name: String, certificate: DomainCertificate)

    private var entries: [String: [Entry]] = [:]

    package init(_ certificates: [String: DomainCertificate]) {
        for (name, certificate) in certificates.sorted(by: { $0.key < $1.key }) {
            for host in certificate.names {
                entries[host, default: []].append((name, certificate))
            }
        }
    }

    /// All that are for the host, by its name or by a wildcard.
    package func all(for host: String) -> [Entry] {
        (entries[host] ?? []) + (ServiceDomain.wildcard(of: host).flatMap { entries[$0] } ?? [])
    }

    /// One that has not expired comes first, then the operator's own, and then the one that ends last.
    package func best(for host: String, at now: Instant) -> Entry? {
        let rank = { (certificate: DomainCertificate) in
            (
                certificate.hasExpired(at: now) ? 0 : 1, certificate.isOwn ? 1 : 0,
                certificate.notAfter
            )
        }
        return all(for: host).max { rank($0.certificate) < rank($1.certificate) }
    }

    /// Nothing is ordered for a host that the operator has added a certificate for.
    package func hasOwn(for host: String) -> Bool {
        all(for: host).contains(where: \.certificate.isOwn)
    }
}

extension DomainCertificate {
    package var isOwn: Bool { directory.isEmpty }

    package var end: Instant { Instant(nanoseconds: notAfter) }

    package var lifetime: Instant.Span { end.since(Instant(nanoseconds: notBefore)) }

    /// After two thirds of its life, as Let's Encrypt recommends.
    package var renewal: Instant { Instant(nanoseconds: notAfter - lifetime.nanoseconds / 3) }

    package func hasExpired(at now: Instant) -> Bool { now >= end }
}

package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import IngressModel
internal import NetworkModel
internal import Records
internal import ServiceRegistration
internal import Wire

package struct IngressRenewVerb: Verb {
    package static let examples = [
        Example(
            "Try again after correcting the DNS record", "martlet ingress renew shop.example.com")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "renew", "Order a new certificate for a host now, and wait for it.",
            more: """
                Certificates are renewed automatically. This ends the pause after a failure, or \
                replaces a certificate and its key early. It still waits for Let's Encrypt's rate \
                limits.
                """)
    }
    @Argument(help: "The host, such as 'shop.example.com'.") package var host: String
    @Flag(help: "Do not wait for the certificate.") package var noBlock = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let host = (try? ServiceDomain(host))?.host ?? host.printable
        let records = try IngressRecords(readBy: session)
        guard records.hosts.contains(host) else {
            throw .failed("domain '\(host)' not found. Try 'martlet ingress list'")
        }
        if let reason = records.refusalToOrder(host, CertificateIndex(records.certificates)) {
            throw .failed("cannot order a certificate for '\(host)': \(reason)")
        }
        let order = try request(host, records, session)
        let next = Instant(nanoseconds: order.nextAttempt)
        if order.machine.isEmpty, next > Loop.wallClock {
            throw .failed(
                "the CA's rate limit allows no order for '\(host)' before \(next.utcText); it is "
                    + "ordered then")
        }
        guard !noBlock else {
            return session.print(.string(host), or: "requested a certificate for '\(host)'")
        }
        let certificate = try result(for: host, replacing: records.certificates[host], session)
        session.print(
            certificate.json,
            or: "'\(host)' has a new certificate, valid until \(certificate.end.utcText)")
    }

    /// An order that is running counts as the requested one.
    private func request(_ host: String, _ records: IngressRecords, _ session: CommandContext)
        throws(CommandError) -> OrderRecord
    {
        let key = SystemKeys.certificateOrders + host.utf8
        var (records, order) = (records, OrderRecord())
        try session.commit("request a certificate") { () throws(CommandError) in
            let stored = try session.readKey(key, "read the order")
            records.apply(key, stored?.value)
            order = records.order(of: host)
            guard !order.isRunning(at: Loop.wallClock) else { return [] }
            order = order.requested(at: Loop.wallClock)
            return [
                GuardedWrite(
                    key: key, revision: stored?.modRevision ?? 0,
                    operation: .put(key, order.encoded))
            ]
        }
        return order
    }

    private func result(
        for host: String, replacing old: DomainCertificate?, _ session: CommandContext
    )
        throws(CommandError) -> DomainCertificate
    {
        let mirror = ClusterMirror(try session.client(), [.network, .machines], needsQuorum: true)
        defer { mirror.close() }
        var (new, failure) = (DomainCertificate?.none, String?.none)
        _ = mirror.follow("the order", in: session, for: IngressLimits.orderTimeout) {
            guard mirror.isLoaded else { return false }
            let view = mirror.view
            new = view.ingress.certificates[host].flatMap { $0 == old ? nil : $0 }
            failure = view.orderFailure(of: host, at: Loop.wallClock)
            return new.map(view.isInstalled) ?? (failure != nil)
        }
        if let new { return new }
        throw .failed(
            "no new certificate for '\(host)': "
                + (failure?.printable ?? "the order has not ended yet. Try 'martlet health'"))
    }
}

package import Base
internal import HostNetwork
internal import IngressModel
internal import NetworkModel
package import Wire

/// Decides what the ordering machine does next. It orders one certificate at a time.
package struct CertificateOrders: Equatable, Sendable {
    package enum Action: Equatable, Sendable {
        case createAccount
        /// Store the record in place of the present one, and order only if that succeeds.
        case order(host: String, OrderRecord)
        /// Ask the CA when it wants the host's certificate to be renewed, and store the answer.
        case askForWindow(host: String)
        /// The host is gone, and its certificate has expired. Its attempts no longer count.
        case forget(host: String)
    }

    /// When an order began to wait for ingress machines.
    private var waitingSince: Instant?
    /// When this machine last asked for each host's renewal window.
    private var asked: [String: Instant] = [:]

    package init() {}

    /// `now` counts from 1970.
    package mutating func next(_ state: IngressState, at now: Instant) -> Action? {
        let records = state.records
        let waited = waitingSince.take() ?? now
        guard state.head.orderer == state.machine else { return nil }
        guard let host = CertificateOrders.dueHost(records, at: now) else {
            return upkeep(records, at: now)
        }
        guard let thumbprint = records.account?.thumbprint else { return .createAccount }
        let order = Action.order(
            host: host, records.order(of: host).begun(on: state.machine, at: now))
        guard DNSHook(for: host, records.settings) == nil else { return order }
        // The CA may ask any machine, and a failure counts against the rate limit.
        let online = Set(state.network.machineNames)
        let statuses = state.head.machines.filter(online.contains)
            .map { records.statuses[$0] ?? IngressStatus() }
        let ready = statuses.count { $0.isServing && $0.thumbprint == thumbprint }
        guard ready > 0 else { return nil }
        guard ready == statuses.count || now.since(waited) >= Limits.challengeWait else {
            waitingSince = waited
            return nil
        }
        return order
    }

    private mutating func upkeep(_ records: IngressRecords, at now: Instant) -> Action? {
        if let host = CertificateOrders.unusedHost(records, at: now) {
            asked[host] = nil
            return .forget(host: host)
        }
        guard let host = records.hosts.first(where: { isWindowDue($0, records, at: now) }) else {
            return nil
        }
        asked[host] = now
        return .askForWindow(host: host)
    }

    /// A new certificate waits for one interval too, so a CA whose windows have always passed does
    /// not cause one order after the other.
    private func isWindowDue(_ host: String, _ records: IngressRecords, at now: Instant) -> Bool {
        guard let certificate = records.orderedCertificate(of: host),
            !certificate.hasExpired(at: now)
        else { return false }
        let ordered = records.order(of: host).attempts.last(where: \.succeeded)?.time ?? 0
        let (longest, count) = Limits.windowQueries
        let interval = min(
            longest, Instant.Span(nanoseconds: certificate.lifetime.nanoseconds / count))
        return now.since(max(asked[host] ?? .zero, Instant(nanoseconds: ordered))) >= interval
    }

    /// The one that has waited longest, unless the account has used up its orders.
    private static func dueHost(_ records: IngressRecords, at now: Instant) -> String? {
        let recent = records.orders.keys.lazy.flatMap { records.order(of: $0).attempts }.count {
            now.since(Instant(nanoseconds: $0.time)) < IngressLimits.orders.window
        }
        guard !records.directory.isLetsEncrypt || recent < IngressLimits.orders.count else {
            return nil
        }
        let index = CertificateIndex(records.certificates)
        return records.hosts.filter { records.refusalToOrder($0, index) == nil }
            .map { (time: records.nextOrder(of: $0), host: $0) }.filter { $0.time <= now }
            .min { $0 < $1 }?.host
    }

    /// A host that comes back within its certificate's life needs no new one.
    private static func unusedHost(_ records: IngressRecords, at now: Instant) -> String? {
        let week = Instant.Span.seconds(7 * 86_400)
        return records.orders.filter { host, order in
            records.domains[host] == nil
                && records.certificates[host].map { !$0.isOwn && $0.hasExpired(at: now) } != false
                && now.since(Instant(nanoseconds: order.attempts.last?.time ?? 0)) > week
        }.keys.min()
    }

    /// The reason in uacme's error output: the CA's own words if it has any, or else its last message.
    package static func failure(in errors: String) -> String {
        let marker = "\"detail\": \""
        guard let start = errors.ranges(of: marker).last?.upperBound else {
            let messages = errors.split(separator: "uacme: ").map {
                String($0.dropLast($0.hasSuffix(" ") ? 1 : 0))
            }
            return String(
                messages.withoutRepeats.joined(separator: "; ").suffix(Limits.failureLength))
        }
        let detail = errors[start...].replacing("\\\"", with: "'").prefix { $0 != "\"" }
        return String(detail.replacing("\\/", with: "/").prefix(Limits.failureLength))
    }
}

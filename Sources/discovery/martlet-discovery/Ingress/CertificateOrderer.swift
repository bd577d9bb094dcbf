import Base
import Client
import ClusterModel
import Daemon
import EventLoop
import Ingress
import IngressKeys
import IngressModel
import NetworkModel
import TLS
import Wire

/// Performs the actions of `CertificateOrders`. Each write is conditional on the record that it was
/// decided from, so two machines that both believe that they order never begin the same order.
final class CertificateOrderer {
    private let client: Client
    private let log: Log
    private var orders = CertificateOrders()
    private var isBusy = false
    private var accountFailure: String?

    private static let retry = Instant.Span.seconds(1)

    init(_ client: Client, _ log: Log) { (self.client, self.log) = (client, log) }

    /// Why this machine cannot order.
    var failure: String? {
        Uacme.isInstalled ? accountFailure : "uacme is not installed; install the package 'uacme'"
    }

    func advance(_ state: IngressState) {
        guard !isBusy, Uacme.isInstalled, let action = orders.next(state, at: Loop.wallClock) else {
            return
        }
        isBusy = true
        let records = state.records
        switch action {
        case .createAccount: createAccount()
        case .order(let host, let record): readAccountKey { self.begin(host, record, $0, records) }
        case .askForWindow(let host): askForWindow(of: host, records)
        case .forget(let host):
            let writes =
                ServerCertificate.writes(nil, as: host) + [
                    (SystemKeys.certificateOrders + host.utf8, nil),
                    (SystemKeys.renewalWindows + host.utf8, nil),
                ]
            commit([isUnchanged(certificateOf: host, records)], writes) { _ in self.isBusy = false }
        }
    }

    private func createAccount() {
        let key = PrivateKey.make()
        let account = AcmeAccount(thumbprint: key.thumbprint ?? "")
        commit(
            [CertificateOrderer.has(SystemKeys.acmeAccount, nil)],
            [(SystemKeys.acmeAccountKey, key.pem), (SystemKeys.acmeAccount, account.encoded)]
        ) { _ in self.isBusy = false }
    }

    /// If the key is gone, so must be its thumbprint, and a new account follows.
    private func readAccountKey(then: @escaping ([UInt8]) -> Void) {
        client.range(RangeRequest(key: SystemKeys.acmeAccountKey)) { [self] outcome in
            switch outcome {
            case .success(let answer):
                accountFailure = nil
                if let key = answer.kvs.first?.value { return then(key) }
                commit(
                    [CertificateOrderer.has(SystemKeys.acmeAccountKey, nil)],
                    [(SystemKeys.acmeAccount, nil)]
                ) { _ in self.isBusy = false }
            case .failure(let failure):
                (accountFailure, isBusy) = (
                    "cannot read the account's key: \(failure.message)", false
                )
            }
        }
    }

    private func begin(
        _ host: String, _ record: OrderRecord, _ key: [UInt8], _ records: IngressRecords
    ) {
        let orderKey = SystemKeys.certificateOrders + host.utf8
        let unchanged = CertificateOrderer.has(orderKey, records.orders[host]?.encoded)
        commit([unchanged], [(orderKey, record.encoded)]) { [self] isCommitted in
            guard isCommitted == true else {
                isBusy = false
                return
            }
            log.info(
                "ordering a certificate for '\(host)' from \(URLText.redacted(record.directory))")
            let uacme = Uacme(for: host, on: client.loop, records, accountKey: key)
            uacme.order { [self] result in
                guard let challenge = uacme.challenge else {
                    return finish(host, record, result, records)
                }
                challenge.cleanUp(on: client.loop) { [self] failure in
                    if let failure {
                        log.warning("cannot remove '\(DNSHook.recordName(of: host))': \(failure)")
                    }
                    finish(host, record, result, records)
                }
            }
        }
    }

    private func finish(
        _ host: String, _ record: OrderRecord, _ result: Result<ServerCertificate, Uacme.Failure>,
        _ records: IngressRecords
    ) {
        let (orderKey, now) = (SystemKeys.certificateOrders + host.utf8, Loop.wallClock)
        switch result {
        case .success(let certificate):
            log.notice(
                "got a certificate for '\(host)', valid until \(certificate.record.end.utcText)")
            let account = AcmeAccount(
                thumbprint: records.account?.thumbprint ?? "", directory: record.directory,
                contact: records.settings.contact)
            // The operator may have added a certificate under this name meanwhile.
            persist(
                [isUnchanged(certificateOf: host, records)],
                ServerCertificate.writes(certificate, as: host, from: record.directory) + [
                    (orderKey, record.succeeded(at: now).encoded),
                    (SystemKeys.acmeAccount, account.encoded),
                ])
        case .failure(let failure):
            log.warning("cannot get a certificate for '\(host)': \(failure.reason)")
            persist(
                [CertificateOrderer.has(orderKey, record.encoded)],
                [(orderKey, record.failed(failure.reason, at: now).encoded)])
        }
    }

    // MARK: Renewal windows

    private func askForWindow(of host: String, _ records: IngressRecords) {
        client.range(RangeRequest(key: SystemKeys.ingressKeys + host.utf8)) { [self] outcome in
            guard let pem = (try? outcome.get())?.kvs.first?.value,
                let certificate = try? ServerCertificate(chain: pem, key: pem)
            else {
                let failure = Uacme.Failure(reason: "cannot read the certificate from the store")
                return store(.failure(failure), of: host, records)
            }
            guard let identifier = certificate.renewalIdentifier else {
                return store(.success(nil), of: host, records)
            }
            RenewalQuery(on: client.loop, records).run(certificate.record, identifier: identifier) {
                self.store($0, of: host, records)
            }
        }
    }

    /// Without an answer the last window stays.
    private func store(_ outcome: RenewalQuery.Outcome, of host: String, _ records: IngressRecords)
    {
        switch outcome {
        case .success(let window?) where window != records.renewalWindows[host]:
            let times = [window.start, window.end].map { Instant(nanoseconds: $0).utcText }
            log.info("the CA wants '\(host)' renewed between \(times[0]) and \(times[1])")
            persist(
                [isUnchanged(certificateOf: host, records)],
                [(SystemKeys.renewalWindows + host.utf8, window.encoded)])
        case .success: isBusy = false
        case .failure(let failure):
            log.warning("cannot ask the CA when to renew '\(host)': \(failure.reason)")
            isBusy = false
        }
    }

    // MARK: The store

    private typealias Writes = [(key: [UInt8], value: [UInt8]?)]

    private static func has(_ key: [UInt8], _ value: [UInt8]?) -> Compare {
        value.map { Compare(target: .value, key: key, value: $0) }
            ?? Compare(target: .mod, key: key, number: 0)
    }

    private func isUnchanged(certificateOf host: String, _ records: IngressRecords) -> Compare {
        CertificateOrderer.has(
            SystemKeys.domainCertificates + host.utf8, records.certificates[host]?.encoded)
    }

    /// A certificate counts against the CA's limit, so it is kept until the store has answered.
    private func persist(_ conditions: [Compare], _ writes: Writes) {
        commit(conditions, writes) { [self] isCommitted in
            guard isCommitted == nil else {
                isBusy = false
                return
            }
            Timer(on: client.loop) { [self] timer in
                timer.close()
                persist(conditions, writes)
            }.start(after: CertificateOrderer.retry)
        }
    }

    /// `then` gets nil if the outcome is unknown.
    private func commit(_ conditions: [Compare], _ writes: Writes, then: @escaping (Bool?) -> Void)
    {
        let request = TxnRequest(
            compare: conditions, success: writes.map { .write($0.key, $0.value) })
        client.transact(request, CallPolicy(mayRepeat: true)) { [self] outcome in
            switch outcome {
            case .success(let answer):
                accountFailure = nil
                then(answer.succeeded)
            case .failure(.cancelled): break
            case .failure(let failure):
                accountFailure = "cannot write to the store: \(failure.message)"
                then(nil)
            }
        }
    }
}

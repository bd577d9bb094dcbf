import Base
import ClusterModel
import Ingress
import IngressModel
import NetworkModel
import Problems
import Testing
import Wire

struct OrderTests {
    private static let host = "shop.martlet.dev"
    private var cluster = IngressCluster()
    private var orders = CertificateOrders()
    private let start = IngressCluster.start

    init() {
        cluster.submit("shop:web.service", "\(OrderTests.host) shop.localhost")
        cluster.register("shop:web.service", at: "10.0.0.2")
        cluster.set(SystemKeys.acmeAccount, AcmeAccount(thumbprint: "abc"))
        cluster.serve()
    }

    private mutating func next(at now: Instant) -> OrderRecord? {
        guard case .order(OrderTests.host, let record)? = orders.next(cluster.state(), at: now)
        else {
            return nil
        }
        return record
    }

    private mutating func store(_ record: OrderRecord) {
        cluster.set(SystemKeys.certificateOrders + OrderTests.host.utf8, record)
    }

    private func problems(at now: Instant) -> [Problem] {
        cluster.view.problems(at: now).filter {
            $0.subject.kind == .domain || $0.kind == .ingressDown
        }
    }

    @Test mutating func onlyTheOrdererOrdersAndOnlyForPublicNames() {
        #expect(orders.next(cluster.state(of: "m2"), at: start) == nil)
        cluster.set(SystemKeys.acmeAccount, nil)
        #expect(orders.next(cluster.state(), at: start) == .createAccount)
        cluster.submit("shop:web.service", "shop.localhost a.test www.example.com *.martlet.dev")
        #expect(orders.next(cluster.state(), at: start) == nil)
    }

    @Test mutating func anOrderWaitsForAllMachinesToAnswerButNotForEver() {
        cluster.set(SystemKeys.ingressStatuses + "m2".utf8, IngressStatus(isServing: true))
        #expect(next(at: start) == nil && next(at: start + .seconds(29)) == nil)
        #expect(next(at: start + .seconds(30)) != nil)
    }

    @Test mutating func aCertificateIsRenewedAfterTwoThirdsOrForAnotherDirectory() {
        cluster.certify(OrderTests.host)
        #expect(next(at: start.after(days: 59)) == nil && next(at: start.after(days: 60)) != nil)
        cluster.submit("shop:web.service", OrderTests.host)
        cluster.configure(IngressSettings(directory: "https://ca.internal/dir"))
        #expect(next(at: start)?.directory == "https://ca.internal/dir")
    }

    @Test mutating func failuresBackOffToOneAttemptADay() throws {
        var (now, pauses) = (start, [UInt64]())
        for _ in 1...10 {
            let record = try #require(next(at: now)).failed("no", at: now)
            store(record)
            pauses.append((record.nextAttempt - now.nanoseconds) / 60_000_000_000)
            #expect(next(at: Instant(nanoseconds: record.nextAttempt - 1)) == nil)
            now = Instant(nanoseconds: record.nextAttempt)
        }
        #expect(pauses == [1, 5, 15, 45, 120, 240, 480, 960, 1_440, 1_440])
    }

    /// An operator asks every minute, while orders fail, succeed or end in a crash.
    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func noHistoryExceedsTheRateLimits(seed: UInt64) {
        var generator = SeededGenerator(seed: seed, name: "orders")
        var record = OrderRecord(directory: AcmeDirectory.letsEncrypt)
        var (failures, issues) = ([UInt64](), [UInt64]())
        for minute in 0..<UInt64(15 * 1_440) {
            let now = start + .seconds(minute * 60)
            if !record.isRunning(at: now) { record = record.requested(at: now) }
            guard record.nextAttempt <= now.nanoseconds else { continue }
            record = record.begun(on: "m1", at: now)
            let outcome = generator.below(seed + 2)
            if outcome == 0 { issues.append(minute) } else { failures.append(minute) }
            if outcome == 0 { record = record.succeeded(at: now) }
            if outcome > 1 { record = record.failed("no", at: now) }
        }
        #expect(
            issues.count > 5 && zip(issues, issues.dropFirst(5)).allSatisfy { $1 - $0 > 7 * 1_440 })
        #expect(zip(failures, failures.dropFirst(4)).allSatisfy { $1 - $0 > 60 })
    }

    @Test mutating func aRemovedHostKeepsItsCertificateUntilItExpires() throws {
        store(try #require(next(at: start)).succeeded(at: start))
        cluster.certify(OrderTests.host)
        cluster.submit("shop:web.service", "shop.localhost")
        #expect(orders.next(cluster.state(), at: start.after(days: 89)) == nil)
        #expect(
            orders.next(cluster.state(), at: start.after(days: 90))
                == .forget(host: OrderTests.host))
    }

    @Test mutating func aDomainSaysWhatItWaitsFor() throws {
        let status = { [start] (cluster: IngressCluster) in
            cluster.view.domainStatuses(in: "shop", at: start)
        }
        #expect(cluster.view.domainStatuses(in: "", at: start).isEmpty)
        #expect(
            status(cluster).map(\.url) == ["https://shop.localhost/", "https://shop.martlet.dev/"])
        #expect(status(cluster).map(\.serving) == [.served, .served])
        #expect(status(cluster).map(\.isSettled) == [true, false])
        cluster.certify(OrderTests.host)
        #expect(status(cluster)[1].certificate == .pending("the ingress machines are loading it"))
        cluster.register("shop:web.service", at: "10.0.0.2", .starting)
        cluster.serve()
        let certificate = try #require(cluster.view.ingress.certificates[OrderTests.host])
        #expect(status(cluster)[1].certificate == .valid(certificate, renewalFailure: nil))
        #expect(status(cluster)[1].serving == .pending("its service has no healthy instance"))
        cluster.submit("shop:web.service", "\(OrderTests.host)/new")
        #expect(status(cluster).map(\.serving) == [.pending("'m1' has yet to serve it")])
    }

    @Test mutating func healthNamesAMissingCertificateAndOneNearItsEnd() throws {
        #expect(problems(at: start).isEmpty)
        store(try #require(next(at: start)).failed("NXDOMAIN", at: start))
        #expect(problems(at: start).map(\.kind) == [.certificateMissing])
        #expect(
            problems(at: start)[0].cause.hasSuffix("repeated at 2027-01-15T08:01:00Z: NXDOMAIN"))
        cluster.certify(OrderTests.host, directory: "")
        let severities = [60, 70, 85].map { problems(at: start.after(days: $0)).first?.severity }
        #expect(severities == [nil, .warning, .error])
        #expect(problems(at: start.after(days: 90)).map(\.kind) == [.certificateMissing])
    }

    @Test mutating func aMachineThatCannotServeIsAProblemOnceThatLasts() {
        cluster.set(SystemKeys.ingressStatuses + "m2".utf8, IngressStatus(failure: "port 80"))
        let pending = cluster.view.assessment(at: start).transitions.filter {
            $0.kind == .ingressDown
        }
        #expect(pending.map(\.sentence) == ["machine 'm2' cannot serve the domains: port 80"])
    }

    @Test(arguments: [
        (
            #"uacme: failed: { "type": "x", "detail": "no \"A\" record", "status": 400 } uacme: end"#,
            "no 'A' record"
        ),
        (
            "uacme: curl: refused uacme: curl: refused uacme: failed to fetch",
            "curl: refused; failed to fetch"
        ),
    ])
    func theReasonIsTheCAsOwnIfItGaveOne(errors: String, reason: String) {
        #expect(CertificateOrders.failure(in: errors) == reason)
    }
}

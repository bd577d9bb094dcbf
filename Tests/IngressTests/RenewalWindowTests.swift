import Base
import ClusterModel
import Ingress
import IngressKeys
import IngressModel
import NetworkModel
import Problems
import Testing
import Wire

struct RenewalWindowTests {
    private let host = "shop.martlet.dev"
    private let start = IngressCluster.start
    private var cluster = IngressCluster()
    private var orders = CertificateOrders()

    init() {
        cluster.submit("shop:web.service", host)
        cluster.set(SystemKeys.acmeAccount, AcmeAccount(thumbprint: "abc"))
        cluster.certify(host)
        cluster.serve()
    }

    private mutating func suggest(days: Range<UInt64>, for id: String? = nil) {
        let window = RenewalWindow(
            certificate: id ?? cluster.view.ingress.certificates[host]?.id ?? "",
            start: start.after(days: days.lowerBound).nanoseconds,
            end: start.after(days: days.upperBound).nanoseconds)
        cluster.set(SystemKeys.renewalWindows + host.utf8, window)
    }

    private var nextOrder: Instant { cluster.view.ingress.nextOrder(of: host) }

    @Test mutating func theCAIsAskedEverySixHoursAfterAnOrder() {
        let record = cluster.view.ingress.order(of: host).begun(on: "m1", at: start)
        cluster.set(SystemKeys.certificateOrders + host.utf8, record.succeeded(at: start))
        let hours = (0...24).filter {
            orders.next(cluster.state(), at: start + .seconds($0 * 3_600))
                == .askForWindow(host: host)
        }
        #expect(hours == [6, 12, 18, 24])
    }

    @Test mutating func itIsNotAskedAboutAnOperatorsCertificateOrWhileOrderingIsOff() {
        cluster.configure(IngressSettings(directory: AcmeDirectory.off))
        #expect(orders.next(cluster.state(), at: start.after(days: 1)) == nil)
        cluster.configure(IngressSettings())
        cluster.certify(host, directory: "")
        #expect(orders.next(cluster.state(), at: start.after(days: 1)) == nil)
    }

    @Test mutating func theWindowOfThisCertificateDecidesUnlessItIsTooLate() {
        suggest(days: 10..<12)
        #expect(start.after(days: 10) < nextOrder && nextOrder < start.after(days: 12))
        suggest(days: 61..<62)
        #expect(start.after(days: 61) < nextOrder && nextOrder < start.after(days: 62))
        suggest(days: 89..<200)
        #expect(nextOrder == start.after(days: 63))
        suggest(days: 10..<12, for: "0000000000000001")
        #expect(nextOrder == start.after(days: 60))
    }

    @Test mutating func aWindowThatHasPassedOrdersAtOnceAndAFailureBacksOffAndWarns() {
        suggest(days: 1..<2)
        let now = start.after(days: 3)
        guard case .order(host, let record)? = orders.next(cluster.state(), at: now) else {
            Issue.record("nothing is ordered")
            return
        }
        cluster.set(SystemKeys.certificateOrders + host.utf8, record.failed("no", at: now))
        #expect(nextOrder == now + .seconds(60))
        let problem = cluster.view.problems(at: now).first { $0.kind == .certificateExpiring }
        #expect(problem?.cause.contains("may have revoked it") == true)
    }

    @Test(arguments: [
        ("2027-01-15T08:00:00Z", UInt64?(1_800_000_000)),
        ("2027-01-15T08:00:00.123456789Z", 1_800_000_000),
        ("2027-01-15T09:30:00+01:30", 1_800_000_000), ("2027-01-15t03:00:00-05:00", 1_800_000_000),
        ("0001-01-01T00:00:00Z", 0), ("9999-01-01T00:00:00Z", nil), ("2027-02-30T00:00:00Z", nil),
        ("1800000000", nil), ("", nil),
    ])
    func anAnswerIsReadAsRFC3339(text: String, seconds: UInt64?) {
        let answer = #"{"suggestedWindow": {"start": "\#(text)", "end": "2028-01-01T00:00:00Z"}}"#
        let window = RenewalWindow(of: DomainCertificate(), answer: Array(answer.utf8))
        #expect(window?.start == seconds.map { $0 * 1_000_000_000 })
    }

    @Test(arguments: [
        (#"{"renewalInfo": "https://ca/ari"}"#, String?("https://ca/ari/a.b")),
        (#"{"renewalInfo": "https://ca/ari/"}"#, "https://ca/ari/a.b"),
        (#"{"renewalInfo": "http://ca/ari"}"#, nil), (#"{"renewalInfo": "none"}"#, nil),
        ("{}", nil), ("<html>", nil),
    ])
    func onlyAnHTTPSAddressOfTheDirectoryIsAsked(directory: String, url: String?) {
        #expect(RenewalWindow.url(of: "a.b", inDirectory: Array(directory.utf8)) == url)
    }

    /// The first is the example of RFC 9773, section 4.1.
    @Test func theIdentifierHasTheSerialNumberAsDERWritesIt() throws {
        let key = try #require(Base64.decode("aYhba4dGQEHhs3uEe6CuLN4ByNQ="))
        let identifier = { ServerCertificate.renewalIdentifier(issuerKey: key, serial: $0) }
        #expect(identifier("87654321") == "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE")
        #expect(identifier("07654321") == "aYhba4dGQEHhs3uEe6CuLN4ByNQ.B2VDIQ")
    }
}

import Base
import Ingress
import IngressModel
import Testing
import Wire

struct DNSHookTests {
    private let settings = IngressSettings(
        dnsHook: ["dns:hook", "sh", "/hook.sh"], dnsZones: ["lan.martlet.dev"])

    @Test(arguments: [
        ("*.martlet.dev", true), ("lan.martlet.dev", true), ("a.b.lan.martlet.dev", true),
        ("martlet.dev", false), ("wlan.martlet.dev", false),
    ])
    func wildcardsAndTheHostsOfItsZonesUseTheHook(host: String, usesHook: Bool) {
        #expect((DNSHook(for: host, settings) != nil) == usesHook)
        #expect(DNSHook(for: host, IngressSettings(dnsZones: settings.dnsZones)) == nil)
    }

    @Test(arguments: [
        "", "dns:hook", "--on-host sh", "a/b /hook.sh", "hook sh -c 'a b'", "hook a|b",
        "hook \u{1B}[0m", "hook " + String(repeating: "a", count: 1_024),
    ])
    func whatIsNoUnitWithPlainWordsIsRefusedWhoeverHasStoredIt(text: String) {
        #expect(throws: DNSHook.Invalid.self) { try DNSHook(text) }
        #expect(DNSHook(for: "*.martlet.dev", IngressSettings(dnsHook: [text])) == nil)
    }

    @Test func aZoneIsAPlainName() {
        #expect(DNSHook.zone("Martlet.dev.") == "martlet.dev")
        #expect(["*.martlet.dev", "martlet.dev/a", "a b", ""].compactMap(DNSHook.zone) == [])
    }

    @Test func aWildcardsRecordIsThatOfTheNameBelowIt() throws {
        let command = try DNSHook(" dns:hook  sh\t/hook.sh").command(.present, for: "*.martlet.dev")
        #expect(
            command.drop { $0 != "dns:hook" } == [
                "dns:hook", "--", "sh", "/hook.sh", "present", "_acme-challenge.martlet.dev.",
            ])
    }

    @Test func aFailureQuotesTheEndOfTheOutputOnOneLine() throws {
        let hook = try DNSHook("hook /run")
        let reason = { hook.failure(of: .present, code: $0, output: $1) }
        #expect(reason(0, "a warning") == nil)
        #expect(reason(2, "no\nkey\n") == "the DNS hook in 'hook' failed with exit code 2: no key")
        #expect(reason(124, "") == "the DNS hook in 'hook' did not finish in 120 s")
        #expect(reason(nil, "") == reason(124, ""))
        let long = try #require(reason(1, String(repeating: "a", count: 4_000) + "\u{1B}end"))
        #expect(long.count < 300 && long.hasSuffix("end") && !long.contains("\u{1B}"))
    }

    @Test func anOrderByDNSWaitsForAHookButForNoIngressMachine() {
        var (cluster, orders) = (IngressCluster(), CertificateOrders())
        cluster.submit("shop:web.service", "*.martlet.dev")
        cluster.set(SystemKeys.acmeAccount, AcmeAccount(thumbprint: "abc"))
        #expect(orders.next(cluster.state(), at: IngressCluster.start) == nil)
        cluster.configure(settings)
        let record = OrderRecord(directory: AcmeDirectory.letsEncrypt)
            .begun(on: "m1", at: IngressCluster.start)
        #expect(
            orders.next(cluster.state(), at: IngressCluster.start)
                == .order(host: "*.martlet.dev", record))
    }
}

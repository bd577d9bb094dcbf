import Base
import ClusterModel
import Ingress
import IngressModel
import NetworkModel
import Problems
import ServiceRegistration
import Testing
import UnitFiles
import Wire

/// The rig's ingress_edge.py shows what haproxy does with each option.
struct OptionTests {
    private var cluster = IngressCluster()

    private func text(_ state: IngressState, after previous: Sites? = nil) -> String {
        let sites = state.sites(at: IngressCluster.start, after: previous)
        let config = ProxyConfig(sites, after: nil)
        return config.text + config.files.map(\.text).joined()
    }

    @Test(arguments: [
        ("Domain=a.test stiky=yes", "unknown option 'stiky'"),
        ("Domain=a.test proxy-protocol=yes", "unknown option"),
        ("Domain=sticky=yes", "need a domain"),
        ("Domain=a.test allow=", "addresses or ranges"),
        ("Domain=a.test allow=10.0.0.0/33", "addresses or ranges"),
        ("Domain=a.test redirect=https://b.test", "without a scheme"),
        ("Domain=a.test redirect=b.test/%%[src]", "HOST/PATH"),
        ("Domain=a.test redirect=A.test/new", "redirect to itself"),
        ("Domain=a.test password=other:secret", "name of a secret"),
        ("Domain=a.test password=.ingress/a.test", "name of a secret"),
        ("Domain=a.test timeout=25h", "1s to 24h"), ("Domain=a.test rate-limit=0/s", "10/s"),
        ("Domain=a.test timeout=1500ms", "1s to 24h"), ("Domain=a.test timeout=2d", "1s to 24h"),
        ("IngressPort=22", "SSH server"), ("IngressPort=443", "use Domain="),
        ("IngressPort=2390", "Martlet has it"), ("IngressPort=53/udp", "Protocol="),
        ("IngressPort=25 sticky=yes", "unknown option"),
        ("IngressPort=53 proxy-protocol=yes\nProtocol=udp", "cannot have options"),
    ])
    func aWrongOptionIsNamed(lines: String, words: String) {
        let file = ("a", Array("[X-Service]\nPort=80\n\(lines)".utf8))
        let sections = ServiceSections([file], unit: "a.service")
        #expect(sections.declared.isEmpty && sections.faults.first?.message.contains(words) == true)
    }

    @Test func whateverIsAcceptedIsReadAgainAndIsPlain() {
        let pieces = [
            "yes", "10", "s", "/", "a.test", "::1", ",", "10.0.0.0", "8", "%", "#", "$", "\"",
        ]
        var accepted = 0
        for name in DomainOptions.Name.allCases {
            for index in 0..<14 * 14 * 14 {
                let value = [index % 14, index / 14 % 14, index / 196].filter { $0 < 13 }
                    .map { pieces[$0] }.joined()
                guard let options = try? DomainOptions(["\(name.rawValue)=\(value)"], among: [name])
                else { continue }
                accepted += 1
                #expect((try? DomainOptions(options.words, among: [name])) == options)
                #expect(!options.words[0].contains { "%#$\" ".contains($0) })
            }
        }
        #expect(accepted > 100)
    }

    @Test mutating func aReleaseWithoutOptionsFindsNoInstanceForARestrictedPath() throws {
        cluster.submit("shop:web.service", "a.test sticky=yes\nDomain=a.test/admin allow=10.0.0.1")
        let rules = try #require(cluster.view.ingress.domains["a.test"]).rules
        #expect(rules.map { $0.targets[0].service == "web" } == [true, false])
        #expect(rules.map { $0.services[0].service } == ["web", "web"])
    }

    @Test mutating func aRestrictionOfOneUnitHoldsForAllThatShareTheDomain() {
        cluster.submit("shop:a.service", "a.test")
        cluster.submit("shop:b.service", "a.test password=staff")
        #expect(cluster.view.ingress.domains["a.test"]?.rules[0].options == ["password=staff"])
        #expect(cluster.view.network.ingress?.secrets == ["shop:staff"])
    }

    @Test mutating func aRouteIsClosedUntilItsPasswordsAreKnownAndKeepsThemDuringAChange() {
        cluster.submit("shop:web.service", "a.test password=staff.1")
        var state = cluster.state()
        #expect(text(state).contains("this domain is unavailable"))
        state.secrets.set("shop:staff.1", Array("me:one".utf8))
        let served = state.sites(at: IngressCluster.start)
        cluster.submit("shop:web.service", "a.test password=staff.2")
        state = cluster.state()
        #expect(text(state, after: served).contains("bWU6b25l\n"))
        #expect(state.sites(at: .zero, after: served).generation < state.head.generation)
        state.secrets.set("shop:staff.2", nil)
        #expect(text(state, after: served).contains("this domain is unavailable"))
        #expect(
            state.sites(at: .zero).failures.map(\.reason) == [
                "the secret 'shop:staff.2' does not exist"
            ])
    }

    @Test mutating func anOptionOfALaterReleaseClosesTheRoute() {
        cluster.submit("web.service", "a.test")
        var record = cluster.view.ingress.domains["a.test"]!
        record.rules[0].options = ["client-certificate=ca"]
        cluster.set(SystemKeys.domains + "a.test".utf8, record)
        #expect(text(cluster.state()).contains("this domain is unavailable"))
        #expect(cluster.sites.failures.map(\.domain) == ["a.test"])
    }

    @Test(arguments: [
        (
            "\u{FEFF}# staff\r\nme:a b:c\r\n\r\nyou:ü",
            Passwords.logins(["bWU6YSBiOmM=", "eW91OsO8"])
        ),
        ("opensesame\n", .unusable("needs USER:PASSWORD, of at most 512 bytes, on line 1")),
        ("a:b\nme:$apr1$x$y", .unusable("has a hash on line 2; write the password itself")),
        ("\n", .unusable("must have 1 to 1000 lines of the form USER:PASSWORD")),
    ])
    func aSecretIsReadAsPeopleSaveIt(text: String, passwords: Passwords) {
        #expect(Passwords(Array(text.utf8)) == passwords)
    }

    @Test mutating func whereTLSEndsInFrontNothingIsRedirectedOrderedOrReported() {
        cluster.submit("web.service", "shop.martlet.dev tls=external")
        cluster.register("web.service", at: "10.0.0.1")
        cluster.serve()
        var orders = CertificateOrders()
        #expect(orders.next(cluster.state(), at: IngressCluster.start) == nil)
        #expect(text(cluster.state()).contains("shop.martlet.dev both\n"))
        let status = cluster.view.domainStatuses(in: nil, at: IngressCluster.start)[0]
        #expect(status.serving == .served && status.certificate == .external)
    }

    @Test mutating func aRedirectNeedsNoInstance() {
        cluster.submit("web.service", "a.test\nDomain=www.a.test redirect=a.test")
        #expect(cluster.sites.unavailable == ["a.test"])
    }

    @Test mutating func allMachinesKnowAStickyInstanceByOneCookie() {
        cluster.submit("web@.service", "a.test sticky=yes")
        cluster.register("web@1.service", at: "10.0.0.1")
        let old = ProxyConfig(cluster.sites, after: nil)
        cluster.register("web@0.service", at: "10.0.0.2")
        let configs = [old, nil].map { ProxyConfig(cluster.sites, after: $0) }
        let cookies = configs.map { config in
            Set(
                config.text.split(separator: "\n").filter { $0.contains(" weight ") }
                    .map { $0.split(separator: " ").dropFirst(2).joined() })
        }
        #expect(cookies[0] == cookies[1] && cookies[0].count == 2)
        #expect(configs[0].commands(after: old) == nil)
    }

    @Test mutating func onlyValidRangesAreTrusted() {
        cluster.submit("web.service", "a.test")
        #expect(!text(cluster.state()).contains("x-forwarded-for"))
        cluster.configure(IngressSettings(trustedProxies: ["10.0.0.0/8", "all\n bind :1"]))
        let trusted = ProxyConfig(cluster.sites, after: nil).files.filter {
            $0.name.hasPrefix("trusted")
        }
        #expect(trusted.map(\.text) == ["10.0.0.0/8\n"])
    }
}

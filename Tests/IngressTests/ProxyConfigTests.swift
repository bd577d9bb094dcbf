import Base
import Ingress
import Testing
import Wire

struct ProxyConfigTests {
    private var cluster = IngressCluster()

    init() {
        cluster.submit("shop:web@.service", "shop.test shop.test/api")
        cluster.register("shop:web@1.service", at: "10.0.0.1")
    }

    private var config: ProxyConfig { ProxyConfig(cluster.sites, after: nil) }

    private func file(_ kind: String) -> [[Substring]] {
        config.files.first { $0.name.hasPrefix(kind) }!.text.split(separator: "\n")
            .map { $0.split(separator: " ") }
    }

    private var servers: Set<Substring> {
        let lines = config.text.split(separator: "\n").filter { $0.contains(" weight ") }
        return Set(lines.map { $0.split(separator: " ")[2] })
    }

    @Test func theLongestPathComesFirstAndEndsAtASlash() {
        #expect(file("routes").map { $0[0] } == ["shop.test/api/", "shop.test/"])
    }

    @Test mutating func onlyHealthyInstancesOfTheNamespaceOnTheDomainsPortAreServers() {
        cluster.register("shop:web@1.service", at: "10.0.0.1", port: 9090)
        cluster.register("shop:web@2.service", at: "10.0.0.2", .draining)
        cluster.register("shop:web@3.service", at: "fd00::3", port: 8080)
        cluster.register("other:web@1.service", at: "10.0.0.4")
        #expect(servers == ["10.0.0.1:80", "[fd00::3]:8080"])
    }

    @Test(arguments: [
        "127.0.0.1", "0.0.0.0", "::1", "0::ffff:7f00:1", "10.0.0.9\n  bind :1", "name",
    ])
    mutating func anotherMachineCannotNameAnyAddress(address: String) {
        cluster.register("shop:web@2.service", at: address)
        #expect(servers == ["10.0.0.1:80"])
    }

    @Test mutating func storedTextIsValidatedAgain() {
        let before = config
        let rule = IngressRule(targets: [IngressTarget(service: "web")])
        cluster.set(SystemKeys.domains + "a b\nc".utf8, DomainRecord(rules: [rule]))
        cluster.set(SystemKeys.acmeAccount, AcmeAccount(thumbprint: "%[env(HOME)]"))
        #expect(config == before)
    }

    @Test mutating func instancesChangeWithoutAReloadAndTheNewOneComesFirst() throws {
        let old = config
        cluster.register("shop:web@1.service", at: "10.0.0.1", .draining)
        cluster.register("shop:web@2.service", at: "10.0.0.2")
        let commands = try #require(ProxyConfig(cluster.sites, after: old).commands(after: old))
        let verbs = commands.map { $0.split(separator: " ")[0] }
        #expect(verbs == ["set", "set", "enable", "set", "set", "enable", "disable", "disable"])
        #expect(commands[0].hasSuffix("/s1 addr 10.0.0.2 port 80") && commands[6].hasSuffix("/s0"))
    }

    @Test mutating func moreInstancesThanSlotsOrACertificateTakeAReload() {
        let old = config
        for number in 2...5 {
            cluster.register("shop:web@\(number).service", at: "10.0.0.\(number)")
        }
        let grown = ProxyConfig(cluster.sites, after: old)
        #expect(grown.commands(after: old) == nil && servers.count == 5)
        cluster.certify("shop.test")
        #expect(ProxyConfig(cluster.sites, after: grown).commands(after: grown) == nil)
    }

    @Test mutating func aConfigurationThatCannotBeLoadedStillGivesItsInstances() throws {
        let old = config
        cluster.register("shop:web@1.service", at: "10.0.0.1", .draining)
        for number in 2...9 {
            cluster.register("shop:web@\(number).service", at: "10.0.0.\(number)")
        }
        let partial = old.taking(instancesOf: config)
        let commands = try #require(partial.commands(after: old))
        #expect(
            commands.count { $0.hasPrefix("enable") } == 8 && !partial.text.contains("10.0.0.1:"))
        #expect(partial.taking(instancesOf: config) == partial)
    }

    @Test mutating func onlyALocalNameWithoutACertificateIsServedOverHTTP() {
        cluster.submit("web.service", "shop.martlet.dev own.test")
        cluster.certify("own.test", directory: "")
        #expect(
            file("hosts") == [
                ["own.test", "https"], ["shop.martlet.dev", "https"], ["shop.test", "both"],
            ])
    }

    @Test mutating func theOperatorsWildcardIsPreferredUntilItExpires() {
        cluster.submit("web.service", "a.b.test")
        cluster.certify("a.b.test")
        cluster.certify("*.b.test", days: 10, directory: "")
        let id = { (name: String) in Hex.id(Hash64.of(Array(name.utf8))) }
        #expect(cluster.sites.certificates == [id("*.b.test")])
        #expect(
            cluster.state().sites(at: IngressCluster.start.after(days: 11)).certificates == [
                id("a.b.test")
            ])
    }

    @Test mutating func aRouteOnPort80KeepsItsLoopbackAddress() {
        #expect(
            config.text.contains("bind 0.0.0.0:80\n")
                && config.text.contains("bind [::]:443 v6only"))
        cluster.set(SystemKeys.serviceRecords + "db".utf8, ServiceRecord(route: "127.1.0.1:80"))
        var state = cluster.state()
        state.addresses = ["10.0.0.7"]
        let text = ProxyConfig(state.sites(at: .zero), after: nil).text
        #expect(text.contains("bind 10.0.0.7:80 ") && !text.contains("bind 0.0.0.0"))
    }

    @Test func theSavedRecordsGiveTheSameFiles() {
        var state = IngressState(machine: "m1")
        for record in cluster.state().saved.records { state.apply(record.key, record.value) }
        #expect(state.isIngressMachine && ProxyConfig(state.sites(at: .zero), after: nil) == config)
    }
}

import Base
import ClusterModel
import IngressModel
import NetworkModel
import Plans
import ServiceRegistration
import Testing
import UnitFiles
import Wire

struct DomainTests {
    @Test(arguments: [
        ("Shop.Example.COM.", "shop.example.com"), ("a.test/", "a.test"),
        ("localhost", "localhost"),
        ("a.test./API/v1/", "a.test/API/v1"), ("*.a.test", "*.a.test"),
        ("xn--bcher-kva.test/.well-known", "xn--bcher-kva.test/.well-known"),
    ])
    func aDomainHasOneForm(text: String, form: String) throws {
        #expect(try ServiceDomain(text).description == form)
    }

    @Test(arguments: [
        "", "/api", "a..test", "-a.test", "a.test:8080", "https://a.test", "bücher.test",
        "10.0.0.1",
        "*.test", "a.*.test", "a_b.test", "a.test//", "a.test/../b", "a.test/a b", "a.test/%[src]",
        "a.test/\nbind", "a.test/#", "a.test/$HOME", "a.test/\"", "a.test/\\", "a.test\r",
        String(repeating: "a", count: 64) + ".test",
    ])
    func textThatCouldMeanSomethingElseIsRefused(text: String) {
        #expect(throws: ServiceDomain.Invalid.self) { try ServiceDomain(text) }
    }

    @Test(arguments: [
        ("Port=80\nDomain=bücher.test", "xn--"),
        ("Port=53\nProtocol=udp\nDomain=a.test", "TCP port"),
        ("Port=none\nDomain=a.test", "Port=none"),
    ])
    func aSectionSaysWhatIsWrongWithItsDomain(options: String, words: String) {
        let sections = ServiceSections(
            [("a", Array("[X-Service]\n\(options)".utf8))], unit: "a.service")
        #expect(sections.declared.isEmpty && sections.faults.first?.message.contains(words) == true)
    }

    @Test func machinesServeOnlyWhileThereIsADomain() {
        var cluster = IngressCluster()
        cluster.plan()
        #expect(cluster.view.network.ingress == nil)
        cluster.submit("web.service", "a.test")
        #expect(cluster.view.network.ingress?.machines == ["m1", "m2"])
        cluster.submit("web.service", nil)
        #expect(cluster.view.network.ingress == IngressHead(generation: 2))
        #expect(cluster.view.ingress.domains.isEmpty)
    }

    @Test func labelsChooseTheMachinesAndOneThatIsOfflineStaysWhatItWas() {
        var cluster = IngressCluster()
        cluster.join("m2", labels: [MachineLabel(name: "role", value: "edge")])
        cluster.configure(IngressSettings(selector: ["role=edge"]))
        cluster.submit("web.service", "a.test")
        #expect(cluster.view.network.ingress?.machines == ["m2"])
        cluster.serve(on: ["m2"])
        cluster.set(SystemKeys.machines + "m2".utf8, nil)
        cluster.plan()
        #expect(cluster.view.network.ingress?.machines == ["m2"])
        cluster.set(SystemKeys.nodes + "m2".utf8, nil)
        cluster.plan()
        #expect(
            cluster.view.network.ingress?.machines == [] && cluster.view.ingress.statuses.isEmpty)
    }

    @Test(arguments: [
        ("a.b.test", "a.b.test/x"), ("*.b.test", "a.b.test"), ("a.b.test", "*.b.test"),
    ])
    func theFirstNamespaceKeepsItsDomain(first: String, second: String) throws {
        var cluster = IngressCluster()
        cluster.submit("zoo:web.service", first)
        cluster.submit("abc:web.service", second)
        let host = try ServiceDomain(second).host
        #expect(cluster.view.ingress.hosts == [first])
        #expect(cluster.view.ingress.domains[first]?.namespace == "zoo")
        #expect(cluster.view.ingress.domains[host]?.refused.map(\.unit) == ["abc:web.service"])
        cluster.submit("zoo:web.service", nil)
        #expect(cluster.view.ingress.hosts == [host])
        #expect(cluster.view.ingress.domains[host]?.namespace == "abc")
    }

    @Test func aTemplateMayNameADomainForEachInstance() {
        var cluster = IngressCluster()
        cluster.submit("web@.service", "s%i.test\n[X-Martlet]\nCount=2")
        #expect(cluster.view.ingress.hosts == ["s1.test", "s2.test"])
    }

    @Test func hostsBeyondTheLimitAreRefused() {
        var owners = DomainOwners()
        let refusals = (0...IngressLimits.hosts).flatMap {
            DomainClaim.all(of: "web.service", IngressCluster.unit("h\($0).test"))
        }.compactMap { owners.add($0) }
        #expect(refusals == ["a cluster can have 1000 hosts at most"])
    }

    private func conflicts(
        _ name: String, _ new: DesiredUnitRecord, stored: [String: DesiredUnitRecord],
        hasSelector: Bool = false, isDeployment: Bool = false
    ) throws -> (warnings: [String], refusal: String?) {
        let all = stored.mapValues { StoredUnitSpec(KeyValue(value: $0.encoded)) }
        let change = UnitChange(name: try UnitName(name), old: all[name], new: new)
        return UnitChange.domainConflicts(
            in: [change], isDeployment: isDeployment, stored: { all }, hasSelector: { hasSelector })
    }

    @Test func aSubmissionCannotTakeAnotherNamespacesDomain() throws {
        let (unit, other) = (IngressCluster.unit("a.test"), IngressCluster.unit("A.test./api"))
        let refusal = try conflicts("b:web.service", other, stored: ["a:web.service": unit]).refusal
        #expect(refusal?.contains("'a.test' belongs to 'a:web.service'") == true)
        #expect(
            try conflicts("a:api.service", other, stored: ["a:web.service": unit]).refusal == nil)
        let both = ["a:web.service": unit, "b:web.service": unit]
        let update = IngressCluster.unit("a.test", port: 81)
        #expect(try conflicts("a:web.service", update, stored: both).refusal == nil)
    }

    @Test func aContainersOwnPort80IsNoHostPort() throws {
        let plain = DesiredUnitRecord(text: "[Container]\nImage=nginx\n[X-Service]\nPort=80\n")
        let site = DesiredUnitRecord(text: plain.text + "Domain=a.test\n")
        #expect(UnitSpec(site.text, of: try UnitName("web.service")).ports.isEmpty)
        #expect(try conflicts("web.service", site, stored: ["api.service": plain]).refusal == nil)
    }

    @Test func aHostPortOfTheIngressIsRefusedUnlessSomeMachinesAreFree() throws {
        let site = IngressCluster.unit("a.test")
        let proxy = DesiredUnitRecord(text: "[Container]\nImage=nginx\nPublishPort=443:443\n")
        let stored = ["web.service": site]
        #expect(try conflicts("proxy.service", proxy, stored: [:]).refusal == nil)
        #expect(
            try conflicts("proxy.service", proxy, stored: stored).refusal?.contains("443") == true)
        #expect(try conflicts("web.service", site, stored: ["proxy.service": proxy]).refusal != nil)
        let spared = try conflicts("proxy.service", proxy, stored: stored, hasSelector: true)
        #expect(spared.refusal == nil && spared.warnings.count == 1)
    }

    @Test func aDeploymentCannotPublishThePortThatItTakesFromTheIngress() throws {
        let image = "[Container]\nImage=mosquitto\n"
        let served = DesiredUnitRecord(text: image + "[X-Service]\nPort=1883\nIngressPort=1883\n")
        let published = DesiredUnitRecord(text: image + "PublishPort=1883:1883\n")
        let refusal = { (old: DesiredUnitRecord, new: DesiredUnitRecord) in
            try conflicts(
                "a:mqtt.service", new, stored: ["a:mqtt.service": old], isDeployment: true
            )
            .refusal
        }
        #expect(
            try refusal(served, published)?.contains("until this deployment is complete") == true)
        #expect(try refusal(DesiredUnitRecord(text: image), published) == nil)
        #expect(try refusal(published, served) == nil)
    }
}

import Base
import ClusterModel
import IngressModel
import Plans
import Problems
import Testing
import UnitFiles
import Wire

@testable import Projects

/// As Compose's `ports` writes it.
private func published(_ ports: String, at address: String = "") -> String {
    let span = ports.prefix { $0 != "/" }
    let isOpen = !address.hasPrefix("127.")
    return "PublishPort=\(address.isEmpty ? "" : address + ":")\(span):\(ports)\n"
        + (isOpen ? "[X-Martlet]\nPublic=\(ports)\n" : "")
}

private func served(_ port: Int, _ transport: String = "tcp") -> String {
    "[X-Service]\nPort=80\nCheck=none\nProtocol=\(transport)\nIngressPort=\(port)\n"
}

/// What 'orders' has, what 'shop' wants, and the ports for which that is refused.
private let cases: [(String, String, String?)] = [
    (published("1883"), published("1883"), "1883/tcp"),
    (published("1883"), published("1884"), nil),
    (published("53/udp"), published("53"), nil),
    (published("53/udp"), published("53/udp"), "53/udp"),
    (published("5000-5009"), published("5008-5020"), "5008-5009/tcp"),
    (published("5000-5009"), published("5010-5020"), nil),
    (published("1883"), served(1883), "1883/tcp"),
    (served(1883), published("1880-1889"), "1883/tcp"),
    (served(1883), served(1883), "1883/tcp"),
    (served(1883, "udp"), published("1883"), nil),
    (published("1883", at: "127.0.0.1"), published("1883"), nil),
    (published("1883"), published("1883", at: "127.0.0.1"), nil),
    (published("1883", at: "192.0.2.1"), published("1883", at: "192.0.2.2"), nil),
    (published("1883", at: "[2001:db8::A]"), published("1883", at: "[2001:db8::a]"), "1883/tcp"),
    (published("1883", at: "192.0.2.1"), published("1883", at: "0.0.0.0"), "1883/tcp"),
    (published("1883", at: "192.0.2.1"), served(1883), "1883/tcp"),
    ("Network=host\n[X-Martlet]\nPublic=1883\n", published("1883"), "1883/tcp"),
]

@Suite struct PublicPortTests {
    private var cluster = TestCluster()

    private func plan(_ project: String, _ more: String) throws -> DeploymentPlan {
        let service = DeploymentRequest.Service(
            "broker", unit: try UnitName("\(project):broker.service"),
            text: "[Container]\nImage=a\nExec=ok 0\n\(more)")
        return try DeploymentPlan(
            DeploymentRequest(project, [service]), cluster.view, id: 7, at: cluster.now)
    }

    private mutating func up(_ project: String, _ more: String) throws {
        cluster.commit(try plan(project, more).writes)
    }

    /// What the CLI says before it writes anything.
    private func earlyRefusal(_ project: String, _ more: String) throws -> String? {
        let plan = try plan(project, more)
        return UnitChange.publicPortRefusal(in: plan.unitChanges, services: plan.record.services) {
            _ in cluster.view
        }
    }

    private mutating func store(_ unit: String, _ more: String) {
        let text = "[Container]\nImage=a\nExec=ok 0\n\(more)"
        cluster.put(
            SystemKeys.units + unit.utf8, DesiredUnitRecord(text: text, target: .launched).encoded)
    }

    private var warnings: [String] {
        cluster.view.problems(at: cluster.now).filter { $0.kind == .portShared }.map(\.sentence)
    }

    @Test(arguments: cases)
    mutating func theCommandAndTheLeaderAgree(held: String, wanted: String, ports: String?) throws {
        try up("orders", held)
        cluster.run(seconds: 30)
        let expected = ports.map {
            "service 'broker' cannot have the port \($0): it belongs to service 'broker' of project "
                + "'orders', and a public port leads to one project in the whole cluster. Choose "
                + "another in 'ports', or remove it there first"
        }
        #expect(try earlyRefusal("shop", wanted) == expected)
        try up("shop", wanted)
        cluster.run(seconds: 30)
        #expect(cluster.record?.cause == expected ?? "")
        #expect((cluster.stored["shop:broker.service"] == nil) == (ports != nil))
        #expect(warnings.isEmpty)
    }

    @Test(arguments: [("blog", "wiki"), ("wiki", "blog")])
    mutating func ofTwoAtOnceTheFirstGetsIt(first: String, second: String) throws {
        try up(first, published("1883"))
        try up(second, published("1883"))
        cluster.run(seconds: 30)
        #expect(cluster.view.projects[first]?.phase == .deployed)
        #expect(cluster.view.projects[second]?.isRefused == true)
        #expect(cluster.order == ["put \(first):broker.service"])
    }

    @Test mutating func aDeploymentThatIsRefusedADomainTakesNoPort() throws {
        let domain = "[X-Service]\nPort=80\nDomain=a.test\n"
        try up("blog", domain)
        try up("shop", published("1883") + domain)
        try up("wiki", published("1883"))
        cluster.run(seconds: 30)
        #expect(cluster.record?.isRefused == true)
        #expect(cluster.view.projects["wiki"]?.phase == .deployed)
    }

    @Test mutating func aPortIsReservedWhileItsServiceWaitsForAnother() throws {
        let broker = TestCluster.service("mq", after: ["db": .serviceHealthy], published("1883"))
        try cluster.up([TestCluster.service("db", "ok 20"), broker])
        cluster.run(seconds: 2)
        #expect(cluster.stored["shop:mq.service"] == nil)
        #expect(try earlyRefusal("blog", published("1883"))?.contains("'mq' of project") == true)
        cluster.controller = ProjectController()
        try up("blog", published("1883"))
        #expect(cluster.settle() == .succeeded && cluster.view.projects["blog"]?.isRefused == true)
    }

    @Test mutating func aPortIsKeptForTheRollbackOfAFailingDeployment() throws {
        try cluster.deploy([TestCluster.service("mq", published: "1883")])
        try cluster.up([TestCluster.service("mq", "hang")])
        cluster.run(seconds: 2)
        try up("blog", published("1883"))
        cluster.settle()
        #expect(cluster.view.projects["blog"]?.isRefused == true && warnings.isEmpty)
    }

    @Test mutating func aRollbackDoesNotTakeBackAPortThatWasGivenAway() throws {
        try cluster.deploy([TestCluster.service("mq", published: "1883")])
        try cluster.deploy([TestCluster.service("mq", published: "1884")])
        try up("blog", published("1883"))
        cluster.run(seconds: 30)
        cluster.commit(try cluster.rollback(to: 1).writes)
        let message = cluster.settle()?.message ?? ""
        #expect(
            message.contains("of project 'blog'") && message.hasSuffix("No service was changed"))
    }

    @Test mutating func projectsThatShareAPortKeepRunningAndChanging() throws {
        try cluster.deploy([TestCluster.service("mq", published: "1883")])
        store("blog:mq.service", published("1880-1889"))
        #expect(
            warnings == [
                "project 'shop' shares the public port 1883/tcp with the unit 'blog:mq.service', so "
                    + "a client may reach either. Give one of them another port"
            ])
        try cluster.deploy([TestCluster.service("mq", "ok 1", published("1883"))])
        #expect(try earlyRefusal("shop", published("1883")) == nil)
        #expect(try earlyRefusal("shop", published("1883-1884")) != nil)
        try cluster.deploy([TestCluster.service("mq", published: "2883")])
        #expect(warnings.isEmpty && cluster.stored["blog:mq.service"] != nil)
    }

    @Test mutating func aConfinedProjectHasOnlyThePortsOfItsGrants() throws {
        store("blog:mq.service", published("1883"))
        for (grants, isRefused) in [([], false), (["port=1880-1889"], true)] {
            cluster.put(Confinement.key(of: "blog"), Confinement(grants: grants).encoded)
            #expect((try earlyRefusal("shop", published("1883")) != nil) == isRefused)
        }
    }

    @Test mutating func eachInstanceOfAPlainTemplateHasItsPort() throws {
        store("mq@.service", "[X-Martlet]\nPublic=188%i\nCount=3\n")
        #expect(try earlyRefusal("shop", published("1883"))?.contains("'mq@.service'") == true)
        #expect(try earlyRefusal("shop", published("1884")) == nil)
    }
}

extension TestCluster {
    fileprivate static func service(_ name: String, published ports: String)
        -> DeploymentRequest.Service
    {
        service(name, "ok 0", published(ports))
    }
}

import Base
import ClusterModel
import IngressModel
import NetworkModel
import Testing
import UnitFiles
import Wire

@testable import Projects

@Suite struct ProjectDomainTests {
    private var cluster = TestCluster()

    init() { cluster.planner = IngressPlanner() }

    private func site(
        _ domain: String, _ behaviour: String = "ok 0", name: String = "web", count: Int? = nil,
        after: [String: DependencyCondition] = [:]
    ) -> DeploymentRequest.Service {
        let more = "Volume=\(name):/data\n[X-Service]\nPort=80\nCheck=none\nDomain=\(domain)"
        return TestCluster.service(name, behaviour, after: after, count: count, more)
    }

    /// Begins a deployment of another project.
    private mutating func up(_ project: String, _ domain: String) throws {
        let service = DeploymentRequest.Service(
            "web", unit: try UnitName("\(project):web.service"),
            text: "[Container]\nImage=a\nExec=ok 0\n[X-Service]\nPort=80\nDomain=\(domain)\n")
        let request = DeploymentRequest(project, [service])
        cluster.commit(try DeploymentPlan(request, cluster.view, id: 7, at: cluster.now).writes)
    }

    /// The namespace whose requests the domain gets; nil if it answers 404.
    private func owner(_ host: String, path: String = "") -> String? {
        let record = cluster.view.ingress.domains[host]
        return record?.rules.contains { $0.path == path } == true ? record?.namespace : nil
    }

    private mutating func settle(keeping host: String, path: String = "") {
        for _ in 0..<1_000 where cluster.record?.isActive == true {
            cluster.run(seconds: 1)
            #expect(owner(host, path: path) == "shop", "after \(cluster.events)")
        }
    }

    private mutating func serve(unavailable: [String] = []) {
        let status = IngressStatus(isServing: true, generation: .max, unavailable: unavailable)
        cluster.put(SystemKeys.ingressStatuses + "m1".utf8, status.encoded)
        cluster.run(seconds: 1)
    }

    /// What a role that cannot read the ingress is shown.
    private var reported: [String]? {
        var view = cluster.view
        view.removeAll(.network)
        return view.reportedDomains(ofProject: "shop")?.map(\.summary)
    }

    @Test(arguments: ["blog.test", "blog.test/shop", "*.blog.test"])
    mutating func anotherProjectsDomainIsRefusedBeforeAnyUnitChanges(domain: String) throws {
        try up("blog", "blog.test www.blog.test")
        try cluster.deploy([site("shop.test"), TestCluster.service("db")])
        let changed = [site(domain), TestCluster.service("db", "ok 1"), TestCluster.service("new")]
        try cluster.up(changed)
        let message = cluster.settle()?.message ?? ""
        #expect(message.contains("cannot have the domain '\(domain)'"))
        #expect(message.hasSuffix("No service was changed") && cluster.events.isEmpty)
        #expect(cluster.record?.services.map(\.name) == ["web", "db"])
        #expect(cluster.record?.summary.hasPrefix("version 2 was refused") == true)
        #expect(owner("shop.test") == "shop" && owner("blog.test") == "blog")
        try cluster.deploy([site("new.test")])
        #expect(cluster.record?.isRefused == false)
    }

    @Test(arguments: [("blog", "wiki"), ("wiki", "blog")])
    mutating func ofTwoAtOnceTheFirstGetsIt(first: String, second: String) throws {
        try up(first, "a.test")
        try up(second, "a.test")
        cluster.run(seconds: 30)
        #expect(cluster.view.projects[first]?.phase == .deployed && owner("a.test") == first)
        #expect(cluster.view.projects[second]?.isRefused == true)
        #expect(cluster.order == ["put \(first):web.service"])
    }

    @Test mutating func aRefusedDeploymentTakesNoDomainFromALaterOne() throws {
        try up("blog", "a.test")
        try up("shop", "b.test a.test")
        try up("wiki", "b.test")
        cluster.run(seconds: 30)
        #expect(owner("a.test") == "blog" && owner("b.test") == "wiki")
    }

    @Test mutating func aDomainIsReservedWhileItsServiceWaitsForAnother() throws {
        let web = site("a.test", after: ["db": .serviceHealthy])
        try cluster.up([TestCluster.service("db", "ok 20"), web])
        cluster.run(seconds: 2)
        #expect(cluster.stored["shop:web.service"] == nil && owner("a.test") == "shop")
        cluster.controller = ProjectController()
        try up("blog", "a.test")
        #expect(cluster.settle() == .succeeded && cluster.view.projects["blog"]?.isRefused == true)
    }

    @Test mutating func aRefusalRollsBackTheDeploymentThatItReplaces() throws {
        try up("blog", "blog.test")
        try cluster.deploy([site("shop.test")])
        try cluster.up([site("shop.test", "hang")])
        cluster.run(seconds: 2)
        try cluster.up([site("blog.test", "ok 1")])
        #expect(cluster.settle()?.message.contains("back at its previous version") == true)
        #expect(cluster.stored["shop:web.service"] == "ok 0")
    }

    @Test(arguments: ["ok 3", "crash"])
    mutating func aDomainStaysWhileItsUnitIsReplaced(behaviour: String) throws {
        try cluster.deploy([site("a.test/api")])
        let generation = cluster.view.ingress.domains["a.test"]?.generation
        try cluster.up([site("a.test/api", behaviour, count: 2)])
        cluster.run(seconds: 1)
        #expect(cluster.stored.isEmpty && owner("a.test", path: "/api") == "shop")
        try up("blog", "a.test")
        settle(keeping: "a.test", path: "/api")
        #expect(cluster.view.projects["blog"]?.isRefused == true)
        #expect(cluster.view.ingress.domains["a.test"]?.generation == generation)
    }

    @Test mutating func aDomainStaysWhileItMovesToAnotherService() throws {
        try cluster.deploy([site("a.test")])
        let next = site("a.test", name: "site", after: ["web": .serviceHealthy])
        try cluster.up([TestCluster.service("web", "ok 5", "Volume=web:/data"), next])
        settle(keeping: "a.test")
        #expect(cluster.view.ingress.domains["a.test"]?.rules[0].targets.map(\.service) == ["site"])
    }

    @Test mutating func aNewPathGetsNoRequestBeforeItsUnitIsWritten() throws {
        try cluster.deploy([site("a.test")])
        let admin = site("a.test/admin", name: "admin", after: ["db": .serviceHealthy])
        try cluster.up([site("a.test"), TestCluster.service("db", "ok 20"), admin])
        cluster.run(seconds: 5)
        #expect(owner("a.test", path: "/admin") == nil)
    }

    @Test mutating func aDomainIsGivenUpWhenTheDeploymentHasEnded() throws {
        try cluster.deploy([site("a.test")])
        try cluster.up([site("b.test", "ok 5")])
        cluster.run(seconds: 3)
        #expect(owner("a.test") == "shop")
        cluster.settle()
        #expect(owner("a.test") == nil && owner("b.test") == "shop")
        try cluster.down()
        cluster.settle()
        #expect(cluster.view.ingress.domains.isEmpty)
    }

    @Test mutating func aServiceWithoutReplicasKeepsItsDomainAndIsNotAwaited() throws {
        try cluster.deploy([site("a.test", count: 2)])
        try cluster.up([site("a.test", count: 0)])
        settle(keeping: "a.test")
        serve(unavailable: ["a.test"])
        #expect(reported == ["https://a.test/ (its service is stopped)"])
        #expect(cluster.record?.domains.first?.isSettled == true)
    }

    @Test mutating func theRecordFollowsTheDomainsWithoutCountingAsAChange() throws {
        cluster.planner = nil
        try cluster.deploy([site("a.test")])
        #expect(reported == ["https://a.test/ is not served: the scheduler has yet to see it"])
        let key = ProjectKeys(project: "shop").record
        let deployed = try #require(cluster.store[key]).modRevision
        cluster.planner = IngressPlanner()
        serve(unavailable: ["a.test"])
        #expect(reported == ["https://a.test/ is not served: its service has no healthy instance"])
        serve()
        #expect(reported == ["https://a.test/ (self-signed certificate)"])
        #expect(cluster.store[key]?.lastChange == deployed)
        #expect(cluster.view.domainReportWrites(at: cluster.now).isEmpty)
        try cluster.up([site("b.test")])
        #expect(reported == nil && cluster.store[key]?.lastChange != deployed)
    }
}

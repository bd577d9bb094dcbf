import ClusterModel
import NetworkModel
import Plans
import Testing
import Wire

@Suite struct ConfinementPlanTests {
    private var view = ClusterView(online: "m1", "m2")
    private var request = ConfinementRequest()

    init() {
        for name in ["m1", "m2"] { view.machines[name]?.confinesUnits = true }
        let web = "[Container]\nImage=a\n[X-Service]\nPort=80\nDomain=blog.test/a\n"
        view.store("blog:web.service", web)
        view.network.isIsolated = true
    }

    private var refusal: String {
        do {
            return "\(try ConfinementPlan(request, of: "blog", view).record)"
        } catch {
            return "\(error)"
        }
    }

    @Test func aProjectKeepsItsDomainsAndGetsHalfOfAMachine() throws {
        let plan = try ConfinementPlan(request, of: "blog", view)
        #expect(plan.record.domains == ["blog.test"] && plan.restarts == 1)
        #expect(plan.record.memory == 1 << 29 && plan.record.cpu == 1_000)
    }

    @Test mutating func nothingThatRunsLosesWhatItNeeds() throws {
        view.store("blog:mail.service", "[Container]\nImage=a\nPublishPort=25:25\nVolume=/srv:/a\n")
        #expect(refusal.contains("martlet compose confine blog --grant path=/srv --grant port=25"))
        request.grants = ["port=25/tcp", "path=/srv/"]
        let plan = try ConfinementPlan(request, of: "blog", view)
        #expect(plan.record.grants == ["path=/srv", "port=25"] && plan.warnings.count == 1)
        view.confinements["blog"] = plan.record
        (request.grants, request.revoked) = ([], ["Blog.test"])
        #expect(refusal.contains("need --domain blog.test"))
        (request.revoked, request.containers) = ([], 1)
        #expect(refusal.contains("--containers 2"))
        request.memory = 512
        #expect(refusal.contains("--memory is less than 16M"))
    }

    @Test mutating func openNetworksGetAWarning() throws {
        #expect(try ConfinementPlan(request, of: "blog", view).warnings.isEmpty)
        view.network.isIsolated = false
        let warnings = try ConfinementPlan(request, of: "blog", view).warnings
        #expect(warnings.first?.hasSuffix("'martlet isolation on'") == true)
    }

    @Test mutating func everyMachineMustBeAbleToConfine() {
        view.machines["m2"]?.confinesUnits = false
        #expect(refusal.contains("runs an earlier release"))
    }
}

import Base
import ClusterModel
import NetworkModel
import RolloutEngine
import Testing
import Wire

/// The canary 'w' gets version 2, while 'm1' serves a domain.
@Suite struct FailingDomainTests {
    private var cluster = Cluster()

    private mutating func report(isFailing: Bool) {
        let rule = IngressRule(targets: [IngressTarget(service: "web")])
        cluster.view.network.ingress = IngressHead(machines: ["m1"])
        cluster.view.ingress.domains["shop.test"] = DomainRecord(rules: [rule])
        cluster.view.ingress.statuses["m1"] = IngressStatus(
            isServing: true, failing: isFailing ? ["shop.test"] : [])
        let record = ProblemRecord(
            kind: "domain-failing", isError: true, subjectKind: "domain", subject: "shop.test",
            since: 1)
        cluster.view.problemRecords["domain-errors/shop.test"] = isFailing ? record : nil
    }

    @Test(arguments: [false, true])
    mutating func aRolloutWaitsForADomainThatWorkedBefore(wasFailing: Bool) throws {
        report(isFailing: wasFailing)
        try cluster.start()
        _ = cluster.beginWave()
        cluster.reboot()
        report(isFailing: true)
        cluster.advance()
        let waits = cluster.advance(61).contains(
            "waiting for this to end: domain 'shop.test' answers")
        #expect(waits == !wasFailing)
        report(isFailing: false)
        cluster.advance()
        #expect(!cluster.advance(61).contains("shop.test") && cluster.rollout.phase == .running)
    }
}

import AccessLog
import Base
import ClusterModel
import Ingress
import NetworkModel
import Problems
import Testing
import Wire

@Suite struct RequestTests {
    private var cluster = IngressCluster()

    init() {
        cluster.submit("shop:web.service", "shop.test shop.test/api")
        cluster.register("shop:web.service", at: "10.0.0.2")
        cluster.serve()
    }

    private mutating func report(_ failing: [String], on machine: String, failure: String = "") {
        var status = cluster.view.ingress.statuses[machine] ?? IngressStatus()
        (status.failing, status.failure) = (failing, failure)
        cluster.set(SystemKeys.ingressStatuses + machine.utf8, status)
    }

    private var found: [Problem] {
        let (problems, transitions) = cluster.view.assessment(at: IngressCluster.start)
        return (problems + transitions).filter { $0.kind == .domainFailing }
    }

    @Test mutating func aRequestIsLoggedWithItsNamespaceDomainAndReplica() {
        var recorder = RequestRecorder()
        recorder.directory = cluster.state().requestDirectory(
            of: cluster.sites, after: nil, at: .zero)
        let line =
            "200\t--\t1\t0\t9\t10.0.0.2:80\t-\t::1\tshop.test\t-\t-\t{shop.test}\tGET\t/api\n"
        recorder.add(ArraySlice(line.utf8), at: .zero + .seconds(5))
        let expected = "5000000\tshop\tshop.test/api\tweb\t" + line
        #expect(recorder.takeUnwritten() == ["served-of-shop": Array(expected.utf8)])
    }

    @Test mutating func aHostThatFailsIsOneProblemOfItsProject() {
        #expect(found == [])
        report(["shop.test/api", "gone.test"], on: "m2")
        #expect(
            found.map(\.sentence) == [
                "domain 'shop.test' answers most requests for '/api' with an error (5xx) on 'm2'"
            ])
        report(["shop.test", "shop.test/api"], on: "m1")
        #expect(found.map(\.cause) == ["answers most requests with an error (5xx)"])
        #expect(found.map(\.command) == ["martlet ingress logs shop.test"])
        #expect(found.allSatisfy { $0.severity == .error && $0.concerns("shop", in: cluster.view) })
    }

    @Test mutating func whatAnotherProblemExplainsIsNotRepeated() {
        report(["shop.test"], on: "m1", failure: "the disk is full")
        #expect(found == [])
        report(["shop.test"], on: "m1")
        #expect(found.count == 1)
        cluster.register("shop:web.service", at: "10.0.0.2", .failing)
        #expect(found == [])
    }

    @Test mutating func aMachineThatIsOfflineReportsNothing() {
        report(["shop.test"], on: "m2")
        cluster.set(SystemKeys.machines + "m2".utf8, nil)
        #expect(found == [])
    }
}

import Base
import ClusterModel
import Testing
import UnitFiles
import Wire

@testable import Projects

private typealias T = TestCluster

@Suite struct PeerTests {
    private var cluster = T()

    private func members(_ behaviours: String...) -> [DeploymentRequest.Service] {
        let names = behaviours.indices.map { "e\($0 + 1)" }
        return zip(names, behaviours).map { name, behaviour in
            var service = T.service(name, behaviour, "Volume=\(name):/d")
            service.peers = names.filter { $0 != name }
            return service
        }
    }

    /// The members in the order in which they were written. Those of one second are joined by "+".
    private var turns: [String] {
        let events: [[String]] = cluster.events.map { $0.split(separator: " ").map(String.init) }
        let writes = events.filter { $0[1] == "put" }
        let seconds: [String] = writes.map { $0[0] }
        return seconds.withoutRepeats.map { (second: String) -> String in
            let units: [String] = writes.filter { $0[0] == second }.map { $0[2] }
            return units.map { String($0.dropFirst(5).prefix(2)) }.joined(separator: "+")
        }
    }

    @Test mutating func membersStartTogetherAndAreUpdatedInTurn() throws {
        try cluster.deploy(members("ok 0", "ok 0", "ok 0"))
        #expect(turns == ["e1+e2+e3"])
        let plan = try cluster.up(members("ok 9", "ok 9", "ok 9"))
        #expect(plan.outages.map(\.hasPeers) == [true, true, true])
        cluster.run(seconds: 9)
        #expect(
            DeploymentProgress(of: "shop", plan.record, cluster.view).lines.last?.text
                == "e3: waiting (for e1)")
        cluster.controller = ProjectController()
        #expect(cluster.settle() == .succeeded)
        #expect(turns == ["e1", "e2", "e3"])
    }

    @Test mutating func aRollbackBeginsWithTheFailedMemberAndGoesInTurn() throws {
        try cluster.deploy(members("ok 5", "ok 5", "ok 5"))
        try cluster.up(members("ok 1", "ok 1", "crash"))
        #expect(cluster.settle()?.message.hasSuffix("previous version, and healthy") == true)
        #expect(turns == ["e1", "e2", "e3", "e3", "e1", "e2"])
    }

    @Test mutating func theOthersAreNotTouchedIfTheFirstFails() throws {
        try cluster.deploy(members("ok 5", "ok 5", "ok 5"))
        try cluster.up(members("crash", "crash", "crash"))
        #expect(cluster.settle()?.message.hasSuffix("previous version, and healthy") == true)
        #expect(turns == ["e1", "e1"])
    }

    @Test mutating func membersThatAreDownOrNewWaitForNobody() throws {
        try cluster.deploy(members("ok 0", "ok 0", "ok 0"))
        cluster.broken = ["shop:e2.service", "shop:e3.service"]
        cluster.run(seconds: 1)
        try cluster.up(members("ok 1", "ok 1", "ok 1", "ok 1"))
        cluster.broken = []
        #expect(cluster.settle() == .succeeded)
        #expect(turns == ["e2+e3+e4", "e1"])
    }
}

@Suite struct OutageTests {
    private static let surge = "[X-Martlet]\nUpdate=surge=1"
    private static let shared =
        "Volume=data:/d\n[X-Lifecycle]\nOverlap=yes\n[X-Martlet]\nMachineOf=web@1.service"
    private var cluster = T()

    @Test(
        arguments: [
            (nil, "", true), (1, "", true), (2, "", false), (1, surge, false),
            (2, "[X-Martlet]\nUpdate=2", true), (1, "Volume=data:/d\n" + surge, true),
            (1, shared, true), (1, shared + "\n" + surge, false),
            (1, surge + "\n[X-Lifecycle]\nOverlap=replicas", true),
            (nil, "[X-Martlet]\nJob=yes", false),
        ] as [(Int?, String, Bool)])
    mutating func anUpdateThatLeavesNoContainerIsNamed(count: Int?, more: String, isDown: Bool)
        throws
    {
        #expect(try cluster.up([T.service("web", count: count, more)]).outages.isEmpty)
        cluster.settle()
        let plan = try cluster.up([T.service("web", "ok 1", count: count, more)])
        #expect(plan.outages.map(\.service) == (isDown ? ["web"] : []))
    }

    @Test mutating func itHasTheDomainsAndTheRemedy() throws {
        try cluster.deploy([
            T.service("web", "ok 0", "[X-Service]\nDomain=a.org\n[X-Martlet]\nHealth=1")
        ])
        var next = T.service("web", "ok 1")
        next.remedy = "set it"
        #expect(
            try cluster.up([next]).outages.map(\.text) == [
                "'web' (a.org) is down until its new container is healthy. To avoid that, set it"
            ])
    }

    @Test(arguments: [
        (2, shared, true), (1, shared + "\n" + surge, true), (1, shared, false),
        (2, "Volume=own-%i:/e\n" + shared, false), (2, shared + "\nExclusive=yes", false),
    ])
    mutating func replicasThatShareAVolumeStartBesideThePlainUnit(
        count: Int, more: String, overlaps: Bool
    ) throws {
        try cluster.deploy([T.service("web", "ok 0", "Volume=data:/d\nVolume=own-1:/e")])
        let plan = try cluster.up([T.service("web", "ok 3", count: count, more)])
        #expect(plan.outages.map(\.isReplaced) == (overlaps ? [] : [true]))
        cluster.run(seconds: 2)
        #expect(DeploymentProgress(of: "shop", plan.record, cluster.view).lines.count == 1)
        #expect(cluster.settle() == .succeeded)
        #expect(
            cluster.order.first == (overlaps ? "put shop:web@.service" : "delete shop:web.service"))
        #expect(cluster.view.unitsWithData(inProject: "shop").map(\.isTemplate) == [true])
    }

    @Test mutating func scalingKeepsAFileThatUpdatesAllAtOnce() throws {
        let web = { (count: Int) in
            T.service("web", count: count, "[X-Martlet]\nUpdate=parallel=\(count) surge=\(count)")
        }
        try cluster.deploy([web(1)])
        for count in [3, 2, 1] {
            #expect(try cluster.up([web(count)]).entries.map(\.action?.rawValue) == ["scale"])
            #expect(cluster.settle() == .succeeded)
        }
    }

    @Test(arguments: [(1, nil), (2, "update")] as [(Int, String?)])
    mutating func aFileOfAnEarlierReleaseStaysUntilASecondReplicaComes(count: Int, action: String?)
        throws
    {
        let new = """
            HostName=${MARTLET_HOSTNAME_%i}
            AddHost=web:${MARTLET_CONTAINER_ADDRESS}
            [Service]
            Environment=MARTLET_HOSTNAME_1=web
            [X-Update]
            Pace=quick
            [X-Martlet]
            Conflicts=web@*.service
            """
        try cluster.deploy([T.service("web", count: 1, "HostName=web")])
        #expect(
            try cluster.up([T.service("web", count: count, new)]).entries[0].action?.rawValue
                == action)
    }
}

@Suite struct WordingTests {
    @Test func aSentenceSpeaksOfReplicas() throws {
        var cluster = T()
        try cluster.deploy([T.service("web", count: 3)])
        let wording = ServiceWording(try #require(cluster.record?.services.first), cluster.view)
        let digest = String(repeating: "1a", count: 32)
        #expect(
            wording.translate(
                "'shop:web@2.service' pulls a@sha256:\(digest) for 'shop:web@4.service'; "
                    + "run 'martlet unit why shop:web@2.service'")
                == "replica 2 pulls a@sha256:1a1a1a1a1a1a for the additional replica 4; "
                + "run 'martlet unit why shop:web@2.service'")
    }

    private static let starting =
        #"{"_PID":"1","UNIT":"a","MESSAGE_ID":"7d4958e842da4a758f6c1cdc7b36dcc5","MESSAGE":"Starting"}"#

    @Test func anExcerptHasWhatTheNewContainerAndItsCheckHaveSaid() {
        let entries = [
            #"{"CONTAINER_ID":"1","MESSAGE":"the previous version"}"#, WordingTests.starting,
            #"{"_TRANSPORT":"journal","_COMM":"podman","MESSAGE":"container create"}"#,
            #"{"_TRANSPORT":"stdout","_COMM":"podman","MESSAGE":"\#(String(repeating: "a", count: 64))"}"#,
            #"{"CONTAINER_ID":"2","MESSAGE":"one\n"}"#, #"{"CONTAINER_ID":"2","MESSAGE":[27,50]}"#,
            #"{"_TRANSPORT":"syslog","_COMM":"conmon","MESSAGE":"conmon 2 <nwarn>: no cgroup"}"#,
            #"{"_TRANSPORT":"stdout","MESSAGE":"the health check does not pass"}"#,
            #"{"_PID":"1","UNIT":"a","MESSAGE":"Main process exited"}"#, #"{"MESSAGE":"cut sho"#,
        ]
        #expect(
            LogExcerpt.lines(of: entries) == ["one", "\u{1B}2", "the health check does not pass"])
    }

    @Test func systemdSaysWhyNothingHasStarted() {
        let entries = [
            WordingTests.starting, #"{"_PID":"1","UNIT":"a","MESSAGE":"Failed at step EXEC"}"#,
        ]
        #expect(LogExcerpt.lines(of: entries) == ["Starting", "Failed at step EXEC"])
    }
}

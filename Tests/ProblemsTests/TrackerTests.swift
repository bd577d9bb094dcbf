import Base
import ClusterModel
import Problems
import Testing
import Volumes
import Wire

@Suite struct TrackerTests {
    private var cluster = SampleCluster()
    private var tracker = ProblemTracker(machine: "m1")
    private var term: Int64? = 1
    private var webhookFailure: String?
    private var isStoreWritable = true
    private var bodies: [JSON] = []
    private var attempts = 0
    private var heartbeats = 0
    private var heartbeatFailure: String?
    private var isCurrent = true

    init() {
        tracker.setURL("http://127.0.0.1/hook")
        pass(1)
    }

    /// Runs the tracker once a second, as the scheduler does.
    private mutating func pass(_ seconds: Int) {
        for _ in 0..<seconds {
            cluster.now = cluster.now + .seconds(1)
            tracker.observe(cluster.view, isCurrent: isCurrent, term: term, at: cluster.now)
            while let request = tracker.takeRequest(at: cluster.now) {
                guard let body = request.body else {
                    heartbeats += 1
                    tracker.finish(request, failure: heartbeatFailure, at: cluster.now)
                    continue
                }
                attempts += 1
                if webhookFailure == nil {
                    bodies.append(try! JSON(parsing: Array(body.utf8)))
                }
                tracker.finish(request, failure: webhookFailure, at: cluster.now)
            }
            let operations = tracker.takeWrites()
            if isStoreWritable { write(operations) } else { tracker.writeFailed(operations) }
        }
    }

    private mutating func write(_ operations: [Operation]) {
        for operation in operations {
            guard case .put(let put)? = operation.operation else {
                cluster.view.apply(operation.key, nil)
                continue
            }
            cluster.view.apply(put.key, put.value)
        }
    }

    /// Each as "STATUS ID".
    private var notices: [String] {
        bodies.flatMap { $0["problems"]?.items ?? [] }.map {
            "\($0["status"]!.text!) \($0["id"]!.text!)"
        }
    }

    private mutating func setClock(_ offset: Int64, for seconds: Int) {
        cluster.view.machines["m2"]?.health = MachineHealth(clockOffset: offset)
        pass(seconds)
    }

    private mutating func changeLeader() {
        (tracker, term) = (ProblemTracker(machine: "m2"), 2)
        tracker.setURL("http://127.0.0.1/hook")
    }

    @Test mutating func aNewURLGetsOneRequestWithoutProblems() {
        pass(30)
        changeLeader()
        pass(30)
        #expect(
            bodies.count == 1 && notices.isEmpty
                && cluster.view.webhookStatuses[.problems]?.failure == "")
    }

    @Test(arguments: ["writes-lost", "volume-began-again", "volume-diverged"])
    mutating func lostDataIsAnnouncedWithItsPlaceUntilItIsPruned(_ kind: String) throws {
        let data = VolumeSet(volumes: [VolumeName(name: "db")], units: ["db.service"])
        let copy = VolumeCopy(id: 7, data: data, machine: "m2")
        var loss = VolumeLoss(
            id: 1, kind: kind == "writes-lost" ? .lostWrites : .beganAgain, data: data,
            machine: "m2", copy: 7, successor: "m1", accepted: kind == "volume-diverged")
        write([.write(copy.key, copy.encoded), .write(loss.key, loss.encoded)])
        pass(20)
        changeLeader()
        pass(20)
        let sent = try #require(bodies.last?["problems"]?.items?.first)
        #expect(notices.count == 1 && sent["kind"]?.text == kind)
        #expect(bodies.last?["text"]?.text?.contains("/db/copy-0000000000000007/data") == true)
        loss.accepted = true
        write([.write(copy.key, nil), .write(loss.key, loss.encoded)])
        pass(20)
        #expect(notices.map { $0.hasPrefix("resolved") } == [false, true])
    }

    @Test mutating func aProblemIsAnnouncedOnceAcrossAChangeOfLeader() {
        setClock(100, for: 20)
        let since = cluster.problems.first?.since
        changeLeader()
        pass(20)
        #expect(notices == ["firing clock/m2"] && cluster.problems.first?.since == since)
        setClock(0, for: 12)
        #expect(
            notices == ["firing clock/m2", "resolved clock/m2"]
                && cluster.view.problemRecords.isEmpty)
    }

    @Test mutating func aLeaderThatIsLostBeforeItsWriteLeavesNoProblemOpen() {
        isStoreWritable = false
        setClock(100, for: 6)
        isStoreWritable = true
        changeLeader()
        setClock(0, for: 30)
        #expect(notices.isEmpty)
    }

    @Test mutating func neitherABlipNorAShortRecoveryIsAnnounced() {
        setClock(100, for: 2)
        setClock(0, for: 20)
        #expect(notices.isEmpty)
        for _ in 1...10 {
            setClock(100, for: 5)
            setClock(0, for: 8)
        }
        #expect(notices == ["firing clock/m2"])
    }

    @Test mutating func aProblemThatKeepsReturningEndsOnlyAfterFiveMinutes() {
        for _ in 1...20 {
            setClock(100, for: 10)
            setClock(0, for: 60)
        }
        #expect(notices.count == 5)
        pass(300)
        #expect(notices.count == 6 && notices.last == "resolved clock/m2")
    }

    @Test mutating func aWarningThatBecomesAnErrorIsAnnouncedAgain() {
        for offset in [10, 100, 10, 100] as [Int64] { setClock(offset, for: 10) }
        #expect(notices == ["firing clock/m2", "firing clock/m2"])
    }

    @Test mutating func nothingIsLostWhileTheWebhookIsDown() {
        webhookFailure = "HTTP status 500"
        setClock(100, for: 20)
        setClock(0, for: 100)
        #expect(cluster.summary == ["warning webhook-failing webhook"] && attempts < 15)
        changeLeader()
        webhookFailure = nil
        pass(2)
        #expect(notices == ["firing clock/m2", "resolved clock/m2"] && cluster.problems.isEmpty)
    }

    @Test mutating func aStoreThatRefusesWritesDoesNotSilenceIt() {
        isStoreWritable = false
        setClock(100, for: 30)
        isStoreWritable = true
        pass(1)
        #expect(notices == ["firing clock/m2"] && cluster.view.problemRecords.count == 1)
    }

    @Test mutating func theLeaderTimesWhatHasNoStartInItsRecords() {
        cluster.register("web@1.service", on: "m1", minimum: 3)
        pass(5)
        #expect(cluster.problems.isEmpty)
        pass(10)
        #expect(cluster.summary == ["error service-below-minimum service/web"])
    }

    @Test mutating func aRebootDoesNotHideALongOutage() {
        cluster.crashDatabaseMachine()
        cluster.view.rebootLocks["m3"] = RebootRecord(
            asked: cluster.ago(1), granted: cluster.ago(0))
        pass(110)
        #expect(cluster.problems.isEmpty)
        pass(20)
        #expect(cluster.summary == ["warning service-unavailable service/db"])
    }

    @Test mutating func aCrashLoopLastsUntilItsUnitHasStayedUp() {
        cluster.run("web@1.service", on: "m1") { $0.crashLoopSince = 1 }
        pass(5)
        let since = cluster.ago(0)
        cluster.run("web@1.service", on: "m1") { $0.since = since }
        pass(5)
        #expect(cluster.summary == ["error crash-loop unit/web@1.service"])
        let cause = cluster.problems.first?.cause ?? ""
        #expect(
            cause.hasPrefix("was in a crash loop") && cause.ranges(of: "just started").count == 1)
        #expect(cluster.view.applications.first?.state == "recovering")
        pass(6)
        #expect(cluster.problems.isEmpty)
    }

    @Test(arguments: [("m1", 0), ("m2", 2), ("m3", 0)])
    mutating func withoutAQuorumOnlyTheFirstReachableMemberReports(machine: String, count: Int) {
        (tracker, term) = (ProblemTracker(machine: machine), nil)
        tracker.setURL("http://127.0.0.1/hook")
        let healthy = cluster.view.store
        cluster.view.store = StoreReport([2, 3].map { SampleCluster.member($0, leader: 0) })
        pass(60)
        cluster.view.store = healthy
        pass(60)
        #expect(
            notices == ["firing store/quorum", "resolved store/quorum"].prefix(count).map { $0 })
    }

    @Test mutating func anOutageEndsNoOtherProblem() {
        setClock(100, for: 5)
        cluster.view.store = StoreReport([SampleCluster.member(1, leader: 0)])
        pass(60)
        #expect(notices == ["firing clock/m2", "firing store/quorum"])
    }

    private mutating func setConflict(_ reason: String, for seconds: Int) {
        cluster.view.nameConflicts["m1"] = NameConflict(reason: reason)
        pass(seconds)
    }

    @Test mutating func eachCauseThatLastsIsAnnouncedOnce() {
        setConflict("first", for: 30)
        setConflict("brief", for: 10)
        setConflict("second", for: 30)
        #expect(notices.count == 2 && bodies.last?["text"]?.text?.hasSuffix("second") == true)
        changeLeader()
        for reason in ["second", "first", "second"] { setConflict(reason, for: 30) }
        #expect(notices == ["firing name/m1", "firing name/m1"])
    }

    @Test mutating func anotherNumberIsNoOtherCause() {
        for reason in ["1 try in 50 s", "2 tries in 1 min 20 s"] { setConflict(reason, for: 30) }
        #expect(notices.count == 1)
    }

    @Test mutating func whatAnEarlierReleaseHasAnnouncedIsNotRepeated() {
        setConflict("first", for: 30)
        cluster.view.problemRecords["name/m1"]?.announcedCauses = []
        changeLeader()
        pass(30)
        #expect(notices.count == 1)
    }

    private mutating func dropOut(times: Int) {
        for _ in 0..<times {
            let record = cluster.view.machines.removeValue(forKey: "m3")
            pass(10)
            cluster.view.machines["m3"] = record
            pass(15)
        }
    }

    @Test mutating func aMachineThatKeepsDroppingOutIsAProblemInBetween() {
        dropOut(times: 2)
        #expect(cluster.problems.isEmpty)
        changeLeader()
        dropOut(times: 1)
        #expect(cluster.summary == ["warning machine-unstable outages/m3"])
        #expect(notices.contains("firing outages/m3"))
        cluster.now = cluster.now + .seconds(1_800)
        pass(12)
        #expect(notices.last == "resolved outages/m3" && cluster.view.outages.isEmpty)
    }

    @Test mutating func theVolumeOfAnUnstableMachineShouldMoveToItsStandby() {
        dropOut(times: 3)
        let copy = VolumeCopy(
            id: 1, role: .standby, data: VolumeSet(volumes: [VolumeName(name: "data")]),
            machine: "m2", source: "m3", time: cluster.ago(0))
        cluster.view.apply(copy.key, copy.encoded)
        #expect(cluster.problems.map(\.command) == ["martlet volume move data m2"])
    }

    @Test mutating func aRemovedMachineIsNotUnstable() {
        dropOut(times: 3)
        (cluster.view.machines["m3"], cluster.view.updateRecords["m3"]) = (nil, nil)
        pass(1)
        #expect(cluster.problems.isEmpty && cluster.view.outages.isEmpty)
    }

    @Test(arguments: [false, true]) mutating func plannedOutagesAreNotCounted(isDrained: Bool) {
        let lock = RebootRecord(asked: cluster.ago(1), granted: cluster.ago(0))
        cluster.view.apply(
            isDrained ? .mark(of: "m3", MachineMark(draining: true)) : .reboot(of: "m3", lock))
        dropOut(times: 3)
        #expect(cluster.view.outages.isEmpty)
    }

    @Test(arguments: [false, true])
    mutating func aLongOutageAfterShortOnesIsAnnouncedWithItsOwnAge(isOfLeader: Bool) throws {
        cluster.view.volumes = [VolumeRecord(name: "data", unit: "db.service", machine: "m3")]
        dropOut(times: 6)
        pass(120)
        bodies = []
        if isOfLeader { changeLeader() }
        cluster.view.machines["m3"] = nil
        pass(33)
        let problem = try #require(cluster.problems.first)
        #expect(problem.cause == "is offline, after 6 outages in the 30 minutes before")
        #expect(cluster.now.since(problem.since) == .seconds(32))
        #expect(notices == ["firing machine/m3", "firing volume/m3/data"])
    }

    @Test mutating func theHeartbeatStopsForAnErrorButNotForAWarning() {
        tracker.setURL("http://127.0.0.1/ping", of: .heartbeat)
        setClock(10, for: 121)
        #expect(heartbeats == 3)
        for _ in 1...5 {
            setClock(100, for: 20)
            setClock(0, for: 5)
        }
        #expect(heartbeats == 3)
        pass(5)
        #expect(heartbeats == 4)
    }

    @Test(arguments: ["standby", "stale", "no quorum"])
    mutating func onlyAnInformedLeaderSendsTheHeartbeat(state: String) {
        tracker.setURL("http://127.0.0.1/ping", of: .heartbeat)
        pass(1)
        (term, isCurrent) = (state == "standby" ? nil : term, state != "stale")
        if state == "no quorum" {
            cluster.view.store = StoreReport([SampleCluster.member(2, leader: 0)])
        }
        pass(70)
        #expect(heartbeats == 1)
    }

    @Test mutating func aFailingHeartbeatIsRetriedAndAnnounced() {
        tracker.setURL("http://127.0.0.1/ping", of: .heartbeat)
        heartbeatFailure = "HTTP status 404"
        pass(20)
        #expect(heartbeats == 5 && notices == ["firing heartbeat"])
        #expect(cluster.problems.map(\.command) == ["martlet webhook show --heartbeat"])
        tracker.setURL(nil, of: .heartbeat)
        pass(70)
        #expect(heartbeats == 5 && cluster.problems.isEmpty)
    }

    @Test mutating func usersTextStaysTextInTheBody() throws {
        cluster.view.nameConflicts["m1"] = NameConflict(reason: #""}]<!channel> \ & é"#)
        pass(5)
        let body = try #require(bodies.last)
        #expect(
            body["problems"]?.items?.first?["cause"]?.text?.hasSuffix(#""}]<!channel> \ & é"#)
                == true)
        #expect(body["text"]?.text?.hasSuffix(#""}]&lt;!channel&gt; \ &amp; é"#) == true)
    }

    @Test(arguments: [
        "", "example.com", "ftp://example.com", "http://", "http:///x", "https://a/b c",
        "https://a/\r\nX: y",
    ])
    func aBadURLIsRefused(url: String) { #expect(Webhook.fault(in: url) != nil) }
}

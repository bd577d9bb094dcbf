import Base
import Placement
import Readiness
import Testing
import UnitFiles

@Suite struct LifecycleTests {
    private var cluster = ControllerHarness()

    /// Runs the template 'w@' on m1, and then adds m2.
    private mutating func run(
        _ lifecycle: String, image: String = "v1", count: Int = 1, restarts: UInt64 = 0,
        after earlier: Run? = nil
    ) throws {
        if cluster.machines.isEmpty { cluster.add("m1") }
        let text =
            "[Container]\nImage=a/\(image)\n[X-Martlet]\nCount=1\nUpdate=surge=1\n[X-Lifecycle]\n"
        let edition = Controller.Edition(text + lifecycle, restarts: restarts)
        try cluster.set(
            "w@.service", .init(edition, target: .running, count: count, earlierRun: earlier))
        try cluster.settle()
        if cluster.machines.count == 1 { cluster.add("m2") }
    }

    private mutating func drain() {
        var machine = ControllerHarness.machine("m1")
        (machine.isCordoned, machine.isDraining) = (true, true)
        cluster.controller.set(machine: "m1", machine, at: cluster.now)
    }

    /// The most copies of the first instance that are assigned at once in the next plans.
    private mutating func mostCopies() throws -> Int {
        var most = 0
        for _ in 0..<4 {
            try cluster.turn()
            most = max(most, cluster.work.count { $0.key.hasSuffix("/w@1.service") })
        }
        return most
    }

    private mutating func exit(code: Int32 = 0) throws {
        let (machine, unit) = try ControllerHarness.halves(cluster.work[0].key)
        cluster.controller.heard(
            unit, on: machine, .up, version: cluster.work[0].edition.version,
            exit: ProcessExit(code: code, time: 77))
        try cluster.settle()
    }

    @Test(
        arguments: [("yes", 1, 2), ("replicas", 1, 1), ("replicas", 2, 2), ("no", 2, 1)],
        [false, true])
    mutating func aDrainOrTrialOverlapsOnlyIfThatIsAllowed(_ row: (String, Int, Int), isTrial: Bool)
        throws
    {
        try run("Overlap=\(row.0)", count: row.1)
        var hints = RolloutHints()
        hints.trials["w@1.service"] = "m2"
        isTrial ? cluster.controller.set(hints) : drain()
        #expect(try mostCopies() == row.2)
        #expect(cluster.work.contains { $0.key == "m2/w@1.service" })
    }

    @Test(arguments: [("yes", ["w@2 v2", "w@1 v2"]), ("replicas", ["w@1 v2"])])
    mutating func anUpdateSurgesOnlyIfThatIsAllowed(overlap: String, starts: [String]) throws {
        try run("Overlap=\(overlap)")
        try run("Overlap=\(overlap)", image: "v2")
        #expect(cluster.starts == ["w@1 v1"] + starts)
    }

    @Test mutating func aRunThatARestoreHasForgottenIsRemoved() throws {
        try run("Ends=on-exit")
        try exit()
        cluster.controller.heard(try UnitName("w@1.service"), on: "m2", .up, version: 7)
        let decisions = cluster.controller.plan(at: cluster.now, clock: cluster.clock)
        #expect(decisions == [.release("w@1.service", from: "m2")])
    }

    @Test(arguments: [0, 3] as [Int32]) mutating func whatHasEndedStaysEnded(code: Int32) throws {
        try run("Ends=on-exit")
        try exit(code: code)
        let record = try #require(cluster.runs["w@.service"])
        #expect(record.ended == 77 && record.attempts.map(\.exitCode) == [code])
        #expect(record.failed.isEmpty == (code == 0))
        try cluster.changeLeader()
        drain()
        try cluster.settle()
        #expect(cluster.starts == ["w@1 v1"] && cluster.work.isEmpty)
        try run("Ends=on-exit", count: 2)
        #expect(cluster.starts == ["w@1 v1", "w@2 v1"] && cluster.runs["w@.service"]?.ended == 0)
        try run("Ends=on-exit", restarts: 1)
        #expect(cluster.starts.last == "w@1 v1" && cluster.runs.isEmpty)
    }

    @Test mutating func aRollbackRestoresTheEndOfTheEarlierFile() throws {
        try run("Ends=on-success")
        try exit()
        let first = cluster.runs["w@.service"]
        try run("Ends=on-success", image: "v2")
        try run("Ends=on-success", after: first)
        #expect(cluster.starts == ["w@1 v1", "w@1 v2"] && cluster.work.isEmpty)
        #expect(cluster.runs["w@.service"] == first)
    }

    @Test func aRestartBetweenTwoObservationsIsABreak() {
        let at = { Instant.zero + .seconds($0) }
        var timer = ReadinessTimer(.update(healthy: .seconds(2), deadline: .seconds(20)), at: at(0))
        timer.observe(.ready, at: at(0))
        #expect(timer.verdict(at: at(2)) == .passed)
        for second in stride(from: 2 as UInt64, to: 20, by: 6) {
            timer.observe(.ready, restarts: second, at: at(second))
            #expect(timer.verdict(at: at(second + 5)) == .waiting)
        }
        #expect(timer.verdict(at: at(20)) == .failed(.deadline))
    }
}

import Base
import Placement
import Testing
import UnitFiles

/// 'a.service' is healthy on m1, and is judged by the check of its service.
@Suite struct SuccessorTests {
    private var cluster = ControllerHarness()

    init() throws {
        cluster.add("m1")
        try cluster.want("a.service", "v1", "[X-Service]\nPort=80\nCheck=tcp")
        try cluster.settle()
        cluster.add("m2")
        cluster.isSlow = true
    }

    private var places: [String] { cluster.work.map { String($0.key.prefix(2)) }.sorted() }

    private mutating func report(
        _ condition: Placement.Condition, on machine: String, for seconds: UInt64
    ) throws {
        cluster.controller.heard(
            try UnitName("a.service"), on: machine, condition,
            version: cluster.work[0].edition.version)
        try cluster.turn()
        cluster.now = cluster.now + .seconds(seconds)
        try cluster.turn()
    }

    private mutating func drain() throws {
        cluster.controller.set(reboot: RebootLocks.Request(asked: 1), of: "m1", at: cluster.now)
        try cluster.turn()
    }

    @Test mutating func aDrainWaitsUntilTheSuccessorHasPassedItsCheckAndStayedUp() throws {
        try drain()
        for (condition, seconds) in [
            (Placement.Condition.unwell, 60), (.up, 4), (.down, 2), (.up, 4),
        ] {
            try report(condition, on: "m2", for: UInt64(seconds))
            #expect(places == ["m1", "m2"])
        }
        #expect(
            cluster.reboots["m1"]?.reason == "still running 'a.service' until it is healthy on 'm2'"
        )
        try report(.up, on: "m2", for: 1)
        #expect(places == ["m2"])
    }

    @Test mutating func aSuccessorThatStaysUnhealthyIsTriedOnAnotherMachine() throws {
        try drain()
        try report(.down, on: "m2", for: 1_000)
        try report(.unwell, on: "m2", for: 300)
        try cluster.turn()
        #expect(places == ["m1", "m2"])
        cluster.add("m3")
        try report(.down, on: "m2", for: 1)
        try report(.unwell, on: "m2", for: 598)
        #expect(places == ["m1", "m2"])
        try report(.unwell, on: "m2", for: 1)
        try cluster.turn()
        #expect(places == ["m1", "m3"])
        try report(.up, on: "m3", for: 5)
        #expect(places == ["m3"])
    }

    @Test mutating func aDrainThatIsCancelledKeepsTheHealthyCopy() throws {
        var hints = RolloutHints()
        hints.machines = ["m1": .avoided]
        cluster.controller.set(hints)
        try drain()
        try report(.unwell, on: "m2", for: 1)
        cluster.controller.set(reboot: nil, of: "m1", at: cluster.now)
        try cluster.turn()
        #expect(places == ["m1"])
    }

    @Test(arguments: [("m1", "m2"), ("m2", "m1")])
    mutating func aTrialKeepsBothCopiesUntilItEnds(avoided: String, kept: String) throws {
        var hints = RolloutHints()
        hints.trials = ["a.service": "m2"]
        cluster.controller.set(hints)
        try cluster.turn()
        for condition in [Placement.Condition.hopeless, .up] {
            try report(condition, on: "m2", for: 60)
            #expect(places == ["m1", "m2"])
        }
        (hints.trials, hints.machines) = ([:], [avoided: .avoided])
        cluster.controller.set(hints)
        try cluster.turn()
        #expect(places == [kept])
    }
}

import Base
import Placement
import Testing
import UnitFiles

/// The replicas of 'w@.service' start on m1, and m2 arrives later.
@Suite struct SpreadingTests {
    private var cluster = ControllerHarness()

    private mutating func crowd(_ options: String = "", count: Int = 2) throws {
        cluster.add("m1")
        try cluster.want("w@.service", "v1", "Count=\(count)\n\(options)")
        try cluster.settle()
        cluster.add("m2")
    }

    private var places: [String] { cluster.work.map { String($0.key.prefix(2)) }.sorted() }

    private var moves: [String] {
        ReplicaMove.all(of: ["w@.service"], in: cluster.controller.placement).map {
            "\($0.unit) \($0.source) \($0.target)"
        }
    }

    private mutating func pass(_ seconds: UInt64) throws {
        cluster.now = cluster.now + .seconds(seconds)
        for _ in 0..<6 { try cluster.turn() }
    }

    private mutating func report(_ unit: String, on machine: String, _ state: Placement.Condition)
        throws
    {
        cluster.controller.heard(
            try UnitName(unit), on: machine, state, version: cluster.work[0].edition.version)
        try pass(0)
    }

    private mutating func set(_ name: String, _ change: (inout Machine) -> Void) {
        var machine = ControllerHarness.machine(name)
        change(&machine)
        cluster.controller.set(machine: name, machine, at: cluster.now)
    }

    @Test mutating func aReplicaStopsOnlyWhenItsSuccessorHasStayedHealthy() throws {
        try crowd()
        cluster.isSlow = true
        try pass(9)
        #expect(places == ["m1", "m1"] && moves == ["w@2.service m1 m2"])
        try pass(1)
        for (state, seconds) in [(Placement.Condition.down, 60), (.up, 4), (.down, 1), (.up, 4)] {
            try report("w@2", on: "m2", state)
            try pass(UInt64(seconds))
            #expect(places == ["m1", "m1", "m2"] && moves.count == 1)
        }
        try pass(1)
        #expect(places == ["m1", "m2"] && moves == [])
    }

    @Test(arguments: 2...7) mutating func theyEndAsAFirstStartSpreadsThem(count: Int) throws {
        try crowd(count: count)
        cluster.add("m3")
        try cluster.wait(10)
        try cluster.wait(3_600)
        let counts = cluster.machines.map { name in places.count { $0 == name } }
        #expect(counts.max()! - counts.min()! <= 1 && places.count == count)
        #expect(cluster.starts.count == count + count - counts[0], "each moves once at most")
    }

    @Test mutating func aDrainedMachineGetsItsReplicaBack() throws {
        cluster.add("m1", "m2")
        try cluster.want("w@.service", "v1", "Count=2")
        for _ in 0..<3 {
            try cluster.settle()
            set("m2") { ($0.isCordoned, $0.isDraining) = (true, true) }
            try cluster.wait(60)
            #expect(places == ["m1", "m1"] && moves == [])
            set("m2") { _ in }
            try cluster.wait(10)
            #expect(places == ["m1", "m2"])
        }
    }

    @Test mutating func aMachineThatKeepsDroppingOutMustStayForLonger() throws {
        try crowd()
        for _ in 0..<3 {
            cluster.controller.set(machine: "m2", nil, at: cluster.now)
            try pass(61)
            set("m2") { _ in }
            try pass(5)
        }
        try pass(34)
        #expect(places == ["m1", "m1"])
        try cluster.wait(1)
        #expect(places == ["m1", "m2"])
    }

    @Test(arguments: [
        "Sticky=yes", "Sticky=1m", "Exclusive=yes", "Pack=yes", "MachineID=m1",
        "[Service]\nStateDirectory=w%i", "Drain=0\n[X-Lifecycle]\nOverlap=no",
        "[Container]\nImage=w\nVolume=/srv/w:/data",
    ])
    mutating func whatIsTiedToItsMachineStays(options: String) throws {
        try crowd(options)
        try cluster.wait(3_600)
        #expect(places == ["m1", "m1"] && moves == [])
    }

    @Test mutating func aMachineThatIsNotEligibleOrNotWantedGetsNone() throws {
        try crowd("Memory=1G\nAvoid=slow=yes")
        let changes: [(inout Machine) -> Void] = [
            { $0.memory = 1 << 20 }, { $0.isCordoned = true }, { $0.hasFullDisk = true },
            { $0.labels = [.init("slow", "yes")] },
        ]
        for change in changes {
            set("m2", change)
            try cluster.wait(60)
            #expect(places == ["m1", "m1"] && moves == [])
        }
        set("m2") { _ in }
        try cluster.wait(10)
        #expect(places == ["m1", "m2"])
    }

    @Test mutating func replicasReturnToAZone() throws {
        for name in ["m1", "m2"] { set(name) { $0.labels = [.init("zone", "a")] } }
        try cluster.want("w@.service", "v1", "Count=2\nSpread=zone")
        try cluster.wait(60)
        #expect(places == ["m1", "m2"] && moves == [])
        set("m3") { $0.labels = [.init("zone", "b")] }
        try cluster.wait(10)
        #expect(places == ["m1", "m3"])
    }

    @Test mutating func oneThatMustNotOverlapMovesOnlyWhileTheOthersAreHealthy() throws {
        try crowd("[X-Lifecycle]\nOverlap=no", count: 4)
        cluster.isSlow = true
        try report("w@1", on: "m1", .unwell)
        try pass(60)
        #expect(places == ["m1", "m1", "m1", "m1"])
        try report("w@1", on: "m1", .up)
        try pass(60)
        #expect(places == ["m1", "m1", "m1", "m2"])
        try report("w@4", on: "m2", .up)
        #expect(places == ["m1", "m1", "m2", "m2"])
    }

    @Test mutating func aMachineOnWhichTheyFailIsTriedMoreAndMoreRarely() throws {
        try crowd()
        cluster.isSlow = true
        try pass(10)
        for pause in [600, 1_200, 2_400] as [UInt64] {
            #expect(places == ["m1", "m1", "m2"])
            try report("w@2", on: "m2", .hopeless)
            try pass(pause - 1)
            #expect(places == ["m1", "m1"])
            try pass(1)
        }
    }

    @Test mutating func aSuccessorThatNeverStartsIsGivenUpForAnotherMachine() throws {
        try crowd()
        cluster.add("m3")
        cluster.isSlow = true
        try pass(10)
        try pass(600)
        #expect(places == ["m1", "m1", "m3"])
    }

    @Test mutating func rolloutsAndDeploymentsComeFirst() throws {
        cluster.add("m1")
        try cluster.want("shop:w@.service", "v1", "Count=2")
        try cluster.settle()
        cluster.add("m2")
        cluster.isSlow = true
        var hints = RolloutHints()
        for (holds, deployments, expected) in [
            (false, ["shop"], 2), (true, [], 2), (false, ["other"], 3), (true, [], 2),
        ] as [(Bool, Set<String>, Int)] {
            (hints.holdsReplicas, hints.deployments) = (holds, deployments)
            cluster.controller.set(hints)
            try pass(60)
            #expect(places.count == expected && places.count { $0 == "m1" } == 2)
        }
    }

    @Test mutating func aRollingUpdateComesFirst() throws {
        try crowd("Update=canary=1")
        try cluster.want("w@.service", "v2", "Count=2\nUpdate=canary=1")
        try cluster.wait(60)
        #expect(places == ["m1", "m1"])
        try cluster.want("w@.service", "v2", "Count=2\nUpdate=canary=1", approved: true)
        try cluster.wait(60)
        #expect(places == ["m1", "m2"])
    }

    @Test mutating func aNewLeaderKeepsTheHealthyCopyAndBeginsAgain() throws {
        try crowd()
        cluster.isSlow = true
        try pass(10)
        try cluster.changeLeader()
        try pass(0)
        #expect(places == ["m1", "m1"])
        cluster.isSlow = false
        try cluster.wait(10)
        #expect(places == ["m1", "m2"])
    }

    @Test mutating func aRolloutsDrainKeepsThemApart() throws {
        cluster.add("m1", "m2", "m3")
        try cluster.want("w@.service", "v1", "Count=2")
        try cluster.settle()
        var hints = RolloutHints()
        hints.machines = ["m2": .avoided, "m3": .drainedSoon]
        cluster.controller.set(hints)
        cluster.controller.set(reboot: RebootLocks.Request(asked: 1), of: "m2", at: cluster.now)
        try cluster.settle()
        #expect(places == ["m1", "m3"])
    }

    @Test mutating func rebalancingDoesNotBringThemTogether() throws {
        cluster.controller = Controller(seed: 1, isBalancing: true)
        cluster.add("m1", "m2")
        try cluster.want("w@.service", "v1", "Count=2")
        try cluster.settle()
        try cluster.want("big.service", "v1", "CPU=7\nMachineID=m1")
        for _ in 0..<4 { try cluster.wait(600) }
        #expect(cluster.starts.count == 3)
    }
}

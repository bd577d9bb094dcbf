import Base
import ClusterModel
import Placement
import Problems
import RolloutEngine
import Testing
import Wire

/// The canary 'w' has just come back with version 2, and 'web@' runs on two members.
@Suite struct VerificationTests {
    private var cluster = Cluster()
    private let trial = RolloutTrial(unit: "web@1.service", machine: "w")

    private mutating func rebootCanary() throws {
        cluster.run("web@.service", on: ["m1", "m2"])
        try cluster.start()
        _ = cluster.beginWave()
        cluster.reboot()
    }

    private mutating func failTrial() throws {
        try rebootCanary()
        cluster.set(trial.unit, on: "w", crashes: true)
        #expect(
            cluster.advance().contains(
                "waiting for this to end: unit 'web@1.service' is in a crash loop on 'w'"))
        cluster.advance(30)
    }

    @Test mutating func aRolloutThatARestoreHasPausedJudgesNothing() throws {
        try rebootCanary()
        cluster.view.releaseRollout!.clusterID = 9
        cluster.advance()
        let paused = cluster.rollout
        cluster.set(trial.unit, on: "w", crashes: true)
        for _ in 0..<10 { cluster.advance(60) }
        #expect(cluster.rollout == paused && paused.phase == .paused && !paused.rollingBack)
    }

    @Test mutating func aUnitWhoseMachineRebootsDuringARestoreIsStillJudged() throws {
        cluster.run("db.service", on: ["m3"])
        try cluster.start()
        cluster.advance()
        cluster.view.machines["m3"] = nil
        cluster.remove("db.service", from: "m3")
        cluster.view.apply(
            .verdict(of: "db.service", Verdict(reason: "its data is on m3", since: 1)))
        cluster.view.releaseRollout!.clusterID = 9
        cluster.advance()
        try cluster.control(.resume(skipping: []))
        for _ in 0..<2 { cluster.advance(400) }
        try #require(cluster.rollout.hasBaseline)
        cluster.add("m3")
        cluster.view.apply(.verdict(of: "db.service", nil))
        cluster.view.updateRecords["m3"]?.version = "2"
        cluster.set("db.service", on: "m3", crashes: true)
        for _ in 0..<3 { cluster.advance(30) }
        #expect(cluster.rollout.suspect == RolloutSuspect(machine: "m3", unit: "db.service"))
    }

    @Test mutating func aUnitThatRunsAndWaitsForAnotherMachineIsNotKnownToBeBroken() throws {
        cluster.run("db.service", on: ["m3"])
        cluster.view.apply(.verdict(of: "db.service", Verdict(reason: "no machine fits", since: 1)))
        try #require(cluster.view.problems(at: cluster.now).contains { $0.id == "unit/db.service" })
        try cluster.start()
        for _ in 0..<2 { cluster.advance(400) }
        #expect(
            cluster.rollout.hasBaseline
                && !cluster.rollout.knownProblems.contains("unit/db.service"))
    }

    @Test(arguments: [false, true])
    mutating func aUnitThatWasOnlyPendingBeforeIsJudgedWhereItStarts(hasFailed: Bool) throws {
        cluster.run("db.service", on: [])
        cluster.view.bans["db.service"] = hasFailed ? BanRecord(machines: ["m1"]) : nil
        cluster.view.apply(.verdict(of: "db.service", Verdict(reason: "no machine fits", since: 1)))
        try rebootCanary()
        cluster.set(trial.unit, on: "w")
        #expect(cluster.advance().hasSuffix("on 'w' to stay healthy for 60 s"))
        cluster.view.apply(.verdict(of: "db.service", nil))
        cluster.set("db.service", on: "w", crashes: true)
        for _ in 0..<2 { cluster.advance(30) }
        #expect(cluster.rollout.suspect?.unit == (hasFailed ? nil : "db.service"))
    }

    @Test(arguments: [false, true])
    mutating func aMachineThatJoinsWithTheReleaseJudgesItToo(wasThere: Bool) throws {
        let join = { (cluster: inout Cluster) in
            cluster.add("x")
            cluster.view.updateRecords["x"]?.version = "2"
            cluster.run("db.service", on: ["x"])
        }
        if wasThere { join(&cluster) }
        try rebootCanary()
        join(&cluster)
        cluster.set("db.service", on: "x", crashes: true, isUp: false)
        for _ in 0..<2 { cluster.advance(30) }
        #expect(cluster.rollout.suspect?.machine == (wasThere ? nil : "x"))
    }

    @Test(arguments: [false, true])
    mutating func anApplicationThatKeepsMovingAwayFromItsCrashesIsNotSoaked(isOld: Bool) throws {
        if isOld { cluster.view.bans["late.service"] = BanRecord(machines: ["m2"]) }
        try cluster.start()
        cluster.advance()
        for (index, machine) in cluster.rollout.machines.enumerated() {
            cluster.view.updateRecords[machine.name]?.version = "2"
            cluster.view.releaseRollout?.machines[index].stage = .done
        }
        cluster.run("late.service", on: ["w"])
        cluster.view.bans["late.service"] = BanRecord(machines: ["m2"])
        var report = cluster.view.locations["late.service"]?.first?.report
        report?.since = (cluster.time + 170) * 1_000_000_000
        cluster.view.apply(.report(of: "late.service", on: "w", report))
        cluster.advance(180)
        let suspect = RolloutSuspect(machine: "m2", unit: "late.service")
        #expect(cluster.rollout.suspect == (isOld ? nil : suspect))
        #expect((cluster.rollout.phase == .finished) == isOld)
    }

    @Test mutating func anApplicationMustStayHealthyOnTheCanary() throws {
        try rebootCanary()
        #expect(
            cluster.rollout.trials == [trial]
                && cluster.view.rolloutHints.trials == [trial.unit: "w"])
        #expect(cluster.advance().hasSuffix("waiting for 'web@1.service' to be healthy on 'w'"))
        cluster.set(trial.unit, on: "w")
        cluster.advance()
        #expect(
            cluster.advance(59).hasSuffix(
                "waiting for the applications on 'w' to stay healthy for 60 s"))
        #expect(cluster.advance(1).hasSuffix("waiting for 'm2' to install version 2"))
        #expect(cluster.rollout.trials == [] && cluster.view.rolloutHints.machines["w"] == nil)
    }

    @Test(arguments: ["Exclusive=yes", "MachineID=m1", "Global=yes"])
    mutating func aUnitThatMustNotRunThereGetsNoTrial(option: String) throws {
        cluster.options.drainTimeout = .seconds(1)
        cluster.run("other.service", option, on: ["m1"])
        try rebootCanary()
        #expect(cluster.rollout.trials == [trial])
    }

    @Test(arguments: ["", "Ephemeral=yes"])
    mutating func thePlanNamesAPathThatIsLeftBehind(option: String) {
        cluster.run("one.service", option + "\n[Service]\nBindPaths=/srv/%p /run/a", on: ["m3"])
        let isNamed = cluster.plan().warnings.contains {
            $0.hasPrefix("'one.service' leaves its data in '/srv/one' behind on 'm3'")
        }
        #expect(isNamed == option.isEmpty)
    }

    @Test mutating func aSingleUnitMovesForItsTrialAndIsNotTriedTwice() throws {
        cluster.run("one.service", "[X-Lifecycle]\nOverlap=no", on: ["m3"])
        #expect(
            cluster.plan().warnings.contains {
                $0.hasPrefix("'one.service' is down while it moves")
            })
        try rebootCanary()
        #expect(cluster.rollout.trials.map(\.unit) == ["one.service", trial.unit])
        cluster.view.bans["one.service"] = BanRecord(machines: ["w"])
        cluster.advance()
        #expect(cluster.rollout.rollingBack && cluster.rollout.suspect?.unit == "one.service")
    }

    @Test mutating func aUnitThatIsRepairedDuringTheRebootGetsItsTrial() throws {
        cluster.run("web@.service", on: ["m1"])
        cluster.set(trial.unit, on: "m1", crashes: true)
        try cluster.start()
        // It may have been repaired, until it exits again.
        #expect(cluster.beginWave() == [])
        cluster.set(trial.unit, on: "m1", crashes: true, isUp: false)
        #expect(cluster.beginWave() == ["w"])
        cluster.set(trial.unit, on: "m1")
        cluster.reboot()
        #expect(cluster.rollout.trials == [trial])
    }

    @Test mutating func aFailedTrialRollsTheCanaryBack() throws {
        try failTrial()
        #expect(
            cluster.rollout.cause.hasPrefix(
                "version 2 failed on 'w': unit 'web@1.service' is in a crash loop"))
        #expect(cluster.rollout.suspect == RolloutSuspect(machine: "w", unit: trial.unit))
        #expect(cluster.view.rolloutHints.machines == ["w": .avoided])
        cluster.remove(trial.unit, from: "w")
        cluster.advance()
        cluster.reboot(into: "1")
        #expect(cluster.rollout.trials == [trial], "the old version is tried too")
        cluster.set(trial.unit, on: "w")
        cluster.withdraw()
        cluster.advance()
        #expect(cluster.advance(60) == "rolled back")
    }

    @Test mutating func theMachineThatFailedInALaterWaveGoesBackFirst() throws {
        try rebootCanary()
        cluster.set(trial.unit, on: "w")
        cluster.advance()
        cluster.advance(60)
        try #require(cluster.beginWave() == ["m2"])
        cluster.reboot()
        cluster.set("web@2.service", on: "m2", crashes: true)
        cluster.advance()
        cluster.advance(30)
        #expect(cluster.rollout.rollingBack && cluster.rollout.waveMachines == ["m2"])
    }

    @Test mutating func aFaultThatTheOldVersionShowsTooIsTheMachines() throws {
        try failTrial()
        cluster.remove(trial.unit, from: "w")
        cluster.advance()
        cluster.reboot(into: "1")
        cluster.set(trial.unit, on: "w", crashes: true)
        cluster.advance()
        #expect(cluster.advance(30).hasPrefix("halted: 'w' has the same fault without version 2"))
        #expect(!cluster.rollout.rollingBack)
    }

    @Test mutating func aFaultOnUnchangedMachinesTooHaltsIt() throws {
        try rebootCanary()
        cluster.set(trial.unit, on: "w", crashes: true)
        cluster.set("web@2.service", on: "m2", crashes: true)
        cluster.advance()
        #expect(cluster.advance(659).contains("waiting for this to end"))
        #expect(cluster.advance(1).hasPrefix("halted: timed out") && !cluster.rollout.rollingBack)
    }

    @Test mutating func aRollingUpdateOfTheApplicationIsWaitedFor() throws {
        try rebootCanary()
        let hash = try #require(cluster.view.desiredStates["web@.service"]).hash
        cluster.view.rollingUpdates["web@.service"] = RolloutRecord(hash: hash, phase: .spreading)
        cluster.set(trial.unit, on: "w", crashes: true)
        cluster.advance()
        #expect(cluster.advance(660).hasPrefix("halted: timed out") && !cluster.rollout.rollingBack)
    }

    @Test mutating func aRouteToAChangedMachineThatFailsRollsItBack() throws {
        try rebootCanary()
        cluster.set(trial.unit, on: "w")
        let instance = Instance(service: "web", machine: "w", condition: .healthy)
        cluster.view.apply(
            SystemKeys.services + Array("web/w/web@1.service/80".utf8), instance.encoded)
        cluster.view.nodes["m1"] = NodeRecord(unreachable: ["web"])
        cluster.view.problemRecords["route/web"] = ProblemRecord(kind: "service-unreachable")
        cluster.advance()
        cluster.advance(30)
        #expect(
            cluster.rollout.cause.hasPrefix(
                "version 2 failed on 'w': service 'web' passes its checks, but"))
    }

    @Test mutating func aProblemFromBeforeAnOutageIsNotAccepted() throws {
        cluster.run("db.service", on: ["m1"])
        cluster.view.apply(
            .report(of: "db.service", on: "m1", UnitReport(active: "failed", hopeless: true)))
        try cluster.start()
        cluster.inputs.watch(nil, at: cluster.time)
        #expect(cluster.advance().contains("'db.service' has failed"))
        cluster.set("db.service", on: "m1")
        #expect(cluster.beginWave() == ["w"] && cluster.rollout.knownProblems == [])
    }

    @Test mutating func aUnitWhoseStartIsWithheldIsNotTakenForBroken() throws {
        cluster.run("db.service", on: ["m1"])
        let report = UnitReport(active: "inactive", since: 1, trouble: "waiting for its copy")
        cluster.view.apply(.report(of: "db.service", on: "m1", report))
        try cluster.start()
        cluster.advance()
        #expect(cluster.advance(60).hasSuffix("waiting for its copy"))
        cluster.set("db.service", on: "m1")
        #expect(cluster.beginWave() == ["w"] && cluster.rollout.knownProblems == [])
    }

    @Test mutating func aUnitThatHasJustBeenRepairedIsNotTakenForBroken() throws {
        cluster.run("db.service", on: ["m1"])
        var report = cluster.view.locations["db.service"]?.first?.report
        report?.since = cluster.time * 1_000_000_000
        cluster.view.apply(.report(of: "db.service", on: "m1", report))
        cluster.view.problemRecords["unit/db.service"] = ProblemRecord(kind: "crash-loop")
        try cluster.start()
        #expect(cluster.advance().hasSuffix("it has only just started on 'm1'"))
        cluster.advance(60)
        #expect(cluster.beginWave() == ["w"] && cluster.rollout.knownProblems == [])
    }

    @Test mutating func whatADeploymentHasBrokenIsJudgedAfterItsRollback() throws {
        cluster.run("shop:db.service", on: ["m1"])
        cluster.view.apply(
            .report(of: "shop:db.service", on: "m1", UnitReport(active: "failed", hopeless: true)))
        cluster.view.projects["shop"] = ProjectRecord(phase: .deploying)
        try cluster.start()
        cluster.advance()
        #expect(cluster.advance(400).hasSuffix("waiting for the deployment of 'shop'"))
        cluster.set("shop:db.service", on: "m1")
        #expect(cluster.beginWave() == ["w"] && cluster.rollout.knownProblems == [])
    }

    @Test mutating func whatIsOnlyStartingWhenTheRolloutBeginsIsJudged() throws {
        cluster.run("db.service", on: ["m1"])
        cluster.view.apply(.report(of: "db.service", on: "m1", UnitReport(active: "activating")))
        try cluster.start()
        #expect(cluster.advance().hasSuffix("waiting for 'db.service' to be healthy on 'm1'"))
        cluster.set("db.service", on: "m1")
        #expect(cluster.beginWave() == ["w"] && cluster.rollout.knownProblems == [])
    }

    /// The second report is from a machine whose clock is a day ahead.
    @Test(arguments: [(0, 60), (86_400, 180)] as [(UInt64, UInt64)])
    mutating func anApplicationThatArrivesLateGetsItsSoak(skew: UInt64, wait: UInt64) throws {
        try cluster.start()
        cluster.advance()
        for (index, machine) in cluster.rollout.machines.enumerated() {
            cluster.view.updateRecords[machine.name]?.version = "2"
            cluster.view.releaseRollout?.machines[index].stage = .done
        }
        cluster.run("late.service", on: ["w"])
        var report = cluster.view.locations["late.service"]?.first?.report
        report?.since = (cluster.time + skew) * 1_000_000_000
        cluster.view.apply(.report(of: "late.service", on: "w", report))
        #expect(cluster.advance(wait - 1).hasSuffix("'late.service' to stay healthy for 60 s"))
        cluster.advance(1)
        #expect(cluster.rollout.phase == .finished)
    }

    @Test mutating func whatWasBrokenBeforeCountsForNothing() throws {
        cluster.run("old.service", on: ["m3"])
        cluster.set("old.service", on: "m3", crashes: true, isUp: false)
        try rebootCanary()
        cluster.remove("old.service", from: "m3")
        cluster.set("old.service", on: "w", crashes: true)
        cluster.set(trial.unit, on: "w")
        cluster.advance()
        #expect(cluster.advance(60).hasSuffix("waiting for 'm2' to install version 2"))
    }

    @Test(arguments: [("", false), ("Exclusive=yes", true)])
    mutating func aUnitThatHasFledAChangedMachineIsTriedAgainOrFailsIt(option: String, fails: Bool)
        throws
    {
        cluster.run("other.service", option, on: ["m3"])
        try rebootCanary()
        cluster.view.releaseRollout?.trials = []
        cluster.view.bans["other.service"] = BanRecord(machines: ["w"])
        cluster.advance()
        #expect(cluster.rollout.rollingBack == fails)
        #expect(cluster.rollout.trials.map(\.unit) == (fails ? [] : ["other.service"]))
    }

    @Test(arguments: [50, 60, 73, 100] as [UInt64], [false, true])
    mutating func aSoakThatNobodyWatchedWaitsForFreshReports(gap: UInt64, lostStore: Bool) throws {
        try rebootCanary()
        cluster.set(trial.unit, on: "w")
        cluster.advance()
        var withoutStore = cluster.view
        withoutStore.store = nil
        cluster.inputs.watch(lostStore ? withoutStore : nil, at: cluster.time)
        #expect(cluster.advance(gap).hasSuffix("to stay healthy for 60 s"))
        #expect(cluster.advance(14).hasSuffix("to stay healthy for 60 s"))
        #expect(cluster.advance(1).hasSuffix("waiting for 'm2' to install version 2"))
    }

    @Test mutating func aCanaryThatIsOfflineProvesNothingEitherWay() throws {
        try rebootCanary()
        cluster.view.machines["w"] = nil
        cluster.advance()
        #expect(
            cluster.advance(660)
                == "halted: timed out waiting for this to end: machine 'w' is offline")
    }
}

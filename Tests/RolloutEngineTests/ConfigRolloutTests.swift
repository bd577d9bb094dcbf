import Base
import ClusterModel
import RolloutEngine
import Testing
import Wire

@Suite struct ConfigRolloutTests {
    private var cluster = Cluster()

    init() throws {
        cluster.kind = .config
        try cluster.start()
    }

    /// Grants the locks, stores the requests and makes the probes, until nothing changes.
    @discardableResult
    private mutating func settle(after seconds: UInt64 = 0, closed: [String] = []) -> String {
        cluster.time += seconds
        for _ in 0..<5 {
            let effects = RolloutEffects(cluster.view, cluster.inputs, at: cluster.time)
            for write in effects.writes { perform(write) }
            cluster.inputs.probes = Dictionary(
                uniqueKeysWithValues: effects.probes.map {
                    ($0, $0.addresses.filter(closed.contains))
                })
            cluster.advance()
        }
        return cluster.advance()
    }

    private mutating func perform(_ write: RolloutEffects.Write) {
        switch write {
        case .requestLock(let name, let wave):
            cluster.view.rebootLocks[name] = RebootRecord(
                granted: cluster.now.nanoseconds, wave: wave, keepsUnits: true)
        case .releaseLock(let name, _): cluster.view.rebootLocks[name] = nil
        case .request(let name, let request, _): cluster.inputs.requests[name] = request
        case .withdraw(let name): cluster.inputs.requests[name] = nil
        }
    }

    private mutating func report(_ state: ChangeReport.State, on name: String) throws {
        var report = ChangeReport(id: try #require(cluster.inputs.requests[name]).id, state: state)
        report.previousGeneration = 4
        cluster.inputs.reports[name] = report
    }

    private mutating func change(_ name: String) throws {
        settle()
        try report(.trial, on: name)
        settle()
        #expect(
            cluster.inputs.requests[name]?.isConfirmed == true && cluster.view.lockHolders == [name]
        )
        try report(.done, on: name)
        settle()
        settle(after: 5)
    }

    @Test mutating func aMachineIsNotBlamedForTheTimeInWhichTheStoreWasUnavailable() {
        #expect(settle().hasSuffix("waiting for 'w' to accept the request"))
        cluster.inputs.watch(nil, at: cluster.time)
        #expect(settle(after: 60).hasSuffix("waiting for 'w' to accept the request"))
        #expect(settle(after: 30).contains("'w' does not answer"))
    }

    @Test mutating func aServicesOnlyUnitGetsNoSecondCopy() throws {
        for (name, unit) in [
            ("cache", "cache.service"), ("one@", "one@1.service"), ("web@", "web@1.service"),
        ] {
            cluster.run("\(name).service", on: name == "web@" ? ["m1", "m2"] : ["m1"])
            let service = String(name.prefix { $0 != "@" })
            var instance = Instance(service: service)
            (instance.machine, instance.unit, instance.condition) = ("m1", unit, .healthy)
            let key = SystemKeys.services + Array("\(service)/m1/\(unit)/80".utf8)
            cluster.view.apply(KeyValue(key: key), instance.encoded)
        }
        try change("w")
        #expect(cluster.rollout.trials.map(\.unit) == ["web@1.service"])
    }

    @Test mutating func eachMachineChangesUnderTheLock() throws {
        for name in ["w", "m2", "m3", "m1"] { try change(name) }
        #expect(
            settle() == "complete" && cluster.inputs.requests == [:]
                && cluster.view.rebootLocks == [:])
        #expect(
            cluster.rollout.writes(in: cluster.view).map(\.key).contains(SystemKeys.rolloutText))
    }

    private mutating func keepTwoMembers() {
        cluster.view.store!.members.removeLast()
        (cluster.view.machines["m3"], cluster.view.updateRecords["m3"]) = (nil, nil)
        cluster.view.apply(SystemKeys.provisioning + Array("m3".utf8), nil)
        cluster.view.configRollout = nil
    }

    @Test mutating func twoMembersChangeOneAfterTheOther() throws {
        keepTwoMembers()
        #expect(cluster.plan().warnings.first?.hasPrefix("the store has two members") == true)
        try cluster.start()
        for name in ["w", "m2", "m1"] { try change(name) }
        #expect(settle() == "complete")
    }

    @Test mutating func oneOfTwoMembersNeitherRebootsNorChangesWithoutTheOther() {
        keepTwoMembers()
        cluster.kind = .release
        #expect(cluster.plan().blockers.contains { $0.hasSuffix("it needs a third member") })
        cluster.kind = .config
        cluster.view.store!.members[1].isStalled = true
        #expect(cluster.plan().blockers.contains { $0.hasPrefix("'m1' cannot change") })
    }

    @Test(arguments: ["m2:2380", "m2:2390", "m2:2385", "m2:2387"])
    mutating func aClosedPortFailsTheTrialAndUndoesTheOthers(port: String) throws {
        try change("w")
        try report(.trial, on: "m2")
        #expect(
            settle(closed: [port]).hasSuffix(
                "to pass its trial: its peers cannot connect to \(port)"))
        #expect(cluster.inputs.requests["m2"]?.isConfirmed == false)
        try report(.reverted, on: "m2")
        settle()
        settle()
        #expect(
            cluster.rollout.cause.hasPrefix(
                "'m2' has reverted the change: its peers cannot connect to \(port)"))
        #expect(
            cluster.inputs.requests["w"]?.action == .rollback
                && cluster.inputs.requests["w"]?.generation == 4)
        try change("w")
        #expect(settle() == "rolled back")
    }

    @Test mutating func peersMustReachItsServicesToo() throws {
        let instance = Instance(
            service: "web", machine: "w", address: "w", port: 80, transport: .tcp,
            condition: .healthy)
        cluster.view.apply(
            SystemKeys.services + Array("web/w/web.service/80".utf8), instance.encoded)
        settle()
        try report(.trial, on: "w")
        #expect(settle(closed: ["w:80"]).hasSuffix("its peers cannot connect to the service 'web'"))
    }

    @Test mutating func aPortThatWasClosedBeforeMayStayClosed() throws {
        settle(closed: ["w:2387"])
        try report(.trial, on: "w")
        settle(closed: ["w:2387"])
        #expect(cluster.inputs.requests["w"]?.isConfirmed == true)
    }

    @Test mutating func aMemberMustFollowTheLeader() throws {
        try change("w")
        try report(.trial, on: "m2")
        cluster.view.store!.members[1].response = .status(StatusResponse(role: .candidate), at: "")
        #expect(settle().hasSuffix("member 'm2' is cut off from its peers, and has no leader"))
    }

    @Test mutating func aMachineThatARevertDoesNotBringBackRebootsOnce() throws {
        settle()
        try report(.reverted, on: "w")
        settle(closed: ["w:2385"])
        settle(after: 20, closed: ["w:2385"])
        #expect(cluster.inputs.requests["w"]?.action == .reboot)
        try report(.done, on: "w")
        settle(closed: ["w:2385"])
        #expect(
            settle(after: 300, closed: ["w:2385"]).hasPrefix(
                "halted: 'w' has not recovered after its reboot"))
    }

    @Test mutating func aMemberIsNotChangedWhileAnotherIsDown() throws {
        settle()
        cluster.view.store!.members[2].response = .unreachable("refused")
        cluster.view.machines["m3"] = nil
        try change("w")
        #expect(settle().hasSuffix("the member on 'm3' is down") && cluster.inputs.requests == [:])
    }

    @Test mutating func anAbortWithdrawsTheTrialAndKeepsItsLockUntilItHasEnded() throws {
        settle()
        try report(.trial, on: "w")
        try cluster.control(.abort)
        settle()
        #expect(cluster.inputs.requests == [:] && cluster.view.lockHolders == ["w"])
        cluster.inputs.reports["w"]?.state = .reverted
        settle()
        #expect(cluster.view.lockHolders == [])
    }

    @Test mutating func aRollbackHaltsWhereItFailsAndTakesNoMachineBackTwice() throws {
        (cluster.view.configRollout, cluster.config.rollback) = (nil, true)
        try cluster.start()
        try change("w")
        try report(.reverted, on: "m2")
        #expect(
            settle().hasPrefix("halted: 'm2' has reverted the change")
                && !cluster.rollout.rollingBack)
        for _ in 0..<2 {
            #expect(cluster.plan().steps.map(\.machine) == ["m2", "m3", "m1"])
            try cluster.start()
            try cluster.control(.abort)
        }
    }

    @Test mutating func itWaitsForTheRollbackOfARelease() throws {
        cluster.kind = .release
        try cluster.start()
        cluster.view.updateRecords["w"]?.version = "2"
        try cluster.control(.rollBack)
        cluster.kind = .config
        #expect(cluster.advance().hasSuffix("waiting for the rollout of version 2"))
        cluster.kind = .release
        #expect(cluster.beginWave() == ["w"])
    }

    @Test mutating func aReleaseWaitsForIt() throws {
        cluster.kind = .release
        try cluster.start()
        #expect(
            cluster.beginWave() == []
                && cluster.advance().hasSuffix("waiting for the rollout of the cloud-config"))
    }
}

import Base
import Placement
import Testing
import UnitFiles

private let data = UnitVolume(.stateDirectory, "data")
private let withData = "[Service]\nStateDirectory=data\n[X-Martlet]\n"

extension ControllerHarness {
    fileprivate static func three() -> ControllerHarness {
        var cluster = ControllerHarness()
        cluster.add("m1", "m2", "m3")
        return cluster
    }

    fileprivate func places(_ unit: String) -> [String] {
        work.filter { $0.key.hasSuffix("/\(unit).service") }.map { String($0.key.prefix(2)) }
            .sorted()
    }

    /// Starts the unit, and returns its machine.
    @discardableResult
    fileprivate mutating func start(_ unit: String, _ options: String = withData) throws -> String {
        try want(unit + ".service", "v1", options)
        try settle()
        return places(unit).first ?? ""
    }

    fileprivate mutating func change(_ name: String, _ body: (inout Machine) -> Void) throws {
        var machine = ControllerHarness.machine(name)
        body(&machine)
        controller.set(machine: name, machine, at: now)
        try settle()
    }

    fileprivate mutating func drainAndSettle(_ name: String) throws {
        drain(name)
        try settle()
    }

    fileprivate mutating func lose(_ name: String) throws {
        controller.set(machine: name, nil, at: now)
        try wait(3_600)
    }

    fileprivate mutating func abandon(on machine: String) throws {
        for var binding in bindings where binding.machine == machine {
            binding.isAbandoned = true
            store(binding, isStored: true)
        }
        try settle()
    }

    /// What an earlier release has left: a running unit without a binding.
    fileprivate mutating func inherit(_ unit: String, on machine: String) throws {
        let edition = Edition(ControllerHarness.text("v1", withData), restarts: 0)
        work.append(("\(machine)/\(unit).service", edition, .running))
        conditions["\(machine)/\(unit).service"] = .up
        desiredStates.append((unit + ".service", .init(edition, target: .running)))
    }
}

@Suite struct VolumeTests {
    enum Event: CaseIterable {
        case crash, drain, failure, preemption, newFile, destroyAndStart, newLeader, removal
    }

    @Test(
        arguments: Event.allCases,
        [withData, "Sticky=yes\n", withData + "Sticky=1m\nExclusive=yes\n"])
    func aUnitWithDataNeverStartsElsewhere(event: Event, options: String) throws {
        var cluster = ControllerHarness.three()
        let home = try cluster.start("db", options + "Memory=5G")
        let other = home == "m1" ? "m2" : "m1"
        switch event {
        case .crash: try cluster.lose(home)
        case .drain: try cluster.drainAndSettle(home)
        case .failure: try cluster.report("db", .hopeless)
        case .preemption: try cluster.start("big", "Memory=5G\nPriority=9\nMachineID=\(home)")
        case .newFile: try cluster.want("db.service", "v2", options + "MachineID=\(other)")
        case .destroyAndStart, .newLeader:
            try cluster.set("db.service", nil)
            try cluster.settle()
            if event == .newLeader { try cluster.changeLeader() }
            try cluster.start("filler", "Memory=2G\nMachineID=\(home)")
            try cluster.start("db", options)
        case .removal:
            try cluster.lose(home)
            cluster.work = []
            cluster.controller.set(try UnitName("db"), on: home, nil, nil)
            cluster.controller.heard(try UnitName("db"), on: home, nil, version: 0)
        }
        try cluster.wait(3_600)
        #expect(cluster.places("db") == (event == .removal ? [] : [home]))
        #expect(cluster.bindings.map(\.machine) == [home])
    }

    @Test func aNewStateDirectoryWaitsWhileAnUnusedVolumeHasItsName() throws {
        var cluster = ControllerHarness.three()
        var made = VolumeBinding(
            try UnitName("made.service"), UnitVolume(.podman, "data"), on: "m3")
        made.isPlaceholder = true
        cluster.store(made, isStored: true)
        try cluster.start("db", withData + "MachineID=m1")
        #expect(cluster.places("db") == [])
        #expect(cluster.reasons["db.service"]?.contains("'martlet volume remove data'") == true)
        cluster.store(made, isStored: false)
        try cluster.settle()
        #expect(cluster.places("db") == ["m1"])
        cluster.store(made, isStored: true)
        try cluster.start("dump")
        #expect(cluster.places("dump") == ["m1"])
    }

    @Test func theReasonNamesTheVolumeAndTheWayOut() throws {
        var cluster = ControllerHarness.three()
        let home = try cluster.start("db")
        try cluster.lose(home)
        let reason = try #require(cluster.reasons["db.service"])
        #expect(reason.contains("the state directory 'data' is on '\(home)', which is offline"))
        #expect(reason.contains("martlet volume abandon data"))
        try cluster.change(home) { _ in }
        #expect(cluster.reasons.isEmpty && cluster.starts == ["db v1"])
    }

    @Test func theBindingIsDecidedBeforeTheAssignment() throws {
        var cluster = ControllerHarness.three()
        try cluster.want("db.service", "v1", withData)
        let decisions = cluster.controller.plan(at: cluster.now, clock: cluster.clock)
        guard case .bind(let binding) = decisions.first,
            case .assign(_, let to, _, _) = decisions.last
        else { throw UnitFault("unexpected decisions: \(decisions)") }
        #expect(binding == VolumeBinding(try UnitName("db"), data, on: to))
    }

    @Test func aCacheMovesAndKeepsNoRecord() throws {
        var cluster = ControllerHarness.three()
        let home = try cluster.start("cache")
        try cluster.want("cache.service", "v2", withData + "Ephemeral=yes")
        try cluster.drainAndSettle(home)
        #expect(cluster.places("cache").count == 1 && cluster.places("cache") != [home])
        #expect(cluster.bindings.isEmpty)
    }

    @Test func aFileWithoutTheVolumeMovesAndTheNextOneReturns() throws {
        var cluster = ControllerHarness.three()
        let home = try cluster.start("db")
        try cluster.want("db.service", "v2")
        try cluster.drainAndSettle(home)
        try cluster.want("db.service", "v3", withData)
        try cluster.settle()
        #expect(cluster.versions == "v2" && cluster.places("db") != [home])
        try cluster.change(home) { _ in }
        #expect(cluster.versions == "v3" && cluster.places("db") == [home])
    }

    @Test func runningUnitsAreAdoptedWhereTheyAre() throws {
        var cluster = ControllerHarness.three()
        try cluster.inherit("a", on: "m2")
        try cluster.inherit("b", on: "m3")
        try cluster.changeLeader()
        try cluster.drainAndSettle("m2")
        #expect(cluster.bindings.map { "\($0.unit.stem) \($0.machine)" } == ["a m2", "b m3"])
        #expect(cluster.starts.isEmpty)
    }

    @Test func aUnitWithoutARecordGoesToTheNewestCopy() throws {
        var cluster = ControllerHarness.three()
        try cluster.change("m2") { $0.volumes = [.init(data, modified: 10)] }
        try cluster.change("m3") { $0.volumes = [.init(data, modified: 20)] }
        #expect(try cluster.start("db") == "m3")
    }

    @Test func unitsThatShareAVolumeRunTogether() throws {
        var cluster = ControllerHarness.three()
        for unit in ["db", "reader"] { try cluster.want(unit + ".service", "v1", withData) }
        try cluster.want("tool@.service", "v1", withData + "Count=1")
        try cluster.settle()
        #expect(cluster.work.count == 3 && Set(cluster.bindings.map(\.machine)).count == 1)
    }

    @Test func instancesEachKeepTheirOwn() throws {
        var cluster = ControllerHarness.three()
        try cluster.start("filler", "Memory=7G")
        try cluster.want("db@.service", "v1", withData + "Count=3\nUpdate=surge=1")
        try cluster.settle()
        let homes = (1...3).map { cluster.places("db@\($0)") }
        #expect(Set(homes).count == 3)
        try cluster.want("db@.service", "v1", withData + "Count=0")
        try cluster.settle()
        for version in ["v1", "v2"] {
            try cluster.want("db@.service", version, withData + "Count=3\nUpdate=surge=1")
            try cluster.settle()
        }
        #expect((1...3).map { cluster.places("db@\($0)") } == homes && cluster.bindings.count == 3)
    }

    @Test(arguments: [
        ("[X-Lifecycle]\nOverlap=yes", ["web@2 v2", "web@1 v2"]), ("", ["web@1 v2"]),
    ])
    func anAdditionalInstanceSharesTheVolumeIfTheFileSaysSo(overlap: String, starts: [String])
        throws
    {
        var cluster = ControllerHarness.three()
        let options = withData + "Count=1\nMachineOf=web@1.service\nUpdate=surge=1\n" + overlap
        try cluster.want("web@.service", "v1", options)
        try cluster.settle()
        let home = cluster.places("web@1")
        cluster.starts = []
        try cluster.want("web@.service", "v2", options)
        try cluster.settle()
        #expect(cluster.starts == starts && cluster.versions == "v2")
        #expect(Set(cluster.bindings.map(\.machine)) == Set(home))
        try cluster.changeLeader()
        try cluster.want("web@.service", "bad", options)
        try cluster.settle()
        #expect(cluster.versions == (overlap.isEmpty ? "bad" : "v2 bad"))
        #expect(cluster.work.allSatisfy { $0.key.hasPrefix(home[0]) })
    }

    @Test func twoNamespacesNeverShareAVolume() throws {
        var cluster = ControllerHarness.three()
        let home = try cluster.start("prod:db")
        #expect(try cluster.start("test:db", withData + "MachineID=\(home)") == "")
        #expect(cluster.reasons["test:db.service"]?.contains("another namespace's volume") == true)
        #expect(![home, ""].contains(try cluster.start("test:db")))
    }

    @Test(arguments: [(withData, ""), ("", withData)])
    func aRebootStopsUnitsWithDataInPlace(first: String, second: String) throws {
        var cluster = ControllerHarness.three()
        let home = try cluster.start("a", first)
        try cluster.start("b", second + "MachineOf=a.service")
        try cluster.want("web@.service", "v1", "Count=3")
        try cluster.settle()
        cluster.controller.set(reboot: .init(asked: 1), of: home, at: cluster.now)
        try cluster.settle()
        #expect(cluster.reboots[home]?.granted ?? 0 > 0 && cluster.reasons.isEmpty)
        let left = cluster.work.map(\.key).filter { $0.hasPrefix(home) }
        #expect(left == ["\(home)/a.service", "\(home)/b.service"])
    }

    @Test(arguments: [
        (2, "Port=1", true), (3, "Port=1", false), (3, "Minimum=2", true), (2, "", false),
    ])
    func aRebootWaitsForAnInstanceWhoseMachineIsOffline(count: Int, service: String, waits: Bool)
        throws
    {
        var cluster = ControllerHarness.three()
        try cluster.start(
            "db@", withData + "Count=\(count)\nConflicts=db@*\n[X-Service]\n\(service)")
        let (home, other) = (cluster.places("db@1")[0], cluster.places("db@2")[0])
        try cluster.lose(other)
        cluster.controller.set(reboot: .init(asked: 1), of: home, at: cluster.now)
        try cluster.settle()
        #expect((cluster.reboots[home]?.granted == 0) == waits)
        #expect(cluster.reboots[home]?.reason.contains("'db@2.service' is back") == waits)
        try cluster.change(other) { _ in }
        #expect(cluster.reboots[home]?.granted ?? 0 > 0)
    }

    @Test func instancesThatFollowTheFirstShareItsMachine() throws {
        var cluster = ControllerHarness.three()
        try cluster.want("web@.service", "v1", withData + "Count=3\nMachineOf=web@1.service")
        try cluster.settle()
        let home = cluster.places("web@1")
        #expect(
            home.count == 1 && cluster.places("web@2") == home && cluster.places("web@3") == home)
    }

    @Test func aFollowerThatFailsBesideTheDataKeepsOneCopyElsewhere() throws {
        var cluster = ControllerHarness.three()
        let home = try cluster.start("db")
        let others = cluster.machines.filter { $0 != home }
        let options = "MachineOf=db.service"
        try cluster.want("web", "v2", options)
        try cluster.settle()
        try cluster.report("web", .hopeless)
        for (machine, version) in zip(others, ["v1", "v2"]) {
            let edition = Controller.Edition(ControllerHarness.text(version, options), restarts: 0)
            cluster.work.append(("\(machine)/web.service", edition, .running))
            cluster.conditions["\(machine)/web.service"] = .up
        }
        try cluster.changeLeader()
        try cluster.settle()
        #expect(Set(cluster.places("web")) == [home, others[1]])
    }

    @Test func aDryRunNamesTheVolume() throws {
        var cluster = ControllerHarness.three()
        let home = try cluster.start("db")
        let moves = cluster.controller.placement.rehearse(
            emptying: ControllerHarness.machine(home), at: cluster.now)
        #expect(moves == [.staysWithData("db.service", data)])
    }

    @Test(arguments: [withData, "Sticky=yes"], [true, false])
    func anAbandonedVolumeLetsItsUnitStartElsewhere(options: String, isLost: Bool) throws {
        var cluster = ControllerHarness.three()
        let home = try cluster.start("db", options)
        if isLost { try cluster.lose(home) }
        try cluster.abandon(on: home)
        let places = cluster.places("db")
        #expect(places.count == 1 && places != [home])
        #expect(cluster.bindings.filter { !$0.isAbandoned }.map(\.machine) == places)
    }

    @Test func anAbandonedUnitDoesNotStartFromAnOldCopy() throws {
        var cluster = ControllerHarness.three()
        try cluster.inherit("db", on: "m1")
        try cluster.changeLeader()
        for name in ["m2", "m3"] {
            try cluster.change(name) { $0.volumes = [.init(data, modified: 1)] }
        }
        try cluster.abandon(on: "m1")
        #expect(cluster.places("db") == ["m1"])
        #expect(
            cluster.reasons["db.service"]?.contains("3 with another copy of its volume") == true)
        try cluster.change("m3") { $0.listsAllVolumes = true }
        #expect(cluster.places("db") == ["m3"])
    }

    @Test func anAbandonedInstanceDoesNotStartOnTheDataOfAnother() throws {
        var cluster = ControllerHarness.three()
        try cluster.want("db@.service", "v1", withData + "Count=3")
        try cluster.settle()
        let home = try #require(cluster.places("db@1").first)
        try cluster.lose(home)
        #expect(cluster.reasons["db@1.service"]?.contains("abandon data --machine \(home)") == true)
        try cluster.abandon(on: home)
        #expect(cluster.places("db@1") == [home])
        cluster.add("m4")
        try cluster.settle()
        #expect(cluster.places("db@1") == ["m4"])
    }

    @Test func aVolumeWithoutARecordDoesNotStartEmptyBesideAnother() throws {
        var cluster = ControllerHarness.three()
        try cluster.start("db", withData + "MachineID=m3")
        let other = UnitVolume(.stateDirectory, "other")
        try cluster.change("m2") { $0.volumes = [.init(other, modified: 20)] }
        #expect(try cluster.start("both", "[Service]\nStateDirectory=other data") == "")
        #expect(cluster.bindings.filter { $0.volume == other }.map(\.machine) == ["m2"])
        try cluster.lose("m2")
        #expect(cluster.places("both") == [])
        try cluster.abandon(on: "m2")
        #expect(cluster.places("both") == ["m3"])
    }

    @Test func ofTwoUnrecordedCopiesAUnitTakesThatBesideItsOtherData() throws {
        var cluster = ControllerHarness.three()
        try cluster.start("db", withData + "MachineID=m3")
        let other = UnitVolume(.stateDirectory, "other")
        try cluster.change("m2") { $0.volumes = [.init(other, modified: 20)] }
        try cluster.change("m3") { $0.volumes = [.init(other, modified: 10)] }
        #expect(try cluster.start("both", "[Service]\nStateDirectory=other data") == "m3")
    }

    @Test func aMachineThatWasInstalledAgainDoesNotHaveTheData() throws {
        var cluster = ControllerHarness()
        try cluster.change("m1") { $0.id = "first" }
        try cluster.start("db")
        #expect(cluster.controller.placement.requiredID(of: "m1", for: "db.service") == "first")
        try cluster.lose("m1")
        try cluster.change("m1") { $0.id = "second" }
        #expect(cluster.places("db") == [])
        let advice = "another machine ID. 'martlet volume restore --lost'"
        #expect(cluster.reasons["db.service"]?.contains(advice) == true)
        try cluster.abandon(on: "m1")
        #expect(cluster.places("db") == ["m1"] && cluster.bindings.map(\.machineID) == ["second"])
    }

    /// The machine ignores an assignment that names its earlier ID, so each must be written again.
    @Test func allUnitsOfAnAbandonedVolumeStartOnTheMachineThatWasInstalledAgain() throws {
        var cluster = ControllerHarness()
        try cluster.change("m1") { $0.id = "first" }
        try cluster.start("a")
        try cluster.start("b")
        try cluster.abandon(on: "m1")
        cluster.starts = []
        try cluster.change("m1") { $0.id = "second" }
        #expect(cluster.starts.sorted() == ["a v1", "b v1"])
        #expect(cluster.bindings.map(\.machineID) == ["second", "second"])
    }

    /// No binding shows the earlier ID any more, but the machine ignores an assignment with it.
    @Test(arguments: ["first", "second"])
    func anAssignmentIsWrittenAgainIfItNamesAnEarlierID(required: String) throws {
        var cluster = ControllerHarness()
        let unit = try UnitName("db")
        try cluster.inherit("db", on: "m1")
        cluster.bindings = [VolumeBinding(unit, data, on: "m1", machineID: "second")]
        try cluster.changeLeader()
        cluster.controller.set(requiredID: required, of: unit, on: "m1")
        try cluster.change("m1") { $0.id = "second" }
        #expect(cluster.starts == (required == "first" ? ["db v1"] : []))
        #expect(cluster.places("db") == ["m1"])
    }

    @Test func aUnitThatAnEarlierReleaseMovedReturnsToItsData() throws {
        var cluster = ControllerHarness.three()
        try cluster.inherit("db", on: "m2")
        cluster.bindings = [VolumeBinding(try UnitName("db"), data, on: "m3")]
        try cluster.changeLeader()
        try cluster.turn()
        #expect(cluster.places("db") == [], "it stops on the wrong copy first")
        try cluster.turn()
        #expect(cluster.places("db") == ["m3"])
    }
}

@Suite struct EndlessRetryTests {
    @Test func aFailingGlobalUnitStaysAssigned() throws {
        var cluster = ControllerHarness.three()
        try cluster.start("agent", "Global=yes")
        try cluster.report("agent", .hopeless)
        try cluster.settle()
        #expect(cluster.places("agent") == ["m1", "m2", "m3"])
    }

    @Test func aUnitThatIsNowhereReturnsToWhereItFailed() throws {
        var cluster = ControllerHarness()
        cluster.add("m1", "m2")
        let first = try cluster.start("a", "")
        try cluster.report("a", .hopeless)
        try cluster.settle()
        let second = try #require(cluster.places("a").first)
        #expect(second != first)
        cluster.controller.set(machine: second, nil, at: cluster.now)
        try cluster.turn()
        #expect(cluster.places("a").contains(first))
    }
}

@Suite struct LatentVolumeTests {
    private var cluster = ControllerHarness.three()
    private let site = UnitVolume(.podman, "site")

    private var places: [String] { (1...3).flatMap { cluster.places("web@\($0)") } }

    private mutating func deploy(_ options: String, version: Int = 1) throws {
        let text =
            "[Container]\nImage=a:\(version)\n[X-Martlet]\nFile=:/site:rw\n\(options)\n"
            + RelativeMount(site, at: "/site", .owner, mountPoints: []).unitText
        try cluster.set("web@.service", .init(.init(text, restarts: 0), target: .running))
        try cluster.wait(60)
    }

    private mutating func write(on machine: String, isDraining: Bool = false) throws {
        try cluster.change(machine) { [site] in
            ($0.isCordoned, $0.isDraining) = (isDraining, isDraining)
            $0.volumes = [.init(site, modified: 1)]
        }
        try cluster.wait(60)
    }

    @Test mutating func replicasGatherAtTheFirstWriteAndStay() throws {
        try deploy("Count=3\nUpdate=surge=1")
        #expect(Set(places).count == 3 && cluster.bindings.isEmpty)
        try write(on: "m2")
        try write(on: "m3")
        #expect(places == ["m2", "m2", "m2"])
        try cluster.changeLeader()
        try deploy("Count=3\nUpdate=surge=1", version: 2)
        try cluster.lose("m2")
        #expect(places == ["m2", "m2", "m2"] && cluster.bindings.count == 3)
    }

    @Test mutating func replicasThatNeedAMachineEachStayApart() throws {
        try deploy("Count=3\nConflicts=*@*.service")
        try write(on: "m2")
        #expect(Set(places).count == 3 && cluster.bindings.count { $0.machine == "m2" } == 1)
    }

    @Test(arguments: ["", "Conflicts=*@*.service"])
    mutating func aUnitThatWroteAsItLeftReturns(_ option: String) throws {
        try deploy("Count=1\n" + option)
        let home = try #require(places.first)
        cluster.drain(home)
        try cluster.wait(60)
        #expect(places.count == 1 && places != [home])
        try write(on: home, isDraining: true)
        #expect(places == [home] && cluster.bindings.map(\.machine) == [home])
    }

    @Test(arguments: ["Conflicts=web@*.service", "Ports=80", "MachineID=m%i"])
    mutating func replicasThatNeedAMachineEachKeepTheirOwn(option: String) throws {
        try deploy("Count=3\n\(option)")
        try write(on: "m2")
        #expect(Set(places).count == 3 && Set(cluster.bindings.map(\.machine)).count == 3)
    }
}

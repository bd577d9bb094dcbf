import Base
import Placement
import Readiness
import Testing
import UnitFiles

/// Drives a `Controller` that can be replaced by a new leader. Its writes are kept, and the
/// machines apply their assignments.
struct ControllerHarness {
    typealias Edition = Controller.Edition

    var controller = Controller(seed: 1)
    var now = Instant.zero
    /// Seconds since 1970.
    var clock: UInt64 = 1_772_600_767
    var machines: [String] = []
    /// "MACHINE/UNIT", in order.
    var work: [(key: String, edition: Edition, target: Placement.Target)] = []
    var desiredStates: [(name: String, desired: Controller.DesiredState)] = []
    var updateStatuses: [String: RollingUpdateStatus] = [:]
    var runs: [String: Run] = [:]
    var reboots: [String: RebootLocks.Request] = [:]
    var bindings: [VolumeBinding] = []
    var reasons: [String: String] = [:]
    /// A unit whose file contains this string never starts.
    var bad = "bad"
    /// Each assignment that started or restarted a unit, in order: "w@1 v2".
    var starts: [String] = []
    var conditions: [String: Placement.Condition] = [:]
    /// Units stay down until the test reports them as up.
    var isSlow = false

    mutating func add(_ names: String...) {
        for name in names {
            machines.append(name)
            controller.set(machine: name, ControllerHarness.machine(name), at: now)
        }
    }

    static func machine(_ name: String) -> Machine {
        Machine(name: name, cpu: 8_000, memory: 8 << 30)
    }

    static func text(_ version: String, _ options: String) -> String {
        "[Service]\nExecStart=/bin/\(version)\n[X-Martlet]\n\(options)\n"
    }

    mutating func want(
        _ name: String, _ version: String, _ options: String = "", restarts: UInt64 = 0,
        approved: Bool = false, paused: Bool = false, target: Placement.Target? = .running
    ) throws {
        let edition = Edition(ControllerHarness.text(version, options), restarts: restarts)
        try set(
            name,
            .init(
                edition, target: target, approved: approved ? edition.hash : 0,
                paused: paused ? edition.hash : 0))
    }

    mutating func set(_ name: String, _ desired: Controller.DesiredState?) throws {
        let unit = try UnitName(name)
        desiredStates.removeAll { $0.name == name }
        if let desired { desiredStates.append((name, desired)) }
        let fault = controller.set(unit: unit, desired, at: now)
        try #require(fault == nil, "\(fault!)")
    }

    /// Replaces the leader with one that reads the stored state.
    mutating func changeLeader() throws {
        controller = Controller(seed: 2)
        for name in machines {
            controller.set(machine: name, ControllerHarness.machine(name), at: now)
        }
        for one in work {
            let (machine, unit) = try ControllerHarness.halves(one.key)
            controller.set(unit, on: machine, one.edition, one.target)
            report(one.key, one.edition, conditions[one.key])
        }
        for (name, note) in updateStatuses { controller.remember(update: note, of: name) }
        for binding in bindings { controller.set(binding, isStored: true) }
        for (name, run) in runs { controller.remember(run, of: name) }
        for (machine, note) in reboots { controller.set(reboot: note, of: machine, at: now) }
        for (name, desired) in desiredStates {
            _ = controller.set(unit: try UnitName(name), desired, at: now)
        }
    }

    static func halves(_ key: String) throws -> (String, UnitName) {
        let words = key.split(separator: "/").map(String.init)
        return (words[0], try UnitName(words[1]))
    }

    private mutating func report(
        _ key: String, _ edition: Edition, _ condition: Placement.Condition?
    ) {
        let (machine, unit) = try! ControllerHarness.halves(key)
        conditions[key] = condition
        controller.heard(unit, on: machine, condition, version: edition.version)
    }

    /// Makes one plan and applies its decisions.
    @discardableResult
    mutating func turn() throws -> Int {
        let decisions = controller.plan(at: now, clock: clock)
        for decision in decisions { try carryOut(decision) }
        return decisions.count
    }

    /// Plans until only waiting is left, allowing for the time that an instance must stay healthy.
    mutating func settle() throws {
        var end = now + max(UpdatePolicy().healthy, ReadinessTerms.drain.steady)
        for _ in 0..<100 {
            if try turn() > 0 {
                end = now + max(UpdatePolicy().healthy, ReadinessTerms.drain.steady)
            } else if controller.due <= end {
                now = max(now, controller.due)
            } else {
                return
            }
        }
        Issue.record("the cluster does not converge")
    }

    mutating func wait(_ seconds: UInt64) throws {
        now = now + .seconds(seconds)
        clock += seconds
        try settle()
    }

    private mutating func carryOut(_ decision: Controller.Decision) throws {
        switch decision {
        case .assign(let unit, let machine, let edition, let target):
            let key = "\(machine)/\(unit)"
            let old = work.first { $0.key == key }
            work.removeAll { $0.key == key }
            work.append((key, edition, target))
            guard target == .running, old?.edition != edition || old?.target != target else {
                return
            }
            let version = edition.text.split(separator: "\n")[1].split(separator: "/").last!
            starts.append("\(try UnitName(unit).stem) \(version)")
            let isBad = edition.text.contains(bad)
            report(key, edition, isSlow ? .down : isBad ? .hopeless : .up)
        case .release(let unit, let machine):
            let key = "\(machine)/\(unit)"
            work.removeAll { $0.key == key }
            conditions[key] = nil
            controller.heard(try UnitName(unit), on: machine, nil, version: 0)
            controller.set(try UnitName(unit), on: machine, nil, nil)
        case .explain(let unit, let reason): reasons[unit] = reason
        case .bind(let binding): store(binding, isStored: true)
        case .unbind(let binding): store(binding, isStored: false)
        case .setUpdateStatus(let unit, let note): updateStatuses[unit] = note
        case .noteRun(let unit, let run): runs[unit] = run
        case .noteReboot(let machine, let note): reboots[machine] = note
        case .revert(let unit, let text, let hash, let note):
            var desired = desiredStates.first { $0.name == unit }!.desired
            try #require(desired.edition.hash == hash)
            desired.edition = Edition(text, restarts: desired.edition.restarts)
            updateStatuses[unit] = note
            try set(unit, desired)
        }
    }

    /// Changes a binding in the store, which the leader then sees.
    mutating func store(_ binding: VolumeBinding, isStored: Bool) {
        bindings.removeAll {
            ($0.unit, $0.volume, $0.machine) == (binding.unit, binding.volume, binding.machine)
        }
        if isStored { bindings.append(binding) }
        controller.set(binding, isStored: isStored)
    }

    mutating func report(_ unit: String, _ condition: Placement.Condition) throws {
        let one = try #require(work.first { $0.key.hasSuffix("/\(unit).service") })
        report(one.key, one.edition, condition)
    }

    /// "v1 v1 v2": the version of each running unit, ordered by name.
    var versions: String {
        work.filter { $0.target == .running }.sorted {
            ControllerHarness.order($0.key) < ControllerHarness.order($1.key)
        }
        .map { String($0.edition.text.split(separator: "\n")[1].split(separator: "/").last!) }
        .joined(separator: " ")
    }

    private static func order(_ key: String) -> String {
        key.split(separator: "/").reversed().joined(separator: "/")
    }
}

@Suite struct UpdateTests {
    private func town(_ options: String, name: String = "w@.service") throws -> ControllerHarness {
        var town = ControllerHarness()
        town.add("m1", "m2", "m3")
        try town.want(name, "v1", options)
        try town.settle()
        town.starts = []
        return town
    }

    @Test(
        arguments: [
            ("quick", 3, [1, 2, 3], 2), ("quick", 2, [3, 1, 2], 6),
            ("quick-surge", 3, [4, 1, 2, 3], 2),
        ] as [(String, Int, [Int], UInt64)])
    func aQuickUpdateOfManyWatchesOnlyTheFirst(
        pace: String, count: Int, order: [Int], seconds: UInt64
    ) throws {
        let options = "Count=\(count)\nUpdate=surge=1\n[X-Update]\nPace=\(pace)"
        var town = try town(options)
        let began = town.now
        try town.want("w@.service", "v2", options)
        for _ in 0..<50 where town.updateStatuses["w@.service"]?.phase != .done {
            if try town.turn() == 0 { town.now = town.now + .seconds(1) }
        }
        #expect(town.starts == order.map { "w@\($0) v2" })
        #expect(town.now.since(began) == .seconds(seconds))
    }

    @Test func theDeadlineBeginsAfterTheFirstPull() throws {
        var town = try town("Count=1")
        town.isSlow = true
        try town.want("w@.service", "v2", "Count=1")
        try town.settle()
        let machine = String(try #require(town.work.first).key.prefix { $0 != "/" })
        for (isPulling, seconds, phase) in [
            (true, 1_000, .inProgress), (false, 299, .inProgress), (true, 1, .stopped),
        ] as [(Bool, UInt64, RollingUpdateStatus.Phase)] {
            town.controller.heard(
                try UnitName("w@1.service"), on: machine, .down, version: 0, isPulling: isPulling)
            try town.turn()
            town.now = town.now + .seconds(seconds)
            try town.turn()
            #expect(town.updateStatuses["w@.service"]?.phase == phase)
        }
    }

    @Test func instancesGetTheirTextOneAfterTheOther() throws {
        var town = try town("Count=3")
        town.isSlow = true
        try town.want("w@.service", "v2", "Count=3")
        try town.settle()
        #expect(town.versions == "v2 v1 v1")
        try town.report("w@1", .up)
        try town.settle()
        #expect(
            town.versions == "v2 v2 v1" && town.updateStatuses["w@.service"]?.phase == .inProgress)
        town.isSlow = false
        try town.report("w@2", .up)
        try town.settle()
        #expect(town.starts == ["w@1 v2", "w@2 v2", "w@3 v2"])
        let note = try #require(town.updateStatuses["w@.service"])
        #expect(note.phase == .done && note.before == ControllerHarness.text("v1", "Count=3"))
    }

    @Test func whoRunsAndIsNotWellHoldsItUp() throws {
        var town = try town("Count=2")
        town.isSlow = true
        try town.want("w@.service", "v2", "Count=2")
        try town.settle()
        try town.report("w@1", .unwell)
        try town.settle()
        #expect(town.versions == "v2 v1")
        try town.wait(300)
        #expect(town.updateStatuses["w@.service"]?.phase == .stopped && town.versions == "v2 v1")
    }

    @Test(arguments: [true, false])
    func aRollbackThatHasStoppedEndsWhenItsInstancesRecover(changesLeader: Bool) throws {
        let options = "Count=1\nSticky=yes"
        var town = try town(options)
        for version in ["bad", "v1"] {
            town.bad = version
            try town.want("w@.service", version, options)
            try town.settle()
            #expect(town.updateStatuses["w@.service"]?.phase == .stopped)
        }
        if changesLeader { try town.changeLeader() }
        try town.report("w@1", .up)
        try town.settle()
        #expect(town.updateStatuses["w@.service"]?.phase == .done)
    }

    @Test func aBadTextStopsAtTheFirst() throws {
        var town = try town("Count=3")
        try town.want("w@.service", "bad", "Count=3")
        try town.settle()
        #expect(town.versions == "bad v1 v1")
        let note = try #require(town.updateStatuses["w@.service"])
        #expect(note.phase == .stopped && note.reason.contains("'w@1.service' keeps failing"))
        // Nor does it go on when another scheduler leads.
        try town.changeLeader()
        try town.settle()
        #expect(town.versions == "bad v1 v1")
        // What mends it goes to the broken one first.
        town.starts = []
        try town.want("w@.service", "v3", "Count=3")
        try town.settle()
        #expect(town.versions == "v3 v3 v3" && town.starts.first == "w@1 v3")
        #expect(
            town.updateStatuses["w@.service"]?.before == ControllerHarness.text("v1", "Count=3"))
    }

    @Test(arguments: ["w@.service", "one.service", "all.service"])
    func aBadTextIsTakenBack(name: String) throws {
        let count = name.contains("@") ? "Count=3\n" : name.hasPrefix("all") ? "Global=yes\n" : ""
        var town = try town(count, name: name)
        let good = town.versions
        try town.want(name, "bad", count + "Update=revert=yes")
        try town.settle()
        #expect(town.versions == good)
        #expect(town.starts.count == 2, "only the first had it, and once: \(town.starts)")
        let note = try #require(town.updateStatuses[name])
        #expect(note.phase == .reverted && note.before.contains("bad"))
        #expect(town.desiredStates[0].desired.edition.text == ControllerHarness.text("v1", count))
    }

    @Test(arguments: [1, 3], [false, true])
    func aTextThatWasTakenBackIsNoWayBack(count: Int, changesLeader: Bool) throws {
        let options = "Count=\(count)\nUpdate=revert=yes"
        var town = try town(options)
        try town.want("w@.service", "bad", options)
        for _ in 0..<20 where town.updateStatuses["w@.service"]?.phase != .reverted {
            try town.turn()
        }
        try #require(town.updateStatuses["w@.service"]?.phase == .reverted)
        // The next file arrives while the first instance still has the bad one.
        if changesLeader { try town.changeLeader() }
        try town.want("w@.service", "v3", options)
        try town.settle()
        #expect(town.updateStatuses["w@.service"]?.before == ControllerHarness.text("v1", options))
    }

    @Test func anotherLeaderGoesOn() throws {
        var town = try town("Count=4")
        town.isSlow = true
        try town.want("w@.service", "v2", "Count=4")
        try town.settle()
        try town.report("w@1", .up)
        try town.settle()
        try town.changeLeader()
        try town.settle()
        #expect(town.versions == "v2 v2 v1 v1", "the second is not up yet")
        town.isSlow = false
        try town.report("w@2", .up)
        try town.settle()
        #expect(town.versions == "v2 v2 v2 v2")
        #expect(town.starts == ["w@1 v2", "w@2 v2", "w@3 v2", "w@4 v2"])
    }

    @Test func canariesWaitForAWord() throws {
        let options = "Count=3\nUpdate=canary=1"
        var town = try town(options)
        try town.want("w@.service", "v2", options)
        try town.settle()
        #expect(
            town.versions == "v2 v1 v1"
                && town.updateStatuses["w@.service"]?.phase == .awaitingApproval)
        try town.want("w@.service", "v2", options, approved: true)
        try town.settle()
        #expect(town.versions == "v2 v2 v2")
    }

    /// With a surplus, never are fewer up than there are to be.
    @Test func aSurplusComesBeforeAndGoesAfter() throws {
        let options = "Count=2\nUpdate=surge=1"
        var town = try town(options)
        try town.want("w@.service", "v2", options)
        town.isSlow = true
        try town.settle()
        #expect(town.versions == "v1 v1 v2")
        town.isSlow = false
        try town.report("w@3", .up)
        try town.settle()
        #expect(town.versions == "v2 v2" && town.starts.first == "w@3 v2")
    }

    @Test func whatIsEverywhereGoesMachineByMachine() throws {
        var town = try town("Global=yes", name: "log.service")
        town.isSlow = true
        try town.want("log.service", "v2", "Global=yes")
        try town.settle()
        #expect(town.versions == "v2 v1 v1")
        town.add("m4")
        try town.settle()
        #expect(town.versions == "v2 v1 v1 v2", "who comes new gets what is new")
        town.isSlow = false
        try town.report("log", .up)
        for key in town.conditions.keys where town.conditions[key] == .down {
            let (machine, unit) = try ControllerHarness.halves(key)
            town.controller.heard(
                unit, on: machine, .up, version: town.work.first { $0.key == key }!.edition.version)
        }
        try town.settle()
        #expect(town.versions == "v2 v2 v2 v2")
    }

    @Test func aRestartIsOneAfterTheOtherToo() throws {
        var town = try town("Count=2")
        town.isSlow = true
        try town.want("w@.service", "v1", "Count=2", restarts: 1)
        try town.settle()
        #expect(town.starts == ["w@1 v1"] && town.updateStatuses.isEmpty)
        town.isSlow = false
        try town.report("w@1", .up)
        try town.settle()
        #expect(town.starts == ["w@1 v1", "w@2 v1"])
    }

    /// Its turn has not come: it goes on elsewhere as it was.
    @Test func whoMovesMeanwhileKeepsItsText() throws {
        var town = try town("Count=3")
        town.isSlow = true
        try town.want("w@.service", "v2", "Count=3")
        try town.settle()
        let machine = try #require(
            town.work.first { $0.key.hasSuffix("w@3.service") }?.key.split(separator: "/").first)
        town.controller.set(machine: String(machine), nil, at: town.now)
        try town.settle()
        let all = town.work.filter { $0.key.hasSuffix("w@3.service") }
        #expect(all.allSatisfy { $0.edition.text.contains("v1") })
        #expect(all.contains { !$0.key.hasPrefix(machine) })
    }
}

@Suite struct AuditTests {
    private func wrong(_ machine: String, _ town: inout ControllerHarness) throws -> [String] {
        let found = try town.work.filter { $0.key.hasPrefix(machine + "/") }.map {
            Controller.Finding(try ControllerHarness.halves($0.key).1, $0.edition, $0.target)
        }
        return town.controller.audit(machine, found).map(\.description)
    }

    @Test func whatWasMissedIsMended() throws {
        var town = ControllerHarness()
        town.add("m1", "m2")
        for name in ["a.service", "b.service", "c.service"] { try town.want(name, "v1") }
        try town.settle()
        #expect(try wrong("m1", &town) == [] && wrong("m2", &town) == [])
        // The store has lost one without a word, and another one says something else.
        let lost = town.work.removeFirst()
        let (machine, unit) = try ControllerHarness.halves(lost.key)
        #expect(try wrong(machine, &town) == [unit.description])
        town.work[0].edition = .init(ControllerHarness.text("old", ""), restarts: 0)
        let (other, stale) = try ControllerHarness.halves(town.work[0].key)
        #expect(try wrong(other, &town) == [stale.description])
        try town.settle()
        #expect(town.versions == "v1 v1 v1")
        #expect(try wrong("m1", &town) == [] && wrong("m2", &town) == [])
    }
}

@Suite struct JobTests {
    private func town() -> ControllerHarness {
        var town = ControllerHarness()
        town.add("m1", "m2")
        town.isSlow = true
        return town
    }

    @Test func whatHasEndedIsNotBegunAgain() throws {
        var town = town()
        try town.want("once.service", "v1", "Job=yes")
        try town.settle()
        #expect(town.starts == ["once v1"])
        try town.report("once", .ended)
        try town.settle()
        let run = try #require(town.runs["once.service"])
        #expect(town.work.isEmpty && run.ended == town.clock && run.failed == [])
        try town.changeLeader()
        town.controller.set(machine: "m1", nil, at: town.now)
        try town.settle()
        #expect(town.starts == ["once v1"])
        try town.want("once.service", "v1", "Job=yes", restarts: 1)
        try town.settle()
        #expect(town.starts == ["once v1", "once v1"])
    }

    @Test func manyEndAFewAtATime() throws {
        var town = town()
        try town.want("part@.service", "v1", "Job=yes\nCount=4\nUpdate=2")
        try town.settle()
        #expect(town.starts == ["part@1 v1", "part@2 v1"])
        try town.report("part@2", .ended)
        try town.settle()
        #expect(town.starts.last == "part@3 v1" && town.work.count == 2)
        try town.changeLeader()
        try town.report("part@1", .hopeless)
        try town.report("part@3", .ended)
        try town.settle()
        #expect(town.starts.count == 4)
        try town.report("part@4", .ended)
        try town.settle()
        let run = try #require(town.runs["part@.service"])
        #expect(run.through == 4 && run.failed == [1] && run.ended != 0 && town.work.isEmpty)
    }

    /// The clock stands at 05:06:07.
    @Test func aScheduleBeginsItAgainAndAgain() throws {
        var town = town()
        try town.want("tidy.service", "v1", "Schedule=*:00")
        try town.settle()
        #expect(town.starts == [])
        try town.wait(53 * 60 + 52)
        #expect(town.starts == [])
        try town.wait(1)
        #expect(town.starts == ["tidy v1"])
        // It runs for longer than an hour: the next waits for it, and is made up for once.
        try town.wait(3 * 3_600)
        #expect(town.starts.count == 1)
        try town.report("tidy", .ended)
        try town.settle()
        #expect(town.starts.count == 2)
        try town.report("tidy", .ended)
        try town.wait(3_599)
        #expect(town.starts.count == 2)
        try town.wait(1)
        #expect(town.starts.count == 3)
    }

    @Test func aScheduleThatIsNoneIsAFault() throws {
        var town = town()
        let edition = Controller.Edition(
            ControllerHarness.text("v1", "Schedule=now and then"), restarts: 0)
        let fault = town.controller.set(
            unit: try UnitName("x"), .init(edition, target: .running), at: town.now)
        #expect(fault?.message.contains("'now and then'") == true)
    }
}

@Suite struct GoingDownTests {
    @Test func oneAtATimeMayGoDownInEachZone() throws {
        var town = ControllerHarness()
        town.add("m1", "m2", "m3")
        for number in 1...3 { try town.want("u\(number).service", "v1") }
        try town.settle()
        for (machine, time) in [("m2", 5), ("m1", 6)] as [(String, UInt64)] {
            let note = RebootLocks.Request(asked: time)
            town.reboots[machine] = note
            town.controller.set(reboot: note, of: machine, at: town.now)
        }
        try town.settle()
        #expect(town.reboots["m2"]!.granted != 0 && town.reboots["m1"]!.granted == 0)
        #expect(!town.work.contains { $0.key.hasPrefix("m2/") } && town.work.count == 3)
        try town.changeLeader()
        try town.settle()
        #expect(town.reboots["m1"]!.granted == 0, "the other one is not back yet")
        town.reboots["m2"] = nil
        town.controller.set(reboot: nil, of: "m2", at: town.now)
        try town.settle()
        #expect(town.reboots["m1"]!.granted != 0)
    }

    @Test func aRebootIsGrantedAtItsDrainDeadline() throws {
        var town = ControllerHarness()
        town.add("m1")
        try town.want("a.service", "v1")
        try town.settle()
        let note = RebootLocks.Request(asked: 1, drainSeconds: 60)
        town.reboots["m1"] = note
        town.controller.set(reboot: note, of: "m1", at: town.now)
        try town.settle()
        #expect(
            town.reboots["m1"]!.reason
                == "still running 'a.service' (0/1 machines are available: 1 cordoned)")
        #expect(town.controller.due <= town.now + .seconds(60))
        try town.wait(60)
        #expect(town.reboots["m1"]!.granted != 0 && town.work.map(\.key) == ["m1/a.service"])
    }

    @Test func aRehearsalMovesNothing() throws {
        var town = ControllerHarness()
        town.add("m1", "m2")
        try town.want("a.service", "v1", "MachineMetadata=x!=y")
        try town.want("big.service", "v1", "Memory=6G")
        try town.want("large.service", "v1", "Memory=5G")
        try town.settle()
        let home = try #require(town.work.first { $0.key.hasSuffix("/big.service") })
            .key.split(separator: "/")[0]
        let placement = town.controller.placement
        let moves = placement.rehearse(
            emptying: ControllerHarness.machine(String(home)), at: town.now)
        #expect(
            moves.contains {
                if case .stays("big.service", let why) = $0 {
                    why.contains("memory")
                } else {
                    false
                }
            })
        #expect(!moves.contains { if case .stays("a.service", _) = $0 { true } else { false } })
        #expect(try town.turn() == 0)
    }

    @Test func aDeadlineStopsWhatHasNoOtherPlace() throws {
        var town = ControllerHarness()
        town.add("m1")
        try town.want("a.service", "v1")
        try town.want("log.service", "v1", "Global=yes")
        try town.settle()
        var machine = ControllerHarness.machine("m1")
        machine.isCordoned = true
        machine.isDraining = true
        town.controller.set(machine: "m1", machine, deadline: town.clock + 60, at: town.now)
        try town.settle()
        #expect(town.work.count == 2 && town.controller.due == town.now + .seconds(60))
        try town.wait(60)
        #expect(town.work.map(\.key) == ["m1/log.service"])
    }
}

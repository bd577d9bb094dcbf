import ActiveRollouts
import Base
import ClusterModel
import Plans
import Testing
import UnitFiles
import Wire

private let (oldFile, newFile) = ("[Service]\nExecStart=/bin/a\n", "[Service]\nExecStart=/bin/b\n")

extension TestCluster {
    fileprivate mutating func startUpdate(
        of unit: String, _ phase: RolloutPhase = .spreading, before: String = oldFile,
        _ edit: UnitEdit = .update(text: nil)
    ) throws {
        let key = SystemKeys.units + Array(unit.utf8)
        var desired = view.desiredStates[unit] ?? .init(text: newFile, target: .launched)
        put(key, desired.encoded)
        let stored = StoredUnitSpec(try #require(store[key]))
        desired = try #require(try edit.change(of: UnitName(unit), stored).new)
        put(key, desired.encoded)
        let reason = phase == .stopped ? "'web@1.service' failed" : ""
        let record = RolloutRecord(before: before, hash: desired.hash, phase: phase, reason: reason)
        put(SystemKeys.rollouts + Array(unit.utf8), record.encoded)
    }

    fileprivate mutating func startRollout(
        _ kind: RolloutKind, _ edit: (inout ReleaseRollout) -> Void = { _ in }
    ) {
        var rollout = ReleaseRollout()
        (rollout.version, rollout.phase, rollout.waiting) = ("2", .running, "'m1' to reboot")
        rollout.machines = [RolloutMachine(name: "m1")]
        if kind == .config { rollout.config = ConfigChange() }
        edit(&rollout)
        put(kind.key, rollout.encoded)
    }

    fileprivate func list(unread: [RecordKind] = [], scope: String? = nil) -> RolloutList {
        var view = view
        for kind in unread { view.removeAll(kind) }
        return RolloutList(view, unread: unread, scope: scope, at: now)
    }

    /// The name of the chosen rollout, or the refusal.
    fileprivate func choice(_ word: String?, in namespace: String? = nil) -> String {
        do { return try list().choose(word, in: namespace, to: "pause").name } catch {
            return "\(error)"
        }
    }

    fileprivate func refusal(_ control: RolloutControl) -> String {
        do { return "accepted: \(try list().rollouts[0].action(for: control))" } catch {
            switch error {
            case .usage(let message), .failed(let message): return message
            }
        }
    }
}

/// What `martlet rollout` lists, chooses and does.
@Suite struct RolloutListTests {
    private var cluster = TestCluster()

    private mutating func startOneOfEach() throws {
        try cluster.up([
            TestCluster.service("db", "ok 9"),
            TestCluster.service("web", after: ["db": .serviceHealthy]),
        ])
        cluster.run(seconds: 2)
        try cluster.startUpdate(of: "web@.service")
        cluster.startRollout(.config) { $0.phase = .paused }
        cluster.startRollout(.release)
    }

    @Test mutating func everyKindIsListedWithWhatItWaitsFor() throws {
        try startOneOfEach()
        let rollouts = cluster.list().rollouts
        #expect(rollouts.map(\.name) == ["os", "cloud-config", "shop", "web@.service"])
        #expect(rollouts.map(\.kind) == ActiveRollout.Kind.allCases)
        #expect(rollouts.map(\.state) == [.running, .paused, .running, .running])
        #expect(rollouts[0].waiting == "'m1' to reboot" && rollouts[0].note == nil)
        #expect(rollouts[1].progress == "0 of 1 machine updated")
        #expect(rollouts[1].note?.hasSuffix("'martlet rollout resume cloud-config'") == true)
        #expect(rollouts[3].waiting == "its instances to restart")
        #expect(rollouts[2].progress == "0 of 2 services done")
        #expect(rollouts[2].waiting.hasPrefix("db: ") && !rollouts[2].waiting.contains("web"))
    }

    @Test mutating func whatHasEndedIsNotListed() throws {
        try cluster.deploy([TestCluster.service("db")])
        try cluster.startUpdate(of: "a.service", .done)
        try cluster.startUpdate(of: "b.service", .reverted)
        try cluster.startUpdate(of: "c.service", .stopped, .stop)
        cluster.startRollout(.release) { $0.phase = .finished }
        cluster.startRollout(.config) { $0.phase = .aborted }
        #expect(cluster.list().rollouts == [] && cluster.list().gap == nil)
        #expect(cluster.list().absence == "nothing is rolling out")
        #expect(cluster.choice(nil).contains("cannot pause: nothing is rolling out"))
    }

    @Test mutating func aHaltedRollbackGivesBothReasons() {
        cluster.startRollout(.release) {
            ($0.phase, $0.halt) = (.halted, "no answer")
            ($0.rollingBack, $0.cause) = (true, "it crashed")
        }
        #expect(cluster.list().rollouts[0].state == .halted)
        #expect(cluster.list().rollouts[0].reason == "no answer; it is rolling back: it crashed")
    }

    @Test mutating func severalNeedAName() throws {
        try startOneOfEach()
        let refusal = #expect(throws: PlanRefusal.self) {
            try cluster.list().choose(nil, in: nil, to: "abort")
        }
        let names = "'os', 'cloud-config', 'shop', 'web@.service'"
        #expect(
            refusal == .usage("several rollouts are under way; name the one to abort: \(names)"))
        #expect(
            ["os", "shop", "project/shop"].map { cluster.choice($0) } == ["os", "shop", "shop"])
        #expect(["web", "web@.service"].allSatisfy { cluster.choice($0) == "web@.service" })
    }

    @Test mutating func aWrongNameNeverMeansTheOnlyRollout() throws {
        try cluster.startUpdate(of: "mail:os.service")
        #expect(cluster.choice(nil) == "mail:os.service")
        #expect(cluster.choice("os.service", in: "mail") == "mail:os.service")
        for word in ["os", "mail", "web", "", "../x"] {
            #expect(cluster.choice(word, in: "mail").contains("found no rollout"), "\(word)")
        }
    }

    @Test mutating func aProjectMayHaveAReservedName() {
        let record = ProjectRecord(version: 1, phase: .deploying)
        cluster.put(SystemKeys.projects + Array("os:".utf8), record.encoded)
        cluster.startRollout(.release)
        #expect(["os", "project/os"].allSatisfy { cluster.choice($0) == $0 })
    }

    @Test mutating func aDeploymentStandsForItsUnitsUnlessOneIsPaused() throws {
        try cluster.up([TestCluster.service("db", "ok 9")])
        cluster.run(seconds: 2)
        try cluster.startUpdate(of: "shop:db.service")
        #expect(cluster.choice(nil) == "shop")
        for control in [RolloutControl.pause, .resume(skipping: []), .abort, .rollBack] {
            #expect(cluster.refusal(control).contains("run 'martlet compose up' with the previous"))
        }
        try cluster.startUpdate(of: "shop:db.service", .spreading, .update(text: nil, pause: true))
        #expect(cluster.list().rollouts.map(\.name) == ["shop", "shop:db.service"])
    }

    @Test mutating func aKindThatMayNotBeReadIsNamedAndHidesNoOther() throws {
        try startOneOfEach()
        let tenant = cluster.list(unread: [.updates, .reboots])
        #expect(tenant.rollouts.map(\.name) == ["shop", "web@.service"] && !tenant.isUnreadable)
        #expect(tenant.gap == "this user may not read the rollouts of: os, cloud-config")
        let updater = cluster.list(unread: [.units, .reports])
        #expect(updater.rollouts.map(\.name) == ["os", "cloud-config", "shop"])
        #expect(updater.rollouts[2].progress == "" && updater.denied == [.unit])
        let stranger = cluster.list(unread: RolloutList.records)
        #expect(stranger.isUnreadable && stranger.absence != "nothing is rolling out")
    }

    @Test mutating func aUnitIsPausedResumedAndRolledBackByItsOwnEdits() throws {
        try cluster.startUpdate(of: "web@.service", .asking)
        let (update, unit) = (cluster.list().rollouts[0], try UnitName("web@.service"))
        #expect(update.state == .paused && update.reason == "the canaries are healthy")
        let resume = UnitEdit.update(text: nil, resume: true)
        #expect(try update.action(for: .resume(skipping: [])) == .edit(unit, resume))
        #expect(try update.action(for: .pause) == .edit(unit, .update(text: nil, pause: true)))
        #expect(try update.action(for: .rollBack) == .edit(unit, .update(text: oldFile)))
        #expect(cluster.refusal(.abort).contains("abort web@.service --roll-back"))
        #expect(cluster.refusal(.resume(skipping: ["m1"])).hasPrefix("--skip is for"))
        try cluster.startUpdate(of: "web@.service", .asking, resume)
        #expect(cluster.list().rollouts[0].state == .running)
    }

    @Test mutating func aHaltedUnitCanOnlyGetAnotherFile() throws {
        try cluster.startUpdate(of: "web@.service", .stopped)
        for control in [RolloutControl.pause, .resume(skipping: [])] {
            #expect(cluster.refusal(control).contains("'web@1.service' failed. Roll it back"))
        }
        for before in [newFile, ""] {
            try cluster.startUpdate(of: "web@.service", .stopped, before: before)
            #expect(cluster.refusal(.rollBack).contains("'martlet unit update web@.service --file"))
        }
    }

    @Test(
        arguments: [
            ("os", nil), ("shop", "shop"), ("project/os", "os"), ("shop:web", "shop"),
        ] as [(String, String?)])
    func aNameSaysWhichNamespaceToRead(word: String, scope: String?) {
        #expect(RolloutList.scope(of: word, in: nil) == scope)
    }
}

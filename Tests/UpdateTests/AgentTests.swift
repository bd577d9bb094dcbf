import Base
import BootSlots
import ClusterModel
import Foundation
import Omaha
import Testing
import UpdateEngine
import Wire

@Suite struct AgentTests {
    /// An agent whose source offers version 2.
    private struct Harness {
        static let bundle = CachedBundle(version: "2", content: "c")
        static let good = ("martlet-a.conf", "1", 1)

        var agent: UpdateAgent
        var view = MachineView(
            name: "m1", boot: "1", table: MachineModel([good]).table, now: .zero, time: 1_000_000)

        init(
            journal: UpdateJournal = UpdateJournal(),
            _ configure: (inout UpdatePolicy) -> Void = { _ in }
        ) {
            var policy = UpdatePolicy()
            policy.hasSource = true
            configure(&policy)
            agent = UpdateAgent(policy, journal: journal, isInterrupted: true, seed: 1, at: .zero)
            view.cluster = ClusterView()
            view.cluster?.machines = ["m1": MachineRecord(), "m2": MachineRecord()]
        }

        /// The next action but for reports, two seconds later.
        mutating func next() -> UpdateAgent.Action? {
            view.now = view.now + .seconds(2)
            while let action = agent.next(view) {
                guard case .report = action else { return action }
                agent.finish(action, .done, view)
            }
            return nil
        }

        @discardableResult mutating func answer(_ outcome: UpdateAgent.Outcome) throws
            -> UpdateAgent.Action
        {
            let action = next()
            agent.finish(try #require(action), outcome, view)
            return action!
        }

        mutating func offer(_ version: String = "2") throws {
            agent.checkNow()
            try answer(
                .offered(
                    ["1", ""].map { Candidate(version: version, baseVersion: $0, urls: ["u"]) }))
        }

        /// Answers a check with one of Nebraska's statuses. `kept` is the version of its last offer.
        mutating func refuse(_ status: String, kept: String? = nil) throws {
            let file = OmahaOffer.Package(name: "f", size: 1, sha256: "")
            let offer = kept.map {
                OmahaResponse.update(OmahaOffer(version: $0, codebases: ["u"], packages: [file]))
            }
            #expect(try answer(.init(.refused(status), running: "1", kept: offer)) == .check)
        }

        /// The leader answers the machine's offer with a rollout.
        mutating func roll(to stage: RolloutStage) {
            if view.cluster?.releaseRollout == nil { #expect(next() == nil) }
            #expect(agent.record(view).offer == UpdateOffer(version: "2", content: "c"))
            view.cluster?.releaseRollout = ReleaseRollout(
                attempt: 1, version: "2", content: "c", machines: [.init(name: "m1", stage: stage)],
                automatic: AutomaticRollout(hasBegun: true))
        }

        mutating func stage() throws {
            try offer()
            view.bundles = [Self.bundle]
            if agent.policy.strategy == .cluster { roll(to: .changing) }
            #expect(try answer(.done) == .install(Self.bundle, allowsDowngrade: false))
            view.table = MachineModel([Self.good, ("martlet-b+3.conf", "2", 2)]).table
        }
    }

    @Test(arguments: [UpdatePolicy.Strategy.off, .cluster])
    func aFailedDeltaIsFollowedByTheFullBundle(strategy: UpdatePolicy.Strategy) throws {
        var machine = Harness { $0.strategy = strategy }
        try machine.offer()
        machine.view.bundles = [CachedBundle(version: "2", baseVersion: "1", content: "c")]
        if strategy == .cluster { machine.roll(to: .preparing) }
        try machine.answer(.failed("damaged"))
        let full = Candidate(version: "2", content: strategy == .off ? "" : "c", urls: ["u"])
        #expect(machine.next() == .download(full, peers: []))
        #expect(machine.agent.journal.failure == nil)
    }

    @Test func anOfferWaitsForTheLeaderUntilTheSourceWithdrawsIt() throws {
        var machine = Harness()
        try machine.offer()
        machine.view.bundles = [Harness.bundle]
        #expect(machine.next() == nil && machine.agent.progress.contains("the leading scheduler"))
        machine.agent.checkNow()
        try machine.answer(.unavailable("down"))
        #expect(machine.agent.record(machine.view).offer?.version == "2")
        machine.agent.checkNow()
        try machine.answer(.noUpdate(reason: "the group is paused"))
        #expect(machine.agent.record(machine.view).offer == nil)
    }

    @Test func anAutomaticRolloutPromptsOneCheck() throws {
        var machine = Harness()
        try machine.answer(.noUpdate(reason: ""))
        machine.view.cluster?.releaseRollout = ReleaseRollout(version: "2", automatic: .init())
        #expect((0..<4).map { _ in machine.next() }.contains(.check))
        try machine.answer(.noUpdate(reason: "this machine comes later"))
        #expect((0..<4).compactMap { _ in machine.next() } == [])
    }

    @Test func aPauseRejectsNoRelease() throws {
        var machine = Harness()
        try machine.stage()
        machine.roll(to: .pending)
        #expect(machine.next() == .rollBack)
        machine.agent.rolledBack(from: machine.view)
        #expect(machine.agent.journal.rejected == [])
    }

    @Test func theSourceHearsOfAnAutomaticRolloutAndOfItsRollback() throws {
        var machine = Harness()
        try machine.stage()
        #expect(machine.agent.next(machine.view) == .report(.installed))
        let view = machine.view
        machine = Harness(journal: machine.agent.journal)
        machine.view = view
        machine.view.table =
            MachineModel(running: .b, [Harness.good, ("martlet-b.conf", "2", 2)]).table
        #expect(machine.agent.next(machine.view) == .report(.rebooted))
        #expect(machine.agent.record(machine.view).updated == view.time)
        try machine.answer(.noUpdate(reason: ""))
        machine.view.table = MachineModel([Harness.good, ("martlet-b.conf", "2", 0)]).table
        machine.view.cluster?.releaseRollout?.turnBack(because: "the database failed")
        machine.view.cluster?.releaseRollout?.phase = .finished
        #expect(try machine.answer(.offered([Candidate(version: "2")])) == .check)
        #expect(machine.agent.next(machine.view) == .report(.fellBack))
        let record = machine.agent.record(machine.view)
        #expect(record.offer == nil && record.failure?.reason == "the database failed")
    }

    @Test func failedChecksBackOffUpToALimit() throws {
        var machine = Harness()
        var pauses: [UInt64] = []
        for _ in 0..<12 {
            try machine.answer(.unavailable("down"))
            let start = machine.view.now
            while !machine.agent.isCheckDue(at: machine.view.now) {
                machine.view.now = machine.agent.due(after: machine.view.now)
            }
            pauses.append(machine.view.now.since(start).nanoseconds / 1_000_000_000)
        }
        #expect((30...90).contains(pauses[0]) && (240...720).contains(pauses[3]))
        #expect(
            pauses.suffix(4).allSatisfy { $0 >= 7_200 && $0 <= 21_600 }
                && Set(pauses.suffix(4)).count == 4)
    }

    @Test(arguments: [
        (UpdateJournal(floor: "3"), "older than version 3"),
        (UpdateJournal(rejected: ["2"]), "failed here"),
        (UpdateJournal(hold: "audit"), "on hold"),
    ])
    func anOfferIsDeclinedWithItsReason(journal: UpdateJournal, reason: String) throws {
        var machine = Harness(journal: journal)
        try machine.offer()
        #expect(machine.next() == nil && machine.agent.progress.contains(reason))
    }

    @Test func aRebootThatIsCalledOffIsNotRequestedAgain() throws {
        var machine = Harness { $0.hasSource = false }
        machine.agent.requestReboot(machine.view)
        machine.view.cluster?.rebootLocks["m1"] = RebootRecord(exclusive: true, calledOff: "why")
        #expect(try machine.answer(.done) == .releaseLock)
        machine.view.cluster?.rebootLocks = [:]
        #expect(machine.next() == nil && machine.agent.rebootCalledOff == "why")
    }

    @Test func aRepeatedHoldCancelsARequestedReboot() {
        var machine = Harness(journal: UpdateJournal(hold: "audit"))
        machine.agent.requestReboot(machine.view)
        #expect(!machine.agent.journal.rebootRequest.isEmpty)
        machine.agent.hold("audit", at: 0)
        #expect(machine.agent.journal.rebootRequest.isEmpty)
    }

    @Test func aFallbackIsReportedWheneverItsReleaseIsOffered() throws {
        let failure = UpdateFailure(version: "2", booted: true)
        var machine = Harness(journal: UpdateJournal(rejected: ["2"], failure: failure))
        try machine.offer()
        #expect(machine.agent.next(machine.view) == .report(.fellBack))
    }

    @Test func anInterruptedUpdateContinuesWithTheKeptOffer() throws {
        var machine = Harness()
        try machine.refuse(Nebraska.inProgress, kept: "2")
        #expect(machine.agent.next(machine.view) == .report(.downloadStarted))
        #expect(machine.next() == .download(Candidate(version: "2", urls: ["u/f"]), peers: []))
    }

    @Test(arguments: ["2", nil]) func anUpdateStaysInProgressUntilItsReboot(kept: String?) throws {
        var machine = Harness { $0.strategy = .off }
        try machine.stage()
        machine.agent.checkNow()
        try machine.refuse(Nebraska.inProgress, kept: kept)
        #expect(machine.agent.next(machine.view) == nil && machine.agent.checkFailure == nil)
    }

    @Test(arguments: [
        (String?.some("1"), OmahaEvent.rebooted), ("2", .fellBack), ("3", .abandoned),
        (nil, .abandoned),
    ])
    func theEndOfAnUpdateIsReportedIfTheServerMissedIt(kept: String?, event: OmahaEvent) throws {
        let failure = UpdateFailure(version: "2", booted: true)
        var machine = Harness(journal: UpdateJournal(rejected: ["2", "3"], failure: failure))
        try machine.refuse(Nebraska.inProgress, kept: kept)
        #expect(machine.agent.next(machine.view) == .report(event))
        try machine.refuse(Nebraska.inProgress, kept: kept)
        #expect(machine.next() == nil && machine.agent.checkFailure != nil, "it asks only twice")
    }

    @Test(arguments: [
        ("error-updatesDisabled", "no update: the group's updates are disabled"),
        ("error-maxUpdatesPerPeriodLimitReached", "no update: the group has reached"),
        ("error-maxConcurrentUpdatesLimitReached", "no update: the group has reached"),
        ("error-maxTimedOutUpdatesLimitReached", "no update: too many"),
        ("error-instanceRegistrationFailed", "versions such as 1.2.3"),
        ("error-other", "failed: the server answered 'error-other'"),
    ])
    func aPostponementIsNoFailure(status: String, text: String) throws {
        var machine = Harness()
        try machine.refuse(status)
        #expect(machine.agent.lastCheck.contains(text))
        #expect((machine.agent.checkFailure == nil) == text.hasPrefix("no update"))
    }

    @Test func aReleaseIsAboveTheFloorOfItsCandidate() throws {
        var machine = Harness(journal: UpdateJournal(floor: "2-rc1"))
        try machine.stage()
        #expect(machine.agent.journal.pending?.version == "2")
    }

    @Test func aReleaseThatFailedOnAPeerIsWithdrawn() throws {
        var machine = Harness { $0.strategy = .off }
        try machine.stage()
        machine.view.cluster?.updateRecords["m2"] = UpdateRecord(
            failure: UpdateFailure(version: "2", booted: true))
        #expect(machine.next() == .rollBack)
    }

    @Test(arguments: [
        (UpdatePolicy.Strategy.reboot, UpdateAgent.Action?.some(.reboot(movesLeader: false))),
        (.cluster, .survey), (.off, nil),
    ])
    func theStrategyDecidesTheReboot(strategy: UpdatePolicy.Strategy, action: UpdateAgent.Action?)
        throws
    {
        var machine = Harness { $0.strategy = strategy }
        try machine.stage()
        #expect(machine.next() == action)
    }

    @Test func theRebootWaitsForTheWindowInItsTimeZone() throws {
        var machine = Harness { $0.windows = [MaintenanceWindow("14:00 1h")!] }
        try machine.stage()
        // It is 13:46 UTC.
        #expect(machine.next() == nil && machine.agent.progress.contains("14:00 1h"))
        machine.view.utcOffset = 3_600
        #expect(machine.next() == .survey)
    }

    @Test func theLockIsHeldFromBeforeTheRebootUntilTheMachineIsHealthy() throws {
        var machine = Harness()
        try machine.stage()
        var survey = RebootSurvey()
        survey.voters = ["m1", "m2", "m3"].map {
            .init(machine: $0, fault: $0 == "m3" ? "is down" : nil, isLeader: $0 == "m1")
        }
        try machine.answer(.surveyed(survey))
        #expect(
            machine.next() == nil && machine.agent.progress.contains("the member on 'm3' is down"))
        survey.voters[2].fault = nil
        try machine.answer(.surveyed(survey))
        var lock = RebootRecord(asked: 1_000_000_000_000_000, exclusive: true)
        #expect(try machine.answer(.done) == .requestLock(lock))
        machine.view.cluster?.rebootLocks["m1"] = lock
        #expect(machine.next() == nil)
        lock.granted = 1
        (machine.view.cluster!.rebootLocks["m1"], survey.lock) = (lock, lock)
        try machine.answer(.surveyed(survey))
        #expect(machine.next() == .reboot(movesLeader: true))

        let cluster = machine.view.cluster
        machine = Harness(journal: machine.agent.journal)
        (machine.view.cluster, machine.view.boot) = (cluster, "2")
        machine.view.table =
            MachineModel(running: .b, [Harness.good, ("martlet-b+2-1.conf", "2", 2)]).table
        #expect(machine.next() == nil)
        machine.view.table =
            MachineModel(running: .b, [Harness.good, ("martlet-b.conf", "2", 2)]).table
        #expect(try machine.answer(.unhealthy("down", checks: ["store"])) == .checkHealth)
        #expect(try machine.answer(.done) == .checkHealth)
        #expect(machine.next() == .releaseLock && machine.agent.journal.floor == "2")
    }

    @Test func anUnhealthyMachineBeginsNoTrialBoot() throws {
        var machine = Harness()
        try machine.stage()
        var survey = RebootSurvey()
        survey.failures = ["gate.service is failed"]
        try machine.answer(.surveyed(survey))
        #expect(machine.next() == nil)
        #expect(
            machine.agent.progress
                == "waiting to reboot: it is unhealthy already: gate.service is failed")
    }

    @Test(arguments: [
        (UpdateAgent.Outcome.done, false),
        (.unhealthy("no leader", checks: ["store"]), true),
        (.unhealthy("no quorum", checks: ["other.service"]), false),
    ])
    func aFallbackIsBlamedOnlyWhenTheOldVersionIsKnown(
        check: UpdateAgent.Outcome, isMachineFault: Bool
    ) throws {
        var machine = Harness(
            journal: UpdateJournal(pending: PendingUpdate(version: "2", origin: .rollout)))
        machine.view.table = MachineModel([Harness.good, ("martlet-b+0-1.conf", "2", 2)]).table
        var recorded = BootFailure(of: machine.view.table.entry(of: .b)!, reason: "no quorum")
        recorded.checks = ["store"]
        machine.view.bootFailure = BootFailure(decoding: recorded.encoded)
        #expect(
            try machine.answer(.unhealthy("refused", checks: ["store"])) == .checkHealth)
        #expect(machine.agent.record(machine.view).failure == nil)
        machine.view.now = machine.view.now + .seconds(60)
        try machine.answer(check)
        let failure = try #require(machine.agent.record(machine.view).failure)
        #expect(failure.booted && failure.machineFault == isMachineFault)
    }

    @Test func aRolloutsMachineInstallsAheadAndRebootsInItsTurn() throws {
        var machine = Harness { $0.hasSource = false }
        machine.view.bundles = [Harness.bundle]
        var rollout = ReleaseRollout(
            attempt: 1, version: "2", content: "c", machines: [RolloutMachine(name: "m1")], id: 5,
            wave: 2)
        func next(at stage: RolloutStage) -> UpdateAgent.Action? {
            rollout.machines[0].stage = stage
            machine.view.cluster?.releaseRollout = rollout
            return machine.next()
        }
        #expect(next(at: .pending) == nil)
        #expect(next(at: .preparing) == .install(Harness.bundle, allowsDowngrade: false))
        machine.view.table = MachineModel([Harness.good, ("martlet-b+3.conf", "2", 2)]).table
        #expect(
            next(at: .preparing) == nil && machine.agent.progress.hasPrefix("waiting for its turn"))
        #expect(next(at: .changing) == .survey)
        machine.agent.finish(.survey, .surveyed(RebootSurvey()), machine.view)
        #expect(
            next(at: .changing)
                == .requestLock(
                    RebootRecord(asked: 1_000_000_000_000_000, exclusive: true, wave: 14)))
        #expect(next(at: .pending) == .rollBack)
    }

    @Test(arguments: [true, false])
    func aRestoredStoreCancelsOnlyTheRollbackOfARollout(isOfRollout: Bool) {
        var machine = Harness { $0.hasSource = false }
        var member = RolloutMachine(name: "m1")
        member.stage = .changing
        machine.view.table = MachineModel([Harness.good, ("martlet-b.conf", "0", 0)]).table
        machine.view.cluster?.releaseRollout = ReleaseRollout(
            attempt: 1, version: "1", machines: [member], rollingBack: isOfRollout)
        #expect(machine.next() == (isOfRollout ? .rollBack : nil))
        machine.agent.rolledBack(from: machine.view)
        machine.view.table = MachineModel([Harness.good, ("martlet-b.conf", "0", 2)]).table
        #expect(machine.next() == (isOfRollout ? .survey : nil))
        machine.view.cluster?.releaseRollout?.rollingBack = false
        #expect(machine.next() == (isOfRollout ? .cancelRollback : nil))
        #expect(machine.agent.journal.rejected == (isOfRollout ? [] : ["1"]))
    }

    @Test func aRolledBackRolloutRestoresTheFloor() {
        var machine = Harness(journal: UpdateJournal(floor: "2"))
        machine.view.cluster?.releaseRollout = ReleaseRollout(
            version: "2", machines: [RolloutMachine(name: "m1", floor: "1.5")], phase: .finished,
            rollingBack: true)
        _ = machine.next()
        #expect(machine.agent.record(machine.view).floor == "1.5")
    }

    @Test func aBootLoaderThatIgnoresTheNewSlotCausesNoLoop() throws {
        var machine = Harness { $0.strategy = .reboot }
        try machine.stage()
        let table = machine.view.table
        for boot in 2...4 {
            #expect(try machine.answer(.done) == .reboot(movesLeader: false))
            #expect(machine.agent.journal.failure == nil)
            machine = Harness(journal: machine.agent.journal) { $0.strategy = .reboot }
            (machine.view.table, machine.view.boot) = (table, "\(boot)")
        }
        try machine.offer()
        #expect(machine.next() == nil)
        #expect(machine.agent.journal.failure?.reason == "the boot loader did not start slot b")
    }

    @Test func timeRaisesAlarmsAndBlocksNothing() throws {
        var machine = Harness(
            journal: UpdateJournal(confirmed: PendingUpdate(version: "1", expires: 1_000_001)))
        #expect(machine.agent.record(machine.view).alarms == [])
        machine.view.time += 2
        #expect(
            machine.agent.record(machine.view).alarms.first?.contains("version 1 expired") == true)
        machine.view.buildTime = 2_000_000
        #expect(
            machine.agent.record(machine.view).alarms.first?.contains("the clock is wrong") == true)
        try machine.stage()
    }

    /// Never regenerate this file: it is on the state partition of machines in the field.
    @Test func theFixtureOfTheJournalIsRead() throws {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(
            path: "Fixtures/format-1.journal")
        let bytes = Array(try Data(contentsOf: file))
        let journal = try #require(UpdateJournal(file: bytes))
        #expect(
            journal.floor == "2" && journal.history.contains { $0.text == "confirmed version 2" })
        #expect(UpdateJournal(file: journal.file) == journal)
        for size in bytes.indices { #expect(UpdateJournal(file: Array(bytes[..<size])) == nil) }
    }
}

import Base
import Testing
import Wire

@testable import Join

/// A member's disk, which the steps of a `RecoveryJob` change as the unit's do.
private struct Disk {
    var job: RecoveryJob?
    var data: String? = "old"
    var kept: String?
    var hasConfig = true
    var savedConfig = false
    var hasJoined = true
    var canBuild = true

    /// Performs at most so many steps, from the job as the disk has it.
    mutating func run(steps limit: Int) {
        var left = limit
        while let current = job.flatMap({ RecoveryJob(decoding: $0.encoded) }), current.isRunning {
            for step in current.steps {
                guard left > 0 else { return }
                left -= 1
                guard perform(step) else {
                    job = current.failing("no space")
                    break
                }
                #expect(!hasConfig || data == "old", "the store could start on other data")
                #expect(data == "old" || kept == "old", "the member's data is gone")
            }
        }
    }

    private mutating func perform(_ step: RecoveryJob.Step) -> Bool {
        switch step {
        case .disableStore: (savedConfig, hasConfig) = (savedConfig || hasConfig, false)
        case .moveDataAside: if kept == nil { (kept, data) = (data, nil) }
        case .build:
            data = canBuild ? "new" : "half"
            return canBuild
        case .wait: break
        case .leaveCluster: hasJoined = false
        case .moveDataBack: if kept != nil { (data, kept) = (kept, nil) }
        case .enableStore: hasConfig = savedConfig
        case .enter(let phase): job?.phase = phase
        case .delete: job = nil
        }
        return true
    }
}

private let record = RecoveryRecord(id: 7, replacedClusters: [Hex.id(UInt64(1))])

private func job(_ kind: RecoveryJob.Kind, _ phase: RecoveryJob.Phase = .ordered) -> RecoveryJob {
    var job = RecoveryJob(kind, record, address: "10.0.0.3")
    job.phase = phase
    return job
}

@Suite struct RecoveryJobTests {
    @Test(arguments: [RecoveryJob.Kind.force, .restore, .rejoin], 0...8)
    func aCrashAfterAnyStepEndsTheSame(_ kind: RecoveryJob.Kind, _ steps: Int) {
        var disk = Disk(job: job(kind))
        disk.run(steps: steps)
        disk.run(steps: 100)
        #expect(disk.kept == "old" && !disk.hasJoined && !disk.hasConfig)
        #expect(disk.data == (kind == .rejoin ? nil : "new"))
        #expect(disk.job?.phase == (kind == .rejoin ? nil : .ready))
    }

    @Test(arguments: 0...8) func aFailureChangesNothing(_ steps: Int) {
        var disk = Disk(job: job(.restore), canBuild: false)
        disk.run(steps: steps)
        #expect(disk.job?.announcement == nil)
        disk.run(steps: 100)
        #expect(disk.data == "old" && disk.kept == nil && disk.hasConfig && disk.hasJoined)
        #expect(disk.job?.phase == .failed && disk.job?.failure == "no space")
    }

    @Test func aRunningClusterIsGivenTimeToStopAfterTheAnnouncement() {
        var built = job(.restore, .built)
        built.replacesRunning = true
        #expect(built.announcement == record && built.steps.first == .wait(Limits.replacement))
        #expect(built.failing("anything") == nil)
    }

    @Test func anOrderIsRefusedIfTheMemberHasChanged() throws {
        let request = RecoverRequest(action: .recoverStart, recovery: record)
        func order(cluster: UInt64?, after earlier: RecoveryJob? = nil) -> RecoveryJob? {
            try? RecoveryJob(
                request, on: "n3", at: "10.0.0.3",
                store: cluster.map { ResponseHeader(clusterID: $0) }, after: earlier, now: 9)
        }
        #expect(order(cluster: 1)?.kind == .force && order(cluster: 1)?.record.time == 9)
        #expect(order(cluster: 2) == nil && order(cluster: nil) == nil)
        #expect(order(cluster: 1, after: job(.force, .moved)) == nil)
        #expect(order(cluster: 1, after: job(.force, .failed)) != nil)
    }

    @Test func aRestorePassesTheRevisionOfTheStoreThatItReplaces() throws {
        var request = RecoverRequest(action: .recoverStart, recovery: record)
        request.recovery?.backup = "older"
        let store = ResponseHeader(clusterID: 1, revision: 3_000_000_000)
        let job = try RecoveryJob(request, on: "n3", at: "a", store: store, after: nil, now: 9)
        #expect(RecoveryJob(decoding: job.encoded)?.skippedRevisions == 4_000_000_000)
    }

    @Test func onlyMembersOfAReplacedClusterFollow() {
        let status = JoinStatusResponse(replacedClusters: [Hex.id(UInt64(1))])
        #expect(RecoveryJob(following: status, at: "10.0.0.3", cluster: 1)?.kind == .rejoin)
        #expect(RecoveryJob(following: status, at: "10.0.0.3", cluster: 2) == nil)
    }
}

@Suite struct SecondClusterTests {
    private static let blank: [String: Joiner.Probe] = [
        "10.0.0.2": .notJoined, "10.0.0.3": .notJoined,
    ]

    @Test func aMachineThatHasSeenAMemberNeverFounds() throws {
        var machine = try JoiningMachine(.member, 1)
        machine.answers = ["10.0.0.2": .notJoined, "10.0.0.3": .joined]
        machine.failure = {
            if case .requestAdmission = $0 { .transient("no leader") } else { nil }
        }
        machine.attempt()
        machine.joiner = Joiner(machine.settings)
        machine.answers = SecondClusterTests.blank
        machine.persist()
        #expect(!machine.hasAccessControl)
        #expect(machine.status?.message.contains("martlet cluster recover") == true)
    }

    @Test func norDoesOneWhosePeerHasSeenAMember() throws {
        var machine = try JoiningMachine(.member, 1)
        machine.answers = ["10.0.0.2": .notJoined, "10.0.0.3": .knowsCluster]
        machine.persist()
        #expect(!machine.hasAccessControl)
    }

    @Test func aWorkerProvesThatASilentMemberMayHaveData() throws {
        var machine = try JoiningMachine(.member, 1)
        machine.answers = ["10.0.0.2": .notJoined]
        machine.attempt()
        machine.state.hasSeenWorker = true
        machine.persist()
        #expect(!machine.hasAccessControl)
        machine.answers = SecondClusterTests.blank
        machine.attempt()
        #expect(machine.hasAccessControl)
    }

    @Test func anyMemberBootstrapsWithRecoveredData() throws {
        var machine = try JoiningMachine(.member, 3)
        (machine.state.recovery, machine.state.hasStoreData) = (job(.force, .moved), true)
        machine.answers = ["10.0.0.1": .joined]
        machine.attempt()
        #expect(machine.steps == [] && machine.probed == [])
        machine.state.recovery = job(.force, .ready)
        machine.attempt()
        #expect(machine.status?.state == .joined && machine.state.store?.stage == .founder)
    }

    @Test func aWorkerThatARecoveryHasForgottenJoinsAgain() throws {
        var machine = try JoiningMachine.joined(.worker, 9)
        machine.state.now += 100
        machine.state.recoveredAt = machine.state.now - 1
        machine.failure = {
            if case .requestAdmission(_, _, false) = $0 { .refused("removed") } else { nil }
        }
        machine.attempt()
        machine.attempt()
        #expect(machine.status == JoinStatus(.joined, "joined as worker 'n9'"))
        machine.attempt()
        #expect(machine.steps == [])
    }
}

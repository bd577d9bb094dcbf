import Base
import Plans
import Testing
import Wire

private typealias Machine = RecoverySurvey.Machine

private let backup = RecoveryPlan.Backup(clusterID: 1, revision: 50, time: 1_800_000_000)

/// The member `n<number>` of a cluster that has `size` voters.
private func member(
    _ number: UInt64, cluster: UInt64 = 1, size: UInt64 = 3, leader: UInt64 = 0,
    log: (term: UInt64, index: UInt64) = (2, 100), isEmpty: Bool = false,
    recovery: RecoveryRecord? = nil
) -> Machine {
    var store = StatusResponse(header: ResponseHeader(clusterID: cluster, memberID: number))
    (store.leaderID, store.lastTerm, store.lastIndex) = (leader, log.term, log.index)
    return machine(
        number,
        RecoveryStatusResponse(
            store: store,
            members: (1...size).map {
                MemberInfo(id: $0, name: "n\($0)", peerAddress: "10.0.0.\($0):2380")
            },
            hasData: true, isEmpty: isEmpty, recovery: recovery))
}

private func machine(_ number: UInt64, _ status: RecoveryStatusResponse = .init()) -> Machine {
    var status = status
    status.machine = "n\(number)"
    return Machine(address: "10.0.0.\(number)", answer: .status(status))
}

private func ids(_ numbers: UInt64...) -> [String] { numbers.map { Hex.id($0) } }

private func lost(_ number: Int) -> Machine {
    Machine(address: "10.0.0.\(number)", answer: .unreachable("no route"))
}

private func plan(_ machines: [Machine], _ request: RecoveryPlan.Request = .init()) throws
    -> RecoveryPlan
{
    try RecoveryPlan(request, RecoverySurvey(machines))
}

private func refusal(_ machines: [Machine], _ request: RecoveryPlan.Request = .init()) -> String {
    do throws(RecoveryPlan.Refusal) {
        _ = try RecoveryPlan(request, RecoverySurvey(machines))
        return "accepted"
    } catch {
        return error.message
    }
}

@Suite struct RecoveryPlanTests {
    private let healthy = (1...3).map { member($0, leader: 1) }

    @Test func aMemberBehindNATCountsOnce() {
        let outside = Machine(address: "203.0.113.1", answer: member(1).answer)
        #expect(RecoverySurvey([outside, member(1), member(2), lost(3)]).aliases == ["10.0.0.1"])
        #expect(RecoverySurvey([outside, lost(1), lost(2)]).aliases == ["10.0.0.1"])
        #expect(RecoverySurvey([member(1), machine(2), machine(3), lost(4)]).aliases.isEmpty)
    }

    @Test func theLaterTermWinsOverTheLongerLog() throws {
        let survivors = [member(4, size: 5, log: (2, 900)), member(5, size: 5, log: (3, 120))]
        let chosen = try plan([lost(1), machine(2), lost(3)] + survivors)
        #expect(chosen.machine.name == "n5" && chosen.record.replacedClusters == ids(1))
        #expect(chosen.consequences[0].contains("only 'n1', 'n2', 'n3' are lost"))
        #expect(chosen.consequences[1].contains("'10.0.0.1', '10.0.0.3'"))
        #expect(!chosen.replacesRunning)
    }

    @Test func aSurvivorMayKnowTheOtherMembersOnlyFromItsLog() throws {
        let chosen = try plan([member(1, size: 1), machine(2), lost(3)])
        #expect(chosen.consequences[0].contains("only '10.0.0.3', 'n2' are lost"))
    }

    @Test func choosingAShorterLogNamesTheLongerOne() throws {
        let survivors = [member(4, size: 5), member(5, size: 5, log: (3, 120))]
        #expect(try plan(survivors, .init(member: "n4")).consequences[0].contains("'n5'"))
        #expect(refusal(survivors, .init(member: "n9")) == "no member 'n9' responds")
    }

    @Test func aHealthyClusterIsRefused() {
        #expect(refusal(healthy).contains("needs no recovery"))
        #expect(refusal(healthy, .init(member: "n2")).contains("needs no recovery"))
        #expect(refusal(healthy, .init(backup: backup)).contains("--overwrite"))
        #expect(refusal([member(1), member(2), lost(3)]).contains("a majority"))
    }

    @Test func onlyAClusterWithDataALeaderAndNoRecoveryIsInService() {
        #expect(RecoverySurvey(healthy).isInService)
        let recovering = member(1, leader: 1, recovery: RecoveryRecord(backup: "b"))
        for machine in [member(1), member(1, leader: 1, isEmpty: true), lost(1), recovering] {
            #expect(!RecoverySurvey([machine]).isInService)
        }
    }

    @Test func overwritingARunningClusterWaitsForItsEnd() throws {
        let chosen = try plan(healthy, .init(backup: backup, overwrites: true))
        #expect(chosen.replacesRunning && chosen.consequences[1].contains("is replaced"))
    }

    @Test func aBackupDoesNotSilentlyReplaceASurvivor() {
        #expect(
            refusal([machine(1), member(3)], .init(backup: backup)).contains("'n3' has survived"))
        let stopped = machine(3, RecoveryStatusResponse(hasData: true))
        #expect(refusal([machine(1), stopped], .init(backup: backup)).contains("'n3' has data"))
        #expect(refusal([member(2, size: 5), stopped]).contains("'n3' has data"))
    }

    @Test func anEmptyClusterOfBlankMachinesIsReplaced() throws {
        let empty = (1...2).map { member($0, cluster: 9, size: 2, leader: 1, isEmpty: true) }
        #expect(refusal(empty).contains("add --backup"))
        let restored = try plan(empty, .init(backup: backup))
        #expect(
            restored.record.replacedClusters == ids(1, 9) && !restored.replacesRunning)
        #expect(
            restored.consequences == [
                "Everything that was written after 2027-01-15T08:00:00Z is lost."
            ])
        let forced = try plan(empty + [member(3)])
        #expect(
            forced.machine.name == "n3" && forced.record.replacedClusters == ids(9, 1))
    }

    @Test func twoClustersWithDataNeedAChoice() throws {
        let both = [member(1, cluster: 9, size: 1, leader: 1), member(3)]
        #expect(refusal(both).contains("--from"))
        let chosen = try plan(both, .init(member: "n3"))
        #expect(chosen.replacesRunning && chosen.consequences[1].contains("on 'n1', is lost"))
    }

    @Test func nothingToRecoverFromIsRefused() {
        #expect(refusal([lost(1), lost(2)]).contains("no member responds"))
        #expect(refusal([machine(1), lost(2)]).contains("add --backup"))
        #expect(refusal([member(3), Machine(address: "a", answer: .tooOld)]).contains("a release"))
    }

    @Test func anInterruptedRecoveryIsFollowedAndAFinishedOneIsNot() throws {
        var record = RecoveryRecord(id: 7, replacedClusters: ids(1))
        let busy = machine(3, RecoveryStatusResponse(recovery: record, isRecovering: true))
        #expect(try plan([member(2, size: 5), busy]).isUnderWay)
        #expect(refusal([busy], .init(backup: backup)).contains("another recovery"))
        let recovered = {
            [member(1, cluster: 5, size: 1, leader: 1, recovery: record), member(2)]
        }
        #expect(try plan(recovered()).record.id == 7)
        record.finished = true
        #expect(refusal(recovered()).contains("needs no recovery. What 'n2' accept is lost"))
    }

    @Test func aSecondRecoveryStillReplacesTheFirstCluster() throws {
        let record = RecoveryRecord(id: 7, replacedClusters: ids(1))
        let chosen = try plan([member(3, cluster: 5, recovery: record)])
        #expect(!chosen.isUnderWay && chosen.record.replacedClusters == ids(5, 1))
    }

    @Test func theWaitEndsWhenAllThatRespondedVote() {
        let record = RecoveryRecord(id: 7)
        let first = { member(1, cluster: 5, size: $0, leader: 1, recovery: record) }
        var wait = RecoveryWait(
            id: 7, at: "10.0.0.1", after: RecoverySurvey([member(1), machine(2), lost(3)]))
        var progress = wait.progress(RecoverySurvey([first(1), lost(2), lost(3)]))
        #expect(progress == .waiting("'10.0.0.2': unreachable: no route"))
        let second = member(2, cluster: 5, leader: 1)
        progress = wait.progress(RecoverySurvey([first(1), second, lost(3)]))
        #expect(progress == .waiting("'n2': catching up"))
        progress = wait.progress(RecoverySurvey([first(2), second, lost(3)]))
        #expect(progress == .done(members: ["n1", "n2"], missing: ["10.0.0.3"]))
        progress = wait.progress(RecoverySurvey([first(2), second, lost(4), lost(3)]))
        #expect(progress == .done(members: ["n1", "n2"], missing: ["10.0.0.3", "10.0.0.4"]))
        let failed = machine(1, RecoveryStatusResponse(failedID: 7, failure: "no space"))
        progress = wait.progress(RecoverySurvey([failed]))
        #expect(progress == .failed("it was undone: no space"))
        progress = wait.progress(RecoverySurvey([member(1, cluster: 5, leader: 1)]))
        #expect(progress == .waiting("'n1': catching up"), "its store has not applied its log yet")
        progress = wait.progress(RecoverySurvey([member(1, cluster: 5, leader: 1, log: (2, 0))]))
        #expect(progress == .failed("another recovery has taken its place"))
    }
}

import Base
import Placement
import Records
import Scheduling
import Testing
import Wire

private let unit = "a.service"

private func hash(_ text: String) -> UInt64 { Hash64.of(Array(text.utf8)) }

/// An agent with one unit that is active.
private func running() -> AgentHarness {
    var harness = AgentHarness()
    harness.assign(unit)
    harness.run(unit)
    #expect(harness.takeJobs() == ["start a.service"])
    return harness
}

@Suite struct BusErrorTests {
    @Test func aFailedListIsALostConnection() {
        var harness = running()
        harness.listFailure = BusFailure(.unconfirmed, "no reply")
        harness.send(.bus(.changesMissed))
        #expect(harness.log.last?.hasPrefix("lost the connection to systemd: cannot list") == true)
        harness.assign(unit, "[Service]", .held)
        harness.wait(3)
        #expect(harness.connections == 4 && harness.takeJobs() == [])
        #expect(harness.report(unit)?.active == "active")
        harness.listFailure = nil
        harness.wait(1)
        #expect(harness.takeJobs() == ["stop a.service"])
    }

    @Test func aFailedReloadBlocksOnlyTheNewUnitFiles() {
        var harness = running()
        harness.reloadFailure = BusFailure(.rejected, "no space in /run")
        harness.assign("b.service")
        #expect(harness.report("b.service")?.trouble.contains("no space in /run") == true)
        harness.assign(unit, "", .gone)
        #expect(harness.takeJobs() == ["stop a.service"])
        harness.reloadFailure = nil
        harness.wait(1)
        #expect(harness.takeJobs() == ["start b.service"])
    }

    @Test(arguments: [BusFailure.Kind.rejected, .unconfirmed])
    func aFailedStopIsRepeatedAfterAPause(kind: BusFailure.Kind) {
        var harness = running()
        harness.assign(unit, "", .gone)
        harness.fail(unit, kind)
        #expect(harness.takeJobs() == ["stop a.service"])
        harness.wait(5)
        #expect(harness.takeJobs() == ["stop a.service"])
    }

    @Test func aStartThatTookEffectWithoutAReplyIsNotRepeated() {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.fail(unit, .unconfirmed)
        harness.set(unit, "activating", "active")
        harness.wait(60)
        #expect(harness.takeJobs() == ["start a.service"])
        #expect(harness.report(unit)?.condition == .up && harness.report(unit)?.trouble == "")
    }

    @Test func aRejectedUnitFailsAtOnceAndLeavesNoFile() throws {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.fail(unit, .rejected, "Unit a.service has a bad unit file setting.")
        let report = try #require(harness.report(unit))
        #expect(
            report.hash == hash("[Service]") && report.trouble.contains("bad unit file setting"))
        harness.assign(unit, "", .gone)
        harness.fail(unit, .noSuchUnit)
        #expect(harness.files.isEmpty && harness.calls[.deleteReport(unit)] != nil)
    }

    @Test(
        arguments: [Agent.Event.store(.clusterChanged), .savedCluster(isSame: false)],
        [false, true])
    func aRestoredSingletonWaitsForTheLeader(_ restore: Agent.Event, isWithdrawn: Bool) {
        var harness = AgentHarness()
        harness.send(restore)
        harness.assign(unit, "[Service]\n[X-Lifecycle]\nOverlap=no")
        harness.assign("b.service")
        harness.run("b.service")
        harness.wait(5)
        if restore == .store(.clusterChanged) {
            harness.reply(.claimMachineID, .granted(lease: 1, ttl: 10))
        }
        harness.wait(14)
        #expect(harness.takeJobs() == ["start b.service"] && !harness.hasSavedClusterID)
        if isWithdrawn { harness.assign(unit, "", .gone) }
        harness.wait(1)
        #expect(harness.takeJobs().contains("start \(unit)") != isWithdrawn)
        #expect(harness.hasSavedClusterID)
    }

    @Test func aRestoredFileRestartsNoSingletonWhileTheStoreIsUnreachable() {
        var harness = running()
        harness.send(.store(.clusterChanged))
        harness.assign(unit, "[Service]\n[X-Lifecycle]\nOverlap=no")
        harness.wait(60)
        harness.reply(.claimMachineID, .granted(lease: 1, ttl: 10))
        harness.wait(14)
        #expect(harness.takeJobs() == [])
        harness.wait(1)
        #expect(harness.takeJobs() == ["restart \(unit)"])
    }

    @Test func recordsAreWrittenAgainWhenThePreviousLeaseHasExpired() {
        var harness = AgentHarness(registers: false)
        let own = KeyValue(key: SystemKeys.machines + "m1".utf8, value: AgentHarness.record.encoded)
        harness.reply(.readMachines, .pairs([own]))
        harness.send(.store(.update(prefix: AgentHarness.prefix, .snapshot([]))))
        harness.assign(unit)
        harness.run(unit)
        harness.wait(60)
        #expect(harness.republished == [own.key, SystemKeys.report(of: unit, by: "m1")])
    }

    @Test func aLateReplyDoesNotConfirmTheRemovalOfTheNextCopy() {
        var harness = running()
        harness.assign(unit, "", .gone)
        harness.run(unit, through: ["deactivating", "inactive"])
        harness.assign(unit)
        harness.run(unit)
        harness.assign(unit, "", .gone)
        harness.reply(.deleteReport(unit), .done)
        #expect(harness.calls[.deleteAssignment(unit)] == nil)
    }

    @Test func aLateRemovalSparesTheReportOfTheNextAssignment() {
        var harness = running()
        harness.assign(unit, "", .gone)
        harness.run(unit, through: ["deactivating", "inactive"])
        var conditions: [Compare] = []
        if case .transact(let request)? = harness.calls[.deleteReport(unit)] {
            conditions = request.compare
        }
        let removal = AgentHarness.pair(unit, Assignment(target: .gone))
        #expect(
            conditions == [
                Compare(target: .value, key: removal.key, value: removal.value),
                Compare(
                    result: .less, target: .mod, key: removal.key, number: removal.modRevision + 1),
            ])
    }

    @Test func theOldProcessDoesNotPassForARejectedUnitFile() throws {
        var harness = running()
        harness.assign(unit, "[Service]\nType=bad")
        harness.fail(unit, .rejected)
        let report = try #require(harness.report(unit))
        #expect(report.hash == hash("[Service]\nType=bad") && report.condition == .unwell)
    }
}

@Suite struct DataTests {
    @Test(arguments: [("abc", ["start a.service"]), ("earlier", [])])
    func onlyTheMachineWithTheDataStartsTheUnit(id: String, jobs: [String]) {
        var harness = AgentHarness()
        let assignment = Assignment(text: "[Service]", target: .running, machineID: id)
        let event = Event(type: .put, kv: AgentHarness.pair(unit, assignment))
        harness.send(.store(.update(prefix: AgentHarness.prefix, .changes([event]))))
        #expect(harness.takeJobs() == jobs)
    }
}

@Suite struct JobResultTests {
    @Test func aFailedDependencyIsAFailure() throws {
        let text = "[Service]\n[X-Martlet]\nJob=yes\nRetry=1"
        var harness = AgentHarness()
        harness.assign(unit, text)
        for condition in [Placement.Condition.down, .hopeless] {
            harness.run(unit, through: [], failure: "a dependency failed")
            let report = try #require(harness.report(unit))
            #expect(report.condition == condition && report.hash == hash(text))
            #expect(report.trouble.contains("a dependency failed"))
            harness.wait(10)
        }
        #expect(harness.takeJobs() == ["start a.service", "start a.service"])
    }

    @Test(arguments: [[], ["activating", "inactive"]])
    func aOneshotServiceHasEndedWhenItsJobIsDone(path: [String]) {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.run(unit, through: path)
        #expect(harness.report(unit)?.condition == .ended)
        harness.restart()
        #expect(harness.takeJobs() == ["start a.service"])
    }

    @Test func aUnitWhoseJobWaitsHasNotEnded() {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.queue(unit)
        harness.wait(60)
        #expect(harness.report(unit) == nil && harness.takeJobs() == ["start a.service"])
        harness.restart()
        #expect(harness.report(unit) == nil && harness.takeJobs() == ["start a.service"])
    }

    @Test func aRemovalCancelsAJobThatWaits() {
        var harness = AgentHarness()
        harness.assign(unit)
        harness.queue(unit)
        harness.wait(60)
        harness.assign(unit, "", .gone)
        #expect(
            harness.takeJobs() == ["start a.service", "stop a.service"] && !harness.files.isEmpty)
        harness.queue(unit)
        #expect(harness.files.isEmpty)
    }

    @Test func aRetryDoesNotLookLikeASuccessfulEnd() {
        var harness = running()
        harness.set(unit, "failed")
        harness.wait(1)
        // The failed state is reset before the job is queued.
        harness.set(unit, "inactive")
        harness.queue(unit)
        #expect(harness.report(unit)?.condition == .down)
    }

    @Test func aRestartThatKillsTheOldProcessIsNoFailure() {
        var harness = running()
        harness.assign(unit, "[Service]\nNice=1")
        harness.queue(unit)
        harness.set(unit, "deactivating", "failed")
        harness.wait(60)
        harness.set(unit, "activating", "active")
        #expect(
            harness.takeJobs() == ["restart a.service"] && harness.report(unit)?.condition == .up)
    }
}

@Suite struct DependentTests {
    private func harness(_ text: String) -> AgentHarness {
        var harness = running()
        harness.assign("k@a.service", text)
        harness.run("k@a.service")
        _ = harness.takeJobs()
        return harness
    }

    @Test(arguments: ["BindsTo=a.service", "Requires=x.service %i.service", "PartOf=a.service"])
    func aUnitReturnsWithItsDependency(setting: String) {
        var harness = harness("[Unit]\n\(setting)")
        harness.set("k@a.service", "deactivating", "inactive")
        harness.set(unit, "deactivating", "inactive")
        harness.wait(60)
        #expect(harness.takeJobs() == [])
        harness.set(unit, "activating", "active")
        #expect(harness.takeJobs() == ["start k@a.service"])
    }

    @Test func aUnitThatStopsSlowlyReturnsAfterwards() {
        var harness = harness("[Unit]\nBindsTo=docker.service")
        harness.set("k@a.service", "deactivating")
        harness.set("docker.service", "inactive", "active")
        #expect(harness.takeJobs() == [])
        harness.set("k@a.service", "inactive")
        #expect(harness.takeJobs() == ["start k@a.service"])
    }

    @Test(arguments: ["[Service]\nType=oneshot", "[X-Martlet]\nJob=yes"])
    func aUnitThatIsMeantToExitDoesNotRunAgain(section: String) {
        var harness = harness("[Unit]\nRequires=a.service\n\(section)")
        harness.set("k@a.service", "inactive")
        harness.set(unit, "inactive", "active")
        #expect(harness.takeJobs() == [])
    }
}

@Suite struct RestoreTests {
    @Test func aUnitThatTheBackupLacksRunsUntilItIsDestroyed() {
        var harness = running()
        harness.send(.store(.clusterChanged))
        #expect(harness.watches == 2)
        harness.send(.store(.update(prefix: AgentHarness.prefix, .snapshot([]))))
        harness.wait(60)
        #expect(harness.takeJobs() == [] && harness.report(unit)?.condition == .up)
        #expect(
            harness.log.contains { $0.hasPrefix("'a.service' runs here, but the store has no") })
        harness.assign(unit, "", .gone)
        #expect(harness.takeJobs() == ["stop a.service"])
    }
}

@Suite struct SecretTests {
    private let text = "[Service]\n[X-Martlet]\nSecret=key"

    @Test func aStartWaitsForItsSecret() {
        var harness = AgentHarness()
        harness.assign(unit, text)
        #expect(harness.takeJobs() == [])
        harness.reply(.readSecret(unit), .pairs([KeyValue(value: [1])]))
        #expect(harness.takeJobs() == ["start a.service"])
    }

    @Test(arguments: [(StoreReply.pairs([]), "not found"), (.failed(nil, "timeout"), "timeout")])
    func aMissingSecretIsReported(reply: StoreReply, reason: String) {
        var harness = AgentHarness()
        harness.assign(unit, text)
        harness.reply(.readSecret(unit), reply)
        #expect(harness.takeJobs() == [] && harness.report(unit)?.trouble.contains(reason) == true)
    }
}

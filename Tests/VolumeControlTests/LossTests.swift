import Base
import ClusterModel
import Testing
import UnitFiles
import VolumeControl
import Wire

/// What follows the loss of the machine with the current copy, or of the store.
struct LossTests {
    private func afterLoss(_ options: String) -> Bench {
        let bench = Bench(options)
        bench.run()
        bench.apply(.machine("m1", nil))
        bench.run(1)
        return bench
    }

    @Test func timeWithoutStepsDoesNotCountTowardsAPromotion() {
        let bench = afterLoss("Standby=10s promote=1h")
        bench.stall(for: .seconds(300))
        bench.run(55)
        #expect(bench.home == "m1")
        bench.run()
        #expect(bench.home == "m2")
    }

    @Test(arguments: [("Standby=10s promote=1h", true), ("Standby=10s", false)])
    func theProblemAnnouncesAPromotion(_ options: String, _ isAnnounced: Bool) {
        #expect(
            afterLoss(options).problems.map { $0.contains("on 'm2' takes over") } == [isAnnounced])
    }

    @Test func aMachineThatReturnsWithADivergedCopyIsNotReset() {
        let bench = afterLoss("Standby=10s promote=1h")
        bench.run(90)
        #expect(MachineVolumes(on: "m1", bench.view).refusal == nil)
        bench.boot("m1")
        bench.run()
        #expect(
            MachineVolumes(on: "m1", bench.view).refusal?.contains("diverged copy of 'db'") == true)
    }

    @Test func aPromotionNamesTheHostPathsThatStayBehind() throws {
        let start = "ExecStart=\nExecStart=/usr/bin/podman run -v /srv/logs:/logs db"
        let request = try afterLoss("Standby=10s\n[Service]\n" + start).request
        let warnings = request.hostPathWarnings(for: try request.promote(from: nil).0)
        #expect(warnings.map { $0.contains("'/srv/logs' behind on 'm1'") } == [true])
    }

    @Test func onlyAVolumeWithoutAnyCopyIsRestored() {
        #expect(LostVolumePlan(Bench().view) { _ in 7 }.restores.isEmpty)
        let lost = LostVolumePlan(afterLoss("").view) { _ in 7 }
        #expect(lost.restores.map(\.backup) == [7] && lost.failures == [])
        #expect(lost.warnings.map { $0.contains("only cut off") } == [true])
        let copied = LostVolumePlan(afterLoss("Standby=yes").view) { _ in 7 }
        #expect(
            copied.restores.isEmpty
                && copied.failures.map { $0.contains("'m2' has a copy") } == [true])
    }

    @Test func aMissingBackupIsAFailureUnlessNoneWasWanted() {
        let message = "'db' was on 'm1', and has no backup"
        #expect(LostVolumePlan<Int>(afterLoss("").view) { _ in nil }.failures == [message])
        let unwanted = LostVolumePlan<Int>(afterLoss("Backup=no").view) { _ in nil }
        #expect(unwanted.failures == [] && unwanted.warnings == ["warning: \(message)"])
    }

    @Test(
        arguments: [(1, false, false), (2, true, false), (2, false, true)] as [(UInt64, Bool, Bool)]
    )
    func aRestoredStoreStartsNoUnitWhereItsVolumeHasLeft(
        _ cluster: UInt64, _ exists: Bool, _ isHeld: Bool
    ) throws {
        let departure = try #require(
            VolumeDeparture(text: VolumeDeparture(to: "m2", cluster: 1).text))
        let reason = departure.obstacle(
            to: "db.service", using: UnitVolume(.podman, "db"), exists: exists, cluster: cluster)
        #expect(reason?.contains("abandon db --use m2") == (isHeld ? true : nil))
    }
}

import Base
import ClusterModel
import Placement
import Problems
import Records
import Testing
import VolumeControl
import Volumes
import Wire

/// The store was restored from a backup that has generation 5 on m1, and a standby copy on m2.
struct GenerationTests {
    private let bench = Bench("Standby=1h promote=2h")

    init() {
        bench.run()
        setRecord(generation: 5, in: 1)
        bench.cluster = 2
        report("m1", .owned, 5, followers: ["m2"])
        report("m2", .unstamped, exists: false)
    }

    private var record: VolumeRecord { bench.view.volumes!.first { !$0.abandoned }! }

    private func setRecord(generation: UInt64, in cluster: UInt64) {
        var record = record
        record.confirm(generation: generation, in: cluster)
        bench.apply(.volume(record, isStored: true))
    }

    private func report(
        _ name: String, _ tenure: VolumeTenure, _ generation: UInt64 = 0, followers: [String] = [],
        to successor: String = "", exists: Bool = true, unit: String = "db.service"
    ) {
        bench.boot(name)
        var machine = bench.view.machines[name]
        let stamp = VolumeStamp(
            name: "db", kind: .stateDirectory, tenure: tenure, generation: generation,
            followers: followers, cluster: 1, units: [unit], successor: successor, wasFound: true,
            exists: exists)
        machine?.ledger = VolumeLedger(stamps: [stamp], cluster: bench.cluster)
        bench.apply(.machine(name, machine))
    }

    private func abandon(use: String? = nil) throws {
        let change = try Abandonment(
            .init("db", replacement: use), records: bench.view.volumes!,
            machines: bench.view.machines, files: [:])
        for record in change.puts { bench.apply(.volume(record, isStored: true)) }
        bench.run(2)
    }

    @Test func anUnchangedVolumeIsConfirmed() {
        report("m3", .owned, 9, unit: "shop:db.service")
        bench.run()
        #expect(bench.home == "m1" && record.doubt == "" && record.cluster == 2)
        #expect(bench.copies == ["standby m2"])
    }

    /// The backup may be one of an earlier release.
    @Test(arguments: [false, true])
    func thePromotedCopyWinsWhileTheOldMachineIsAway(_ isEarlier: Bool) throws {
        if isEarlier { setRecord(generation: 0, in: 0) }
        bench.apply(.machine("m1", nil))
        report("m2", .owned, 9)
        bench.run(1)
        #expect(bench.home == "m2" && bench.copies == [])
        bench.run()
        #expect(record.doubt == "" && record.generation == 9)
        #expect(bench.problems.contains { $0.contains("was on 'm1', which is offline") })
        report("m1", .owned, 5, followers: ["m2"])
        bench.run(1)
        #expect(bench.tasks["m1"]?.map { $0.action == .retire && $0.protects } == [true])
        #expect(try bench.request.promote(from: "m1").1.role == .diverged)
    }

    @Test func lostWritesAreFoundOnAMachineThatReturnsAfterTheRestore() {
        bench.apply(.machine("m1", nil))
        report("m2", .owned, 9)
        var machine = bench.view.machines["m2"]
        let loss = VolumeLoss(id: 7, data: record.data, machine: "m1", copy: 7, successor: "m2")
        machine?.ledger?.notes = VolumeNotes(losses: [loss], cluster: 1)
        bench.apply(.machine("m2", machine))
        bench.run()
        #expect(bench.problems.contains { $0.contains("only 'm1' can have them") })
        report("m1", .owned, 5, followers: ["m2"])
        bench.run(1)
        #expect(bench.losses.map { $0.cause.contains("those writes are on 'm1'") } == [true])
    }

    @Test func aSilentFollowerIsAwaitedUntilAnOrder() throws {
        bench.apply(.machine("m2", nil))
        bench.run(700)
        #expect(
            bench.problems.contains {
                $0.contains("'m2' has not reported, and may have a newer copy than 'm1'")
            })
        #expect(bench.copies == ["standby m2"] && record.bestMachine == "m1")
        #expect(try !bench.request.isReadyForBackup)
        try abandon(use: "m1")
        #expect(record.doubt == "" && !record.chosen)
        report("m2", .owned, 9)
        bench.run(1)
        #expect(bench.home == "m1" && bench.copies.contains("diverged m2"))
    }

    /// An earlier release leaves a copy without a stamp, or with an outdated one.
    @Test(arguments: [VolumeTenure.owned, .unstamped, .departed])
    func copiesThatCannotBeOrderedAreBothNamed(_ tenure: VolumeTenure) {
        report("m2", tenure, 5)
        bench.run()
        #expect(
            record.doubt.contains("the copy on 'm1' or the copy on 'm2'") && bench.tasks.isEmpty)
        #expect(throws: RequestError.self) { try bench.request.promote(from: "m2") }
    }

    @Test(
        arguments: [(0, ""), (4_400, ""), (5_000, ""), (5_600, ""), (1_000, "m1"), (9_000, "m2")]
            as [(UInt64, String)])
    func onlyAClearlyNewerCopyIsRecommended(_ timeOnM2: UInt64, _ best: String) {
        report("m2", .owned, 5)
        for (name, time) in [("m1", 5_000), ("m2", timeOnM2)] {
            var machine = bench.view.machines[name]
            machine?.inventory?.volumes = [
                VolumeUsage(name: "db", kind: .stateDirectory, modified: time)
            ]
            bench.apply(.machine(name, machine))
        }
        bench.run()
        #expect(record.bestMachine == best)
        #expect(record.doubt.contains("abandon db --use MACHINE") == best.isEmpty)
    }

    @Test func aPromotionDoesNotPassOverTheCopyThatAMoveHasInstalled() throws {
        bench.apply(.machine("m1", nil))
        report("m3", .arrived)
        var machine = bench.view.machines["m3"]
        machine?.ledger?.stamps[0].copy = bench.time
        bench.apply(.machine("m3", machine))
        bench.run()
        bench.submit(try bench.request.promote(from: nil).0)
        bench.run()
        #expect(bench.home == "m1" && record.bestMachine == "m3")
        #expect(
            bench.view.volumeTransfers.operations.contains {
                $0.reason.contains("'m3' has a newer copy")
            })
        try abandon(use: "m3")
        #expect(bench.home == "m3" && record.doubt == "")
    }

    @Test func aRecordWithoutAGenerationIsNotAdoptedWhereItsVolumeHasLeft() {
        setRecord(generation: 0, in: 0)
        report("m1", .departed, to: "m2", exists: false)
        bench.apply(.machine("m2", nil))
        bench.run()
        #expect(record.doubt.contains("it has moved from 'm1' to 'm2'"))
    }

    @Test func aCopyWhoseDepartureWasInterruptedIsSetAside() throws {
        report("m3", .departed, 4, to: "m1")
        bench.run()
        try abandon(use: "m1")
        #expect(bench.copies.contains("diverged m3"))
    }

    @Test func aVolumeOfAnEarlierReleaseGetsItsGenerationBeforeItMoves() throws {
        setRecord(generation: 0, in: 0)
        report("m1", .unstamped)
        bench.changeLeader()
        bench.submit(try bench.request.move(to: "m3"))
        bench.run(10)
        #expect(bench.last?.reason.contains("has yet to get its generation") == true)
        bench.run(60)
        #expect(bench.home == "m3")
    }

    @Test func aVolumeThatMovedWithoutItsUnitIsFollowed() {
        report("m1", .departed, 5, to: "m2", exists: false)
        report("m2", .departed, to: "m3", exists: false)
        report("m3", .arrived)
        bench.run()
        #expect(bench.view.volumes?.map(\.machine) == ["m3"] && record.doubt == "")
    }

    @Test func aRecordOfAnEarlierReleaseIsAdopted() {
        setRecord(generation: 0, in: 0)
        report("m1", .unstamped)
        bench.run()
        #expect(bench.home == "m1" && record.generation > 5 && record.cluster == 2)
    }

    /// Such a machine has only its inventory.
    @Test(arguments: [false, true])
    func aFollowerOfAnEarlierReleaseIsARivalOnlyWithTheVolumeInPlace(_ isInPlace: Bool) {
        bench.boot("m2")
        var machine = bench.view.machines["m2"]
        if isInPlace { machine?.inventory = bench.view.machines["m1"]?.inventory }
        bench.apply(.machine("m2", machine))
        bench.run()
        #expect(bench.home == "m1" && record.doubt.isEmpty != isInPlace && bench.tasks.isEmpty)
    }

    @Test func aMoveToAMachineOfAnEarlierReleaseIsFollowed() {
        var machine = bench.view.machines["m3"]
        machine?.inventory = bench.view.machines["m1"]?.inventory
        bench.apply(.machine("m3", machine))
        report("m1", .departed, 5, to: "m3", exists: false)
        bench.run()
        #expect(bench.home == "m3" && record.doubt == "" && record.generation > 5)
    }

    /// Its record has no generation, and the old machine still has the highest stamp.
    @Test func aPromotionByALeaderOfAnEarlierReleaseIsNotUndone() {
        bench.cluster = 1
        var moved = record
        bench.apply(.volume(moved, isStored: false))
        moved.confirm(generation: 0, in: 0)
        (moved.machine, moved.machineID) = ("m2", "m2")
        bench.apply(.volume(moved, isStored: true))
        report("m1", .owned, 5, followers: ["m2"])
        report("m2", .unstamped)
        bench.run()
        #expect(bench.home == "m2" && record.doubt == "" && record.generation > 5)
    }

    @Test func aVanishedVolumeIsNotCopiedAndCanStartEmptyInPlace() throws {
        report("m1", .owned, 5, exists: false)
        bench.run()
        #expect(bench.problems.contains { $0.contains("has vanished from 'm1'") })
        #expect(try bench.request.promote(from: nil).1.machine == "m2")
        bench.submit(try bench.request.move(to: "m3"))
        bench.run(2)
        #expect(bench.last?.reason.contains("does not exist") == true)
        try abandon()
        #expect(bench.home == "m1" && record.generation > 5)
    }

    @Test func aRestoreKeepsTheStandbyOfAVanishedVolume() throws {
        report("m1", .owned, 5, exists: false)
        bench.run()
        bench.submit(try bench.request.restore([bench.request.volume]))
        bench.run()
        #expect(record.generation > 5 && bench.copies.contains("diverged m2"))
    }

    @Test func theWritesOfAVanishedVolumeAreNotSaidToBeKept() throws {
        report("m1", .owned, 5, exists: false)
        bench.run()
        bench.submit(try bench.request.promote(from: nil).0)
        bench.run()
        #expect(bench.problems.contains { $0.contains("no machine of the cluster has them") })
    }

    @Test func onlyABindingWithoutARecordBeginsAGeneration() throws {
        var table = GrantTable()
        table.cluster = 1
        let known = table.set(record, isStored: true)
        let binding = try #require(known)
        let kept = table.record(for: binding, at: 0, bench.view.machines)
        _ = table.set(record, isStored: false)
        let new = table.record(for: binding, at: 0, bench.view.machines)
        #expect(kept.generation == 5 && new.generation == 6)
    }

    @Test func theQuestionNamesTheUnitsThatStop() {
        #expect(RecoveryNotice(bench.view).lines[1].hasPrefix("'db.service' stops on 'm1'"))
        bench.apply(.machine("m2", nil))
        #expect(RecoveryNotice(bench.view).lines[1].contains("waits until 'm2'"))
    }

    @Test func anAnnouncedRebootDelaysThePromotion() {
        bench.run(60)
        bench.announceReboot(of: "m1")
        bench.apply(.machine("m1", nil))
        bench.run(590)
        #expect(bench.home == "m1")
        bench.run()
        #expect(bench.home == "m2" && record.generation > 5)
    }
}

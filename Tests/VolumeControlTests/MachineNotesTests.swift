import ClusterModel
import Problems
import Testing
import VolumeControl
import Volumes
import Wire

/// The store is restored from a backup that predates a loss.
struct MachineNotesTests {
    private let bench = Bench("Standby=10s", zones: ["a", "a"])

    init() {
        report("m1", "m2")
        bench.run()
    }

    private var diverged: [UInt64] {
        bench.view.volumeTransfers.copies.filter { $0.role == .diverged }.map(\.id)
    }

    /// The machines register with the store, and still have their notes.
    private func report(_ names: String...) {
        for name in names {
            var machine = bench.view.machines[name]
            let stamp = VolumeStamp(name: "db", kind: .stateDirectory, exists: name == bench.home)
            let notes = machine?.ledger?.notes
            machine?.ledger = VolumeLedger(stamps: [stamp], cluster: bench.cluster, notes: notes)
            bench.apply(.machine(name, machine))
        }
    }

    private func empty() {
        var machine = bench.view.machines["m1"]
        machine?.inventory?.volumes[0].lastIntact = bench.time - 1
        machine?.inventory?.volumes[0].beganAgain = bench.time
        bench.apply(.machine("m1", machine))
        bench.run()
    }

    @Test(arguments: [0, 30])
    func theStandbyOfAnEmptiedVolumeIsNotReused(secondsAfterBackup: Int) throws {
        let backup = bench.view.volumeTransfers
        bench.run(secondsAfterBackup)
        empty()
        let (good, causes) = (diverged, bench.losses.map(\.cause))
        try #require(good.count == 1 && causes.count == 1)
        for _ in 0..<2 {
            bench.restore(backup)
            report("m1")
            bench.run(2)
            report("m2")
            bench.run(60)
            #expect(diverged == good && bench.losses.map(\.cause) == causes)
            #expect(bench.copies == ["diverged m2", "standby m2"])
        }
    }

    @Test func aCopyOutlivesTheStandbyThatReplacedItWhileItsMachineWasAway() throws {
        let backup = bench.view.volumeTransfers
        empty()
        let away = bench.view.machines["m2"]
        bench.restore(backup)
        var standby = backup.copies[0]
        (standby.role, standby.cluster) = (.discarded, bench.cluster)
        bench.put(standby)
        bench.apply(.machine("m2", nil))
        report("m1")
        bench.run()
        try #require(bench.copies == ["discarded m2"])
        bench.apply(.machine("m2", away))
        report("m2")
        bench.run()
        #expect(diverged == [standby.id])
    }

    @Test func lostWritesAreReportedAgainUntilTheyArePruned() throws {
        let backup = bench.view.volumeTransfers
        bench.submit(try bench.request.promote(from: "m2").0)
        bench.run()
        let causes = bench.losses.map(\.cause)
        bench.restore(backup)
        try #require(bench.losses == [])
        report("m1", "m2")
        bench.run()
        let losses = bench.losses.filter { $0.kind == .writesLost }
        #expect(losses.count == 1 && losses.map(\.cause) == causes)
        bench.commit(
            try VolumePruning(VolumeAddress("db", namespace: nil), on: nil, in: bench.view).writes)
        bench.run()
        bench.restore(VolumeTransfers())
        report("m1", "m2")
        bench.run()
        #expect(bench.losses == [] && diverged == [])
    }

    @Test func aCopyThatWasPrunedAfterTheBackupIsNotListedAgain() throws {
        empty()
        let backup = bench.view.volumeTransfers
        try #require(diverged.count == 1)
        let pruned = diverged[0]
        bench.commit(
            try VolumePruning(VolumeAddress("db", namespace: nil), on: nil, in: bench.view).writes)
        bench.run()
        for _ in 0..<2 {
            bench.restore(backup)
            report("m1", "m2")
            bench.run()
            #expect(!diverged.contains(pruned))
        }
    }

    @Test func aDivergedCopyThatItsMachineLacksIsNotListed() throws {
        bench.submit(try bench.request.promote(from: "m2").0)
        bench.run()
        let backup = bench.view.volumeTransfers
        try #require(diverged.count == 1)
        bench.missing = diverged
        bench.restore(backup)
        report("m1", "m2")
        bench.run()
        #expect(diverged == [])
        #expect(bench.problems.contains { $0.contains("no machine of the cluster has them") })
    }

    @Test func aDivergedCopyIsNotPromotedBeforeItsMachineHasFoundIt() throws {
        let copy = VolumeCopy(
            id: 1, role: .diverged, data: try bench.request.single, machine: "m2", machineID: "m2",
            cluster: bench.cluster)
        bench.put(copy)
        bench.missing = [copy.id]
        bench.submit(try bench.request.promote(from: "m2").0)
        bench.run()
        #expect(bench.home == "m1" && bench.last?.reason.contains("replaced or deleted") == true)
    }

    @Test func aMachineDeletesNothingBeforeItsNotesAreRecalled() throws {
        empty()
        bench.restore(VolumeTransfers())
        let old = VolumeCopy(
            id: 1, role: .discarded, data: try bench.request.single, machine: "m2",
            machineID: "m2", cluster: bench.cluster)
        bench.put(old)
        bench.run()
        #expect(bench.copies == ["discarded m2"])
        report("m2")
        bench.run(1)
        let tasks = bench.tasks["m2"] ?? []
        #expect(diverged.count == 1 && tasks.map(\.action) == [.discard, .find])
        #expect(tasks.first?.keep.count == 1)
    }

    @Test func whatAnUnfinishedRestoreHasDisplacedIsListed() throws {
        let backup = bench.view.volumeTransfers
        bench.submit(try bench.request.restore(bench.request.single.volumes))
        bench.run(until: .installing)
        let operation = try #require(bench.last)
        bench.restore(backup)
        report("m1", "m2")
        bench.run()
        #expect(diverged == [operation.id + 1])
    }
}

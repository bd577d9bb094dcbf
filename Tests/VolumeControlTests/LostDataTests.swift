import Base
import ClusterModel
import Problems
import Testing
import VolumeControl
import Volumes
import Wire

/// Lost data is a problem until an operator accepts it.
struct LostDataTests {
    private let bench = Bench("Standby=10s promote=1h")

    private var kinds: [Problem.Kind] { bench.losses.map(\.kind) }

    private func history() throws -> LossHistory {
        LossHistory(of: try bench.request.single, bench.view.volumeTransfers)
    }

    private func prune() throws {
        bench.commit(
            try VolumePruning(VolumeAddress("db", namespace: nil), on: nil, in: bench.view).writes)
        bench.run()
    }

    private func empty() {
        var machine = bench.view.machines["m1"]
        machine?.inventory?.volumes[0].lastIntact = bench.time - 1
        machine?.inventory?.volumes[0].beganAgain = bench.time
        bench.apply(.machine("m1", machine))
        bench.run()
    }

    @Test func aPromotionNamesItsSecondsAndOutlivesTheOldDisk() throws {
        bench.run()
        let (copied, crashed) = (bench.view.volumeTransfers.copies[0].time, bench.time)
        bench.apply(.machine("m1", nil))
        bench.run(4_000)
        let loss = try #require(try history().losses.first)
        #expect(loss.since == copied && (crashed...crashed + 15_000_000_000).contains(loss.until))
        try #require(kinds == [.writesLost])
        #expect(
            bench.losses[0].cause.contains(
                "/var/lib/.martlet-copies/db/copy-\(Hex.id(loss.copy))/data"))
        bench.apply(.machine("m1", MachineRecord(id: "installed again")))
        bench.run()
        #expect(
            bench.losses.map { $0.cause.contains("no machine of the cluster has them") } == [true])
        #expect(bench.losses.map(\.command) == ["martlet volume prune db"])
        #expect(try history().holdsRetention)
        try prune()
        #expect(try kinds == [] && !history().holdsRetention)
    }

    @Test func theStandbyOfAnEmptiedVolumeIsSetAsideOnce() throws {
        bench.run()
        let good = bench.view.volumeTransfers.copies[0].id
        empty()
        #expect(bench.copies == ["diverged m2", "standby m3"])
        #expect(bench.losses.map(\.command) == ["martlet volume promote db --from m2"])
        #expect(try bench.request.promote(from: "m2").1.id == good)
        try prune()
        #expect(kinds == [] && bench.copies == ["standby m3"])
        #expect(try history().losses.count == 1)
    }

    @Test(arguments: [false, true])
    func aCopyThatIsFirstToNoticeDoesNotReplaceTheGoodOne(isMove: Bool) throws {
        bench.run()
        let good = bench.view.volumeTransfers.copies[0].id
        bench.freshStarts = [
            VolumeFreshStart(
                volume: try bench.request.volume, lastIntact: 1, beganAgain: bench.time)
        ]
        if isMove { bench.submit(try bench.request.move(to: "m2")) }
        for _ in 0..<30 where kinds == [] { bench.run(1) }
        bench.freshStarts = []
        bench.run()
        #expect(
            bench.view.volumeTransfers.copies.filter { $0.role == .diverged }.map(\.id) == [good])
    }

    @Test func theOriginalDataIsOfferedBeforeWhatReplacedIt() throws {
        bench.apply(.machine("m3", nil))
        bench.run()
        let good = bench.view.volumeTransfers.copies[0].id
        for _ in 0..<2 { empty() }
        #expect(try kinds.count == 2 && bench.request.promote(from: "m2").1.id == good)
    }

    @Test func noCopyIsDeletedWhileTheNewestIsUnknown() throws {
        bench.run()
        bench.submit(try bench.request.promote(from: "m2").0)
        bench.run()
        let id = Hex.id(try #require(try history().losses.first).copy)
        #expect(
            bench.losses.map(\.command) == [
                "martlet volume export db --copy \(id) --output db-\(id).tar"
            ])
        var record = try bench.request.group.records[0]
        record.doubt = "'m3' has not reported"
        bench.apply(.volume(record, isStored: true))
        #expect(bench.losses.map { $0.command.hasPrefix("martlet volume export ") } == [true])
        #expect(throws: RequestError.self) { try prune() }
        #expect(throws: RequestError.self) {
            try VolumeRemoval(VolumeAddress("db", namespace: nil), on: "m1", in: bench.view)
        }
    }

    @Test func aLossWithoutACopyIsNotAcceptedAtTheCostOfAnother() throws {
        bench.run()
        bench.submit(try bench.request.promote(from: "m2").0)
        bench.run()
        bench.put(VolumeLoss(id: 1, kind: .lostWrites, data: try bench.request.single))
        #expect(kinds.count == 2 && !bench.losses.contains { $0.command.contains("prune") })
    }

    @Test func goingBackEndsThatLossAndReportsTheNext() throws {
        bench.run()
        empty()
        bench.submit(try bench.request.promote(from: "m2").0)
        bench.run()
        #expect(bench.home == "m2" && kinds == [.writesLost])
    }

    @Test(arguments: [("Standby=10s", 3), ("", 1)])
    func aVolumeThatKeepsRunningEmptyFillsNoDisk(_ options: String, _ problems: Int) throws {
        bench.submit(options)
        bench.run()
        let first = bench.time - 1
        for _ in 0..<20 { empty() }
        #expect(kinds.count == problems && bench.copies.count <= 4)
        #expect(try history().losses.count == 16 && history().losses[0].since == first)
        try prune()
        #expect(kinds == [])
    }

    @Test func aBackupKnowsOfALossBeforeTheLeader() throws {
        let request = try bench.request
        let found = request.group.losses(from: [
            VolumeFreshStart(volume: request.volume, lastIntact: 5, beganAgain: 9)
        ])
        let history = LossHistory(of: request.single, bench.view.volumeTransfers, found: found)
        #expect(history.holdsRetention && history.losses.map(\.since) == [5])
    }
}

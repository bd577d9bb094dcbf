import Base
import ClusterModel
import Testing
import VolumeControl
import Volumes
import Wire

/// When `promote=` has the standby copy take over, and what the problem says if it does not.
struct PromotionTests {
    private let bench = Bench("Standby=15s promote=2m")

    init() {
        bench.run()
        bench.failing = .sendFrozen
    }

    private func dropOut(for seconds: Int, thenStay online: Int = 0) {
        bench.apply(.machine("m1", nil))
        bench.run(seconds)
        guard online > 0 else { return }
        bench.boot("m1")
        bench.run(online)
    }

    private func says(_ words: String) -> Bool { bench.problems.contains { $0.contains(words) } }

    @Test(arguments: [(45, 5, 2), (20, 10, 4)])
    func theOutagesOfAMachineAddUp(offline: Int, online: Int, outages: Int) {
        for _ in 1..<outages { dropOut(for: offline, thenStay: online) }
        #expect(bench.home == "m1")
        dropOut(for: offline)
        #expect(bench.home == "m2")
        #expect(bench.view.volumeTransfers.operations.count { $0.kind == .promote } == 1)
    }

    @Test func outagesThatAreFarApartDoNot() {
        bench.failing = nil
        for _ in 0..<3 { dropOut(for: 50, thenStay: 300) }
        #expect(bench.home == "m1")
    }

    @Test func anAnnouncedRebootIsNoOutage() {
        dropOut(for: 1)
        bench.announceReboot(of: "m1")
        dropOut(for: 200, thenStay: 5)
        bench.withdrawRebootNotice(of: "m1")
        dropOut(for: 50)
        #expect(bench.home == "m1")
        bench.run(20)
        #expect(bench.home == "m2")
    }

    @Test func aPromotionThatAReturnHasEndedIsRepeatedInTheNextOutage() {
        bench.apply(.machine("m1", nil))
        for _ in 0..<70 where bench.last?.kind != .promote { bench.run(1) }
        #expect(bench.last?.kind == .promote)
        bench.boot("m1")
        bench.run(5)
        #expect(bench.home == "m1")
        dropOut(for: 15)
        #expect(bench.home == "m2")
    }

    @Test func timeInWhichTheUnitWasStoppedDoesNotAgeTheCopy() {
        bench.apply(.machine("m2", nil))
        for _ in 0..<6 { dropOut(for: 45, thenStay: 5) }
        dropOut(for: 100)
        #expect(
            says("no copy will take over by itself: 'm2', which has the standby copy, is offline"))
        bench.boot("m2")
        bench.run(10)
        #expect(bench.home == "m2" && !says("by itself"))
    }

    @Test func aUnitThatHasFailedDoesNotAgeItEither() {
        bench.isHealthy = false
        bench.run(300)
        dropOut(for: 70)
        #expect(bench.home == "m2")
    }

    @Test func aNewLeaderKnowsWhenTheOutageBegan() {
        bench.apply(
            .outages(of: "m1", OutageRecord(beginnings: [Int64(bench.time)], isOffline: true)))
        dropOut(for: 10)
        bench.stall(for: .seconds(600))
        bench.changeLeader()
        bench.run(70)
        #expect(bench.home == "m2")
    }

    @Test func aCopyThatIsTooOldIsNotAnnounced() {
        bench.run(150)
        dropOut(for: 10)
        #expect(says("no copy will take over by itself: the copy on 'm2' may lack the writes"))
        let refusal = bench.last
        bench.run(300)
        #expect(bench.home == "m1" && bench.last == refusal)
        bench.run(4_000)
        #expect(says("no copy will take over") && !says("takes over"))
        bench.boot("m1")
        bench.run(2)
        #expect(!bench.view.volumeTransfers.operations.contains { $0.kind == .promote })
    }

    @Test func aFailedPromotionIsReported() {
        bench.failing = .install
        dropOut(for: 80)
        #expect(says("has failed to take over, and tries again: on 'm2': no space"))
    }
}

import Base
import Placement
import Testing
import UnitFiles

@Suite struct RolloutTests {
    private func policy(_ text: String) throws -> UpdatePolicy {
        var faults: [UnitFault] = []
        let file = UnitFile("[X-Martlet]\nUpdate=\(text)\n")
        let unitSpec = UnitSpec(file, of: try UnitName("w@"), &faults)
        try #require(faults.isEmpty, "\(faults)")
        var update = unitSpec.update
        if !text.contains("healthy") { update.healthy = .seconds(0) }
        return update
    }

    private func second(_ count: UInt64) -> Instant { .zero + .seconds(count) }

    @Test func theNextBeginsWhenTheOneBeforeIsGood() throws {
        var rollout = Rollout(try policy("1"), left: ["1", "2", "3"], begun: [], at: .zero)
        #expect(rollout.step(at: .zero) == ["1"])
        #expect(rollout.step(at: second(1)) == [])
        rollout.see("1", .good, at: second(2))
        #expect(rollout.step(at: second(2)) == ["2"])
        rollout.see("2", .good, at: second(3))
        rollout.drop("3")
        #expect(rollout.step(at: second(3)) == [] && rollout.phase == .done)
    }

    @Test func asManyAtOnceAsThePolicySays() throws {
        let names = (1...7).map(String.init)
        var rollout = Rollout(try policy("3"), left: names, begun: [], at: .zero)
        #expect(rollout.step(at: .zero) == ["1", "2", "3"])
        rollout.see("2", .good, at: second(1))
        #expect(rollout.step(at: second(1)) == ["4"])
    }

    /// Who is up for a moment only has proven nothing.
    @Test func goodIsWhoStaysSo() throws {
        var rollout = Rollout(try policy("1 healthy=10s"), left: ["1", "2"], begun: [], at: .zero)
        _ = rollout.step(at: .zero)
        rollout.see("1", .good, at: second(1))
        #expect(rollout.step(at: second(10)) == [] && rollout.due == second(11))
        rollout.see("1", .coming, at: second(10))
        rollout.see("1", .good, at: second(12))
        #expect(rollout.step(at: second(21)) == [])
        #expect(rollout.step(at: second(22)) == ["2"])
    }

    @Test func theFirstFailureStopsIt() throws {
        var rollout = Rollout(try policy("deadline=1m"), left: ["1", "2"], begun: [], at: .zero)
        _ = rollout.step(at: .zero)
        #expect(rollout.due == second(60))
        #expect(rollout.step(at: second(60)) == [])
        #expect(rollout.phase == .stopped("'1' did not become healthy within 1m"))
        var other = Rollout(try policy("2"), left: ["1", "2", "3"], begun: [], at: .zero)
        _ = other.step(at: .zero)
        other.see("2", .failed("keeps failing"), at: second(1))
        other.see("1", .good, at: second(1))
        #expect(other.step(at: second(1)) == [])
        #expect(other.phase == .stopped("'2' keeps failing") && other.isLeft("3"))
    }

    @Test func canariesWaitForAWord() throws {
        let names = (1...4).map(String.init)
        var rollout = Rollout(
            try policy("parallel=3 canary=2"), left: names, begun: [], at: .zero)
        #expect(rollout.step(at: .zero) == ["1", "2"])
        rollout.see("1", .good, at: .zero)
        #expect(rollout.step(at: .zero) == [] && rollout.phase == .spreading)
        rollout.see("2", .good, at: .zero)
        #expect(rollout.step(at: .zero) == [] && rollout.phase == .asking)
        rollout.say(isApproved: true, isPaused: false)
        #expect(rollout.step(at: .zero) == ["3", "4"])
    }

    @Test func aPauseHoldsTheOthers() throws {
        var rollout = Rollout(try policy("1"), left: ["1", "2"], begun: [], at: .zero)
        _ = rollout.step(at: .zero)
        rollout.say(isApproved: false, isPaused: true)
        rollout.see("1", .good, at: .zero)
        #expect(rollout.step(at: .zero) == [] && rollout.phase == .paused)
        rollout.say(isApproved: false, isPaused: false)
        #expect(rollout.step(at: .zero) == ["2"])
    }

    /// With a surplus, whoever begins anew is covered by one that is good already.
    @Test func aSurplusComesFirst() throws {
        var rollout = Rollout(try policy("surge=1"), left: ["1", "2"], begun: ["3"], at: .zero)
        #expect(rollout.step(at: .zero) == [])
        rollout.see("3", .good, at: .zero)
        #expect(rollout.step(at: .zero) == ["1"])
    }

    @Test func theWayBackIsNotHeldUp() throws {
        var rollout = Rollout(
            try policy("deadline=1m"), left: ["1", "2"], begun: [], isWayBack: true, at: .zero)
        #expect(rollout.step(at: .zero) == ["1"])
        #expect(rollout.step(at: second(60)) == ["2"])
        rollout.see("2", .failed("fails"), at: second(60))
        #expect(rollout.step(at: second(60)) == [] && rollout.phase == .done)
    }
}

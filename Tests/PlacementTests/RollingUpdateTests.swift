import Base
import Placement
import Testing
import UnitFiles

@Suite struct RollingUpdateTests {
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

    @Test func theNextBeginsWhenThePreviousIsHealthy() throws {
        var update = RollingUpdate(
            try policy("1"), outdated: ["1", "2", "3"], updating: [], at: .zero)
        #expect(update.step(at: .zero) == ["1"])
        #expect(update.step(at: second(1)) == [])
        update.observe("1", .healthy, at: second(2))
        #expect(update.step(at: second(2)) == ["2"])
        update.observe("2", .healthy, at: second(3))
        update.drop("3")
        #expect(update.step(at: second(3)) == [] && update.phase == .done)
    }

    @Test func asManyAtOnceAsThePolicySays() throws {
        let names = (1...7).map(String.init)
        var update = RollingUpdate(try policy("3"), outdated: names, updating: [], at: .zero)
        #expect(update.step(at: .zero) == ["1", "2", "3"])
        update.observe("2", .healthy, at: second(1))
        #expect(update.step(at: second(1)) == ["4"])
    }

    /// An instance that is healthy only for a moment has not passed.
    @Test func anInstanceMustStayHealthy() throws {
        var update = RollingUpdate(
            try policy("1 healthy=10s"), outdated: ["1", "2"], updating: [], at: .zero)
        _ = update.step(at: .zero)
        update.observe("1", .healthy, at: second(1))
        #expect(update.step(at: second(10)) == [] && update.due == second(11))
        update.observe("1", .starting, at: second(10))
        update.observe("1", .healthy, at: second(12))
        #expect(update.step(at: second(21)) == [])
        #expect(update.step(at: second(22)) == ["2"])
    }

    @Test func theFirstFailureStopsIt() throws {
        var update = RollingUpdate(
            try policy("deadline=1m"), outdated: ["1", "2"], updating: [], at: .zero)
        _ = update.step(at: .zero)
        #expect(update.due == second(60))
        #expect(update.step(at: second(60)) == [])
        #expect(update.phase == .stopped("'1' did not become healthy within 1m"))
        var other = RollingUpdate(
            try policy("2"), outdated: ["1", "2", "3"], updating: [], at: .zero)
        _ = other.step(at: .zero)
        other.observe("2", .failed("keeps failing"), at: second(1))
        other.observe("1", .healthy, at: second(1))
        #expect(other.step(at: second(1)) == [])
        #expect(other.phase == .stopped("'2' keeps failing") && other.isOutdated("3"))
    }

    @Test func canariesWaitForApproval() throws {
        let names = (1...4).map(String.init)
        var update = RollingUpdate(
            try policy("parallel=3 canary=2"), outdated: names, updating: [], at: .zero)
        #expect(update.step(at: .zero) == ["1", "2"])
        update.observe("1", .healthy, at: .zero)
        #expect(update.step(at: .zero) == [] && update.phase == .inProgress)
        update.observe("2", .healthy, at: .zero)
        #expect(update.step(at: .zero) == [] && update.phase == .awaitingApproval)
        update.set(isApproved: true, isPaused: false)
        #expect(update.step(at: .zero) == ["3", "4"])
    }

    @Test func aPauseHoldsTheOthers() throws {
        var update = RollingUpdate(try policy("1"), outdated: ["1", "2"], updating: [], at: .zero)
        _ = update.step(at: .zero)
        update.set(isApproved: false, isPaused: true)
        update.observe("1", .healthy, at: .zero)
        #expect(update.step(at: .zero) == [] && update.phase == .paused)
        update.set(isApproved: false, isPaused: false)
        #expect(update.step(at: .zero) == ["2"])
    }

    /// With a surplus, each instance that restarts is covered by one that is already healthy.
    @Test func aSurplusComesFirst() throws {
        var update = RollingUpdate(
            try policy("surge=1"), outdated: ["1", "2"], updating: ["3"], at: .zero)
        #expect(update.step(at: .zero) == [])
        update.observe("3", .healthy, at: .zero)
        #expect(update.step(at: .zero) == ["1"])
    }

    @Test func aFailureDoesNotStopARollback() throws {
        var update = RollingUpdate(
            try policy("deadline=1m"), outdated: ["1", "2"], updating: [], isRollback: true,
            at: .zero)
        #expect(update.step(at: .zero) == ["1"])
        #expect(update.step(at: second(60)) == ["2"])
        update.observe("2", .failed("fails"), at: second(60))
        #expect(update.step(at: second(60)) == [] && update.phase == .done)
    }
}

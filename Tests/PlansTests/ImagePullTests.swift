import Base
import ClusterModel
import Testing
import UnitFiles
import Wire

@testable import Plans

/// Waits while a machine pulls an image.
@Suite struct ImagePullTests {
    private static let first = UnitReport(active: "activating", sub: "pulling", pulling: "web:2")
    private static let replacing = UnitReport(active: "active", hash: 1, pulling: "web:2")
    private let change: UnitChange
    private let running = UnitReport(active: "active", hash: stored(service).spec.hash)
    private var view = ClusterView(online: "m1")

    init() throws {
        change = UnitChange(name: try UnitName("a"), old: stored(""), new: stored(service).spec)
        view.store("a.service", service)
    }

    @Test(arguments: [UnitGoal.Kind.started, .restarted], [first, replacing])
    mutating func aPullProlongsTheWait(kind: UnitGoal.Kind, report: UnitReport) {
        var wait = UnitWait([UnitGoal(change, kind)], timeout: nil, at: .zero)
        view.place("a.service", report)
        for now: UInt64 in [0, 5_000] { wait.step(view, at: second(now)) }
        #expect(!wait.isOver(at: second(5_001)))
        #expect(wait.summary == "0 of 1 \(kind); pulling web:2")
        view.place("a.service", running)
        for now: UInt64 in [5_002, 5_005] { wait.step(view, at: second(now)) }
        #expect(wait.isOver(at: second(5_005)) && wait.failure == nil && wait.pulls.isEmpty)
    }

    @Test mutating func aTimeoutNamesTheImage() {
        var wait = UnitWait([UnitGoal(change, .started)], timeout: .seconds(5), at: .zero)
        view.place("a.service", Self.first)
        wait.step(view, at: second(5))
        #expect(wait.isOver(at: second(5)))
        #expect(
            wait.failure?.hasPrefix(
                "'a.service' is not started yet: it is pulling web:2. Timed out")
                == true)
    }

    @Test mutating func aStopDoesNotWaitForAPull() {
        var wait = UnitWait([UnitGoal(change, .stopped)], timeout: nil, at: .zero)
        view.place("a.service", Self.replacing)
        for now: UInt64 in [0, 30] { wait.step(view, at: second(now)) }
        #expect(wait.isOver(at: second(30)))
    }

    @Test mutating func aPullProlongsTheWaitForARollingUpdate() throws {
        var wait = RollingUpdateWait(change, timeout: nil, at: .zero)
        view.place("a.service", Self.replacing)
        _ = wait.step(view, at: second(5_000))
        #expect(!wait.isOver(at: second(5_599)) && wait.isOver(at: second(5_600)))
        #expect(wait.summary == "0 of 1 instance updated; pulling web:2")
        view.place("a.service", running)
        _ = wait.step(view, at: second(5_001))
        #expect(wait.isOver(at: second(5_001)))
        #expect(try wait.outcome() == "1 of 1 instance of 'a.service' updated")
    }

    @Test mutating func aRollingUpdateThatTimesOutNamesTheImage() {
        var wait = RollingUpdateWait(change, timeout: .seconds(5), at: .zero)
        view.place("a.service", Self.replacing)
        _ = wait.step(view, at: second(5))
        #expect(wait.isOver(at: second(5)))
        let message =
            "timed out with 0 of 1 instance of 'a.service' updated; 'a.service' is pulling web:2. "
            + "The update continues; follow it with 'martlet unit update a.service'"
        #expect(throws: PlanRefusal.failed(message)) { try wait.outcome() }
    }
}

import ClusterModel
import Records
import Testing
import Wire

/// What `martlet unit why` says of a unit for which placement finds no other machine.
@Suite struct UnitExplanationTests {
    static let reason = "0/2 machines are available: 2 failed to run the unit repeatedly"

    static func lines(_ report: UnitReport?) -> [String] {
        var view = PlacementQueriesTests.cluster("[Service]\nExecStart=/bin/db\n")
        view.apply(SystemKeys.reports + Array("db.service/m1".utf8), report?.encoded)
        view.apply(.verdict(of: "db.service", Verdict(reason: reason)))
        return view.explanation(of: "db.service").split(separator: "\n").map(String.init)
    }

    @Test(arguments: ["active", "activating", "failed"])
    func aCrashLoopComesFirstInEachOfItsPhases(active: String) {
        var report = UnitReport(active: active, hopeless: active != "active")
        (report.crashLoopSince, report.automaticRestarts) = (1, 6)
        report.lastExit = "exited with status 7"
        let lines = Self.lines(report)
        #expect(lines[0].hasPrefix("'db.service' is in a crash loop on 'm1', and is retried"))
        #expect(lines[1] == "  waits for another machine: \(Self.reason)")
    }

    @Test func aStartThatKeepsFailingComesFirst() {
        var report = UnitReport(active: "inactive", hopeless: true)
        report.trouble = "no secret"
        let lines = Self.lines(report)
        #expect(lines[0] == "'db.service' is assigned to 'm1' but is not running: no secret")
        #expect(lines[1] == "  waits for another machine: \(Self.reason)")
    }

    @Test func withoutAFailureTheReasonComesFirstAndOnce() {
        let (pending, running) = (Self.lines(nil), Self.lines(UnitReport(active: "active")))
        #expect(pending[0] == "'db.service' is pending: \(Self.reason)")
        #expect(running[0].hasPrefix("'db.service' runs on 'm1', and waits for another machine"))
        #expect((pending + running).count { $0.hasSuffix(Self.reason) } == 2)
    }
}

import Base
import ClusterModel
import Problems
import Testing
import Wire

@testable import UnitCommands

struct MachinesReportTests {
    private func view() -> ClusterView {
        var view = ClusterView()
        func note(_ prefix: [UInt8], _ path: String, _ record: some WireMessage) {
            view.apply(prefix + Array(path.utf8), record.encoded)
        }
        note(SystemKeys.machines, "m1", MachineRecord(id: "1", address: "10.0.0.1"))
        note(SystemKeys.machineMarks, "m2", MachineMark(cordoned: true))
        note(
            SystemKeys.units, "web.service",
            DesiredUnitRecord(text: "[Service]\n", target: .launched))
        note(
            SystemKeys.units, "big.service",
            DesiredUnitRecord(text: "[Service]\n", target: .launched))
        note(
            SystemKeys.pendingReasons, "big.service", Verdict(reason: "no machine has 9.0 GB free"))
        view.apply(
            SystemKeys.report(of: "web.service", by: "m1"),
            UnitReport(active: "active", sub: "running").encoded)
        return view
    }

    private let answers = [
        "m1": MachineStatusResponse(
            machine: "m1", load: 125, memory: 1_000, memoryAvailable: 250, processorPressure: 307)
    ]

    private var report: MachinesReport {
        MachinesReport(view(), view().problems(at: .zero), answers)
    }

    private func lines(columns: Int = 100, rows: Int = 40) -> [String] {
        report.lines(columns: columns, rows: rows) { text, _ in text }
    }

    @Test func whoIsAwayAndWhatWaitsIsSaidFirst() {
        #expect(lines()[0] == "1 machine online, 1 offline, 1 of 1 unit active; 2 errors")
        #expect(lines()[1] == "  error: machine 'm2' is offline")
    }

    @Test func machinesSayHowTheyFare() throws {
        let row = try #require(lines().first { $0.hasPrefix("m1") })
        for word in ["ready", "1.25", "75 %", "3.07 %"] { #expect(row.contains(word)) }
        #expect(lines().contains { $0.hasPrefix("m2") && $0.contains("offline") })
        #expect(lines().contains { $0.contains("big.service") && $0.contains("9.0 GB free") })
    }

    @Test func jsonKeepsItsValues() {
        let json = report.json.line
        for value in [#""is":"there""#, #""is":"gone""#, #""is":"waits: no machine"#] {
            #expect(json.contains(value))
        }
    }

    @Test func itFitsTheScreen() {
        for rows in 1...12 {
            let shown = lines(columns: 30, rows: rows)
            #expect(shown.count <= rows)
            #expect(shown.allSatisfy { $0.count <= 30 })
        }
    }
}

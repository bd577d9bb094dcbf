package import Base
package import ClusterModel
internal import ClusterQueries
package import CommandBase
package import Problems
internal import Records
package import Wire

/// The cluster's problems and the load of its machines at one moment.
package struct MachinesReport: LiveReport {
    private let view: ClusterView
    private let problems: [Problem]
    /// What each machine says of itself; nil when it does not answer.
    private let answers: [String: MachineStatusResponse]

    package init(
        _ view: ClusterView, _ problems: [Problem], _ answers: [String: MachineStatusResponse]
    ) {
        self.view = view
        self.problems = problems
        self.answers = answers
    }

    private var online: Int { view.machines.count }

    /// Places of units, and those of them where it runs.
    private var places: (all: Int, up: Int) {
        let all = view.units.flatMap(view.currentLocations)
        return (all.count, all.count { $0.report?.active == "active" })
    }

    /// The units that are not active, for the JSON field that preceded `problems`.
    private var troubles: [(unit: String, machine: String, why: String)] {
        view.units.flatMap { unit -> [(String, String, String)] in
            let failing = view.currentLocations(unit).compactMap {
                place -> (String, String, String)? in
                guard let report = place.report, report.active != "active",
                    place.assignment?.target != .held
                else { return nil }
                let why =
                    report.trouble.isEmpty ? "\(report.active) (\(report.sub))" : report.trouble
                return (unit, place.machine, why)
            }
            guard let reason = view.verdicts[unit]?.reason else { return failing }
            return failing + [(unit, "-", "waits: \(reason)")]
        }
    }

    // MARK: Words

    package func lines(
        columns: Int, rows: Int, _ paint: (String, Terminal.Colour) -> String
    ) -> [String] {
        // Problems get a third of the screen at most.
        var lines =
            [headline] + problems.briefLines(limit: min(max(1, rows / 3), 200)) { text, _ in text }
            + [""]
        let machines = machineLines
        let shown = machines.prefix(max(2, rows - lines.count))
        lines += shown
        if shown.count < machines.count {
            lines[lines.count - 1] = "and \(machines.count - shown.count + 1) more machines"
        }
        return lines.prefix(max(1, rows)).enumerated().map { index, line in
            let cut = String(line.prefix(max(1, columns)))
            return index == 0 ? paint(cut, problems.colour) : cut
        }
    }

    private var headline: String {
        let (all, up) = places
        let offline = view.machineNames.count - online
        return Formatting.count(online, "machine")
            + (offline > 0 ? " online, \(offline) offline" : "")
            + ", \(Formatting.count(up)) of \(Formatting.count(all, "unit")) active"
            + (problems.isEmpty ? "" : "; \(problems.summary)")
    }

    private var machineLines: [String] {
        var table = Table(
            ["MACHINE", "STATE", "UNITS", "LOAD", "MEMORY", "CPU-PRESSURE", "MEMORY-PRESSURE"],
            right: [2, 3, 4, 5, 6])
        for name in view.machineNames {
            let units = Formatting.count(view.units(on: name).count)
            let state = Rendering.stateLabel(name, view)
            guard let answer = answers[name] else {
                table.add([name, state, units, "-", "-", "-", "-"])
                continue
            }
            table.add([
                name, state, units, MachinesReport.hundredths(answer.load),
                "\(MachinesReport.share(answer)) %",
                "\(MachinesReport.hundredths(answer.processorPressure)) %",
                "\(MachinesReport.hundredths(answer.memoryPressure)) %",
            ])
        }
        return table.text.split(separator: "\n").map(String.init)
    }

    private static func hundredths(_ number: UInt32) -> String {
        "\(number / 100).\(number / 10 % 10)\(number % 10)"
    }

    /// Of its memory, what is in use.
    private static func share(_ answer: MachineStatusResponse) -> UInt64 {
        guard answer.memory > 0 else { return 0 }
        return (answer.memory - min(answer.memory, answer.memoryAvailable)) * 100 / answer.memory
    }

    // MARK: JSON

    package var json: JSON {
        Rendering.object([
            ("machines", .array(view.machineNames.map(json))),
            (
                "troubles",
                .array(
                    troubles.map {
                        Rendering.object([
                            ("unit", .string($0.unit)), ("machine", .string($0.machine)),
                            ("is", .string($0.why)),
                        ])
                    })
            ),
        ]).adding(problems.jsonMembers)
    }

    private func json(_ machine: String) -> JSON {
        let answer = answers[machine]
        return Rendering.object([
            ("machine", .string(machine)), ("is", .string(Rendering.state(machine, view))),
            ("state", .string(Rendering.stateLabel(machine, view))),
            ("answers", .bool(answer != nil)), ("reachable", .bool(answer != nil)),
            ("units", .integer(Int64(view.units(on: machine).count))),
            ("load", .number(MachinesReport.hundredths(answer?.load ?? 0))),
            ("memory", .integer(Int64(clamping: answer?.memory ?? 0))),
            ("memory_available", .integer(Int64(clamping: answer?.memoryAvailable ?? 0))),
        ])
    }
}

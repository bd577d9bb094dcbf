internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Records
internal import UnitFiles
internal import Wire

extension ClusterView.JobState {
    /// The corresponding active state of systemd.
    var activeState: String { self == .failed ? "failed" : "inactive" }
}

extension Rendering {
    /// The first seven hex digits of the hash, as in fleetctl.
    static func hash(_ text: String) -> String {
        let digits = String(Hash64.of(Array(text.utf8)), radix: 16)
        return String((String(repeating: "0", count: 16 - digits.utf8.count) + digits).prefix(7))
    }

    static func json(_ unit: String, _ view: ClusterView, saying lines: [String]? = nil) -> JSON {
        let log = lines.map { [("log", JSON.array($0.map { .string($0) }))] } ?? []
        let job = view.jobState(of: unit).map { [("job", JSON.string($0.rawValue))] } ?? []
        let results = view.jobResults(of: unit).map(\.json)
        let finished = results.isEmpty ? [] : [("results", JSON.array(results))]
        return object(
            [
                ("unit", .string(unit)), ("waits", .string(view.verdicts[unit]?.reason ?? "")),
                (
                    "machines",
                    .array(
                        view.currentLocations(unit).map { place in
                            object([
                                ("machine", .string(place.machine)),
                                ("active", .string(place.report?.active ?? "")),
                                ("sub", .string(place.report?.sub ?? "")),
                                ("trouble", .string(place.report?.trouble ?? "")),
                            ])
                        })
                ),
            ] + job + finished + log)
    }

    static func plainText(_ units: [String], _ view: ClusterView) -> String {
        guard !units.isEmpty else {
            return view.units.isEmpty ? "no units found" : "no units match"
        }
        var table = Table(["UNIT", "MACHINE", "ACTIVE", "SUB"])
        for unit in units {
            let places = view.currentLocations(unit)
            for place in places {
                let isUnmanaged = place.assignment == nil && view.desiredState(of: unit) == nil
                table.add([
                    unit, place.machine, place.report?.active ?? "-",
                    (place.report?.sub ?? "-")
                        + (isUnmanaged ? " (no unit file in the cluster)" : ""),
                ])
            }
            if places.isEmpty, let job = view.jobState(of: unit) {
                let result = view.jobResults(of: unit).first
                let reason = TerminalText.escape(result?.reason ?? "")
                table.add([
                    unit, result?.machine ?? "-", job.activeState,
                    job.rawValue + (reason.isEmpty ? "" : " (\(reason))"),
                ])
            } else if places.isEmpty {
                table.add([unit, "-", "pending", view.verdicts[unit]?.reason ?? "-"])
            }
        }
        return table.text
    }

    static func plainText(_ unit: String, _ view: ClusterView) -> String {
        let instances = view.units.filter { (try? UnitName($0))?.template?.description == unit }
        if unit.contains("@."), !instances.isEmpty { return plainText(instances, view) }
        var lines = [unit]
        for place in view.currentLocations(unit) {
            let report = place.report
            let since = report.map { " since \(UTC.text(Instant(nanoseconds: $0.since)))" } ?? ""
            let state = report.map { "\($0.active) (\($0.sub))" } ?? "no status reported yet"
            lines.append("  on \(place.machine): \(state)\(since)")
            if let trouble = report?.trouble, !trouble.isEmpty { lines.append("  \(trouble)") }
            if report?.health == .unproven { lines.append("  its health check does not pass yet") }
        }
        if let reason = view.verdicts[unit]?.reason { lines.append("  pending: \(reason)") }
        if let summary = view.jobSummary(of: unit) { lines.append("  job \(summary)") }
        lines += view.jobDetails(of: unit)
        if lines.count == 1 { lines.append("  not assigned to a machine") }
        return escapedLines(lines)
    }

    static func json(machine name: String, _ view: ClusterView) -> JSON {
        let record = view.machines[name]
        let mark = view.marks[name]
        let labels = (record ?? MachineRecord()).labels(marked: mark)
        return object([
            ("machine", .string(name)), ("there", .bool(record != nil)),
            ("address", .string(record?.address ?? "")),
            ("labels", .array(labels.map { .string("\($0.name)=\($0.value)") })),
            ("cpu", .integer(Int64(record?.cpu ?? 0))),
            ("memory", .integer(Int64(clamping: record?.memory ?? 0))),
            ("cordoned", .bool(mark?.cordoned ?? false)),
            ("draining", .bool(mark?.draining ?? false)),
            ("units", .array(view.units(on: name).map { .string($0) })),
        ])
    }

    /// A machine's state in text output.
    static func stateLabel(_ name: String, _ view: ClusterView) -> String {
        guard view.machines[name] != nil else { return "offline" }
        let mark = view.marks[name]
        if mark?.draining == true {
            return view.toMove(from: name).isEmpty ? "drained" : "draining"
        }
        return mark?.cordoned == true ? "cordoned" : "ready"
    }

    /// A machine's state in JSON.
    static func state(_ name: String, _ view: ClusterView) -> String {
        guard view.machines[name] != nil else { return "gone" }
        let mark = view.marks[name]
        return mark?.draining == true ? "drained" : mark?.cordoned == true ? "cordoned" : "there"
    }

    static func plainText(machinesOf view: ClusterView, versions: [String: String]) -> String {
        guard !view.machineNames.isEmpty else { return "no machines have joined yet" }
        var table = Table(
            ["MACHINE", "ADDRESS", "STATE", "UNITS", "VERSION", "LABELS"], right: [3])
        for name in view.machineNames {
            let record = view.machines[name]
            let labels = (record ?? MachineRecord()).labels(marked: view.marks[name])
            table.add([
                name, record?.address ?? "-", stateLabel(name, view),
                Formatting.count(view.units(on: name).count), versions[name] ?? "-",
                labels.isEmpty
                    ? "-"
                    : labels.map { TerminalText.escape("\($0.name)=\($0.value)") }.joined(
                        separator: ","),
            ])
        }
        return table.text
    }

    static func plainText(machine name: String, _ view: ClusterView) -> String {
        let record = view.machines[name]
        var lines = ["\(name): \(stateLabel(name, view))"]
        if let record {
            lines.append("  address  \(record.address)")
            lines.append("  cpu      \(record.cpu) millicores")
            lines.append("  memory   \(record.memory >> 20) MiB")
        }
        for unit in view.units(on: name) { lines.append("  unit     \(unit)") }
        return escapedLines(lines)
    }
}

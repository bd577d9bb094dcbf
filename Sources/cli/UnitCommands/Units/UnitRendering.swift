internal import Base
internal import ClusterQueries
internal import CommandBase
internal import Fleet
internal import Records
internal import UnitFiles
internal import Wire

extension SchedulerState.JobState {
    /// The corresponding active state of systemd.
    var activeState: String { self == .failed ? "failed" : "inactive" }
}

extension Rendering {
    /// The first seven hex digits of the hash, as in fleetctl.
    static func hash(_ text: String) -> String {
        let digits = String(Hash64.of(Array(text.utf8)), radix: 16)
        return String((String(repeating: "0", count: 16 - digits.utf8.count) + digits).prefix(7))
    }

    static func json(_ unit: String, _ book: SchedulerState, saying lines: [String]? = nil) -> JSON
    {
        let log = lines.map { [("log", JSON.array($0.map { .string($0) }))] } ?? []
        let job = book.jobState(of: unit).map { [("job", JSON.string($0.rawValue))] } ?? []
        let results = book.jobResults(of: unit).map(\.json)
        let finished = results.isEmpty ? [] : [("results", JSON.array(results))]
        return object(
            [
                ("unit", .string(unit)), ("waits", .string(book.pendingReasons[unit] ?? "")),
                (
                    "machines",
                    .array(
                        book.currentLocations(unit).map { place in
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

    static func plainText(_ units: [String], _ book: SchedulerState) -> String {
        guard !units.isEmpty else {
            return book.units.isEmpty ? "no units found" : "no units match"
        }
        var table = Table(["UNIT", "MACHINE", "ACTIVE", "SUB"])
        for unit in units {
            let places = book.currentLocations(unit)
            for place in places {
                let isUnmanaged = place.assignment == nil && book.desiredState(of: unit) == nil
                table.add([
                    unit, place.machine, place.report?.active ?? "-",
                    (place.report?.sub ?? "-")
                        + (isUnmanaged ? " (no unit file in the cluster)" : ""),
                ])
            }
            if places.isEmpty, let job = book.jobState(of: unit) {
                let result = book.jobResults(of: unit).first
                let reason = TerminalText.escape(result?.reason ?? "")
                table.add([
                    unit, result?.machine ?? "-", job.activeState,
                    job.rawValue + (reason.isEmpty ? "" : " (\(reason))"),
                ])
            } else if places.isEmpty {
                table.add([unit, "-", "pending", book.pendingReasons[unit] ?? "-"])
            }
        }
        return table.text
    }

    static func plainText(_ unit: String, _ book: SchedulerState) -> String {
        let instances = book.units.filter { (try? UnitName($0))?.template?.description == unit }
        if unit.contains("@."), !instances.isEmpty { return plainText(instances, book) }
        var lines = [unit]
        for place in book.currentLocations(unit) {
            let report = place.report
            let since = report.map { " since \(UTC.text(Instant(nanoseconds: $0.since)))" } ?? ""
            let state = report.map { "\($0.active) (\($0.sub))" } ?? "no status reported yet"
            lines.append("  on \(place.machine): \(state)\(since)")
            if let trouble = report?.trouble, !trouble.isEmpty { lines.append("  \(trouble)") }
            if report?.health == .unproven { lines.append("  its health check does not pass yet") }
        }
        if let reason = book.pendingReasons[unit] { lines.append("  pending: \(reason)") }
        if let summary = book.jobSummary(of: unit) { lines.append("  job \(summary)") }
        lines += book.jobDetails(of: unit)
        if lines.count == 1 { lines.append("  not assigned to a machine") }
        return escapedLines(lines)
    }

    static func needsInstance(_ template: UnitName) -> String {
        "'\(template)' is a template: specify an instance, such as '\(template.instance(1))'"
    }

    static func reason(_ unit: String, _ book: SchedulerState) -> String {
        let places = book.currentLocations(unit)
        let active = places.first { $0.report?.active == "active" }?.machine
        if let reason = book.pendingReasons[unit] {
            let state = active.map { "runs on '\($0)', and waits for another machine" }
            return "'\(unit)' \(state ?? "is pending"): \(reason)"
        }
        guard let wish = book.desiredState(of: unit) else {
            return places.isEmpty
                ? "'\(unit)' has no unit file in the cluster"
                : "'\(unit)' runs on '\(places[0].machine)' but has no unit file in the cluster. "
                    + "To stop it, run 'martlet unit destroy \(unit)'"
        }
        if wish.target == .inactive { return "'\(unit)' is submitted but not started" }
        if places.isEmpty, let summary = book.jobSummary(of: unit) {
            let verb = book.jobState(of: unit) == .scheduled ? "is" : "has"
            return "'\(unit)' is a job that \(verb) \(summary)"
        }
        if let name = try? UnitName(unit), name.isTemplate {
            return needsInstance(name)
        }
        guard let place = places.first else {
            return "'\(unit)' is not scheduled yet. Check that martlet-scheduler is running"
        }
        if let trouble = place.report?.trouble, !trouble.isEmpty {
            return active == place.machine
                ? "'\(unit)' still runs on '\(place.machine)', despite an error: \(trouble)"
                : "'\(unit)' is assigned to '\(place.machine)' but is not running: \(trouble)"
        }
        if let failing = places.first(where: { $0.report?.hopeless == true }) {
            return "'\(unit)' keeps failing on '\(failing.machine)', and is retried there. "
                + "See 'martlet unit status \(unit)'"
        }
        let machines =
            places.count == 1 ? "'\(place.machine)'" : Formatting.count(places.count, "machine")
        return "'\(unit)' is assigned to \(machines)"
    }

    static func json(machine name: String, _ book: SchedulerState) -> JSON {
        let record = book.machines[name]
        let mark = book.marks[name]
        let labels = (record ?? MachineRecord()).labels(marked: mark)
        return object([
            ("machine", .string(name)), ("there", .bool(record != nil)),
            ("address", .string(record?.address ?? "")),
            ("labels", .array(labels.map { .string("\($0.name)=\($0.value)") })),
            ("cpu", .integer(Int64(record?.cpu ?? 0))),
            ("memory", .integer(Int64(clamping: record?.memory ?? 0))),
            ("cordoned", .bool(mark?.cordoned ?? false)),
            ("draining", .bool(mark?.draining ?? false)),
            ("units", .array(book.units(on: name).map { .string($0) })),
        ])
    }

    /// A machine's state in text output.
    static func stateLabel(_ name: String, _ book: SchedulerState) -> String {
        guard book.machines[name] != nil else { return "offline" }
        let mark = book.marks[name]
        if mark?.draining == true {
            return book.toMove(from: name).isEmpty ? "drained" : "draining"
        }
        return mark?.cordoned == true ? "cordoned" : "ready"
    }

    /// A machine's state in JSON.
    static func state(_ name: String, _ book: SchedulerState) -> String {
        guard book.machines[name] != nil else { return "gone" }
        let mark = book.marks[name]
        return mark?.draining == true ? "drained" : mark?.cordoned == true ? "cordoned" : "there"
    }

    static func plainText(machinesOf book: SchedulerState, versions: [String: String]) -> String {
        guard !book.machineNames.isEmpty else { return "no machines have joined yet" }
        var table = Table(
            ["MACHINE", "ADDRESS", "STATE", "UNITS", "VERSION", "LABELS"], right: [3])
        for name in book.machineNames {
            let record = book.machines[name]
            let labels = (record ?? MachineRecord()).labels(marked: book.marks[name])
            table.add([
                name, record?.address ?? "-", stateLabel(name, book),
                Formatting.count(book.units(on: name).count), versions[name] ?? "-",
                labels.isEmpty
                    ? "-"
                    : labels.map { TerminalText.escape("\($0.name)=\($0.value)") }.joined(
                        separator: ","),
            ])
        }
        return table.text
    }

    static func plainText(machine name: String, _ book: SchedulerState) -> String {
        let record = book.machines[name]
        var lines = ["\(name): \(stateLabel(name, book))"]
        if let record {
            lines.append("  address  \(record.address)")
            lines.append("  cpu      \(record.cpu) millicores")
            lines.append("  memory   \(record.memory >> 20) MiB")
        }
        for unit in book.units(on: name) { lines.append("  unit     \(unit)") }
        return escapedLines(lines)
    }
}

internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Records
internal import UnitFiles
internal import Wire

extension Rendering {
    static func json(machine name: String, _ view: ClusterView) -> JSON {
        let record = view.machines[name]
        let mark = view.marks[name]
        let labels = (record ?? MachineRecord()).labels(marked: mark)
        return object([
            ("machine", .string(name)), ("there", .bool(record != nil)),
            ("online", .bool(record != nil)), ("state", .string(stateLabel(name, view))),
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

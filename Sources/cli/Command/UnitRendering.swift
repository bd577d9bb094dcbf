internal import Base
internal import Fleet
internal import UnitFiles
internal import Wire

/// Units and machines, for people and for programs.
extension UnitBook {
    var machineNames: [String] {
        Set(machines.keys).union(marks.keys).union(places.values.joined().map(\.machine)).sorted()
    }

    func units(on machine: String) -> [String] {
        units.filter { kept($0).contains { $0.machine == machine } }
    }

    /// But for what is to be everywhere.
    func toMove(from machine: String) -> [String] {
        units(on: machine).filter { unit in
            guard let name = try? UnitName(unit), let wish = wish(of: unit) else { return false }
            var faults: [UnitFault] = []
            return !Demand(UnitFile(wish.text), of: name, &faults).isGlobal
        }
    }
}

extension Rendering {
    /// As fleet showed it: seven letters.
    static func hash(_ text: String) -> String {
        let digits = String(Hash64.of(Array(text.utf8)), radix: 16)
        return String((String(repeating: "0", count: 16 - digits.utf8.count) + digits).prefix(7))
    }

    static func json(_ unit: String, _ book: UnitBook, saying lines: [String]? = nil) -> JSON {
        let log = lines.map { [("log", JSON.array($0.map { .string($0) }))] } ?? []
        return object(
            [
                ("unit", .string(unit)), ("waits", .string(book.verdicts[unit] ?? "")),
                (
                    "machines",
                    .array(
                        book.kept(unit).map { place in
                            object([
                                ("machine", .string(place.machine)),
                                ("active", .string(place.report?.active ?? "")),
                                ("sub", .string(place.report?.sub ?? "")),
                                ("trouble", .string(place.report?.trouble ?? "")),
                            ])
                        })
                ),
            ] + log)
    }

    static func words(_ units: [String], _ book: UnitBook) -> String {
        guard !units.isEmpty else {
            return book.units.isEmpty ? "no units run yet" : "none of the units is so"
        }
        var table = Table(["unit", "machine", "active", "sub"])
        for unit in units {
            let places = book.kept(unit)
            for place in places {
                table.add([
                    unit, place.machine, place.report?.active ?? "-", place.report?.sub ?? "-",
                ])
            }
            if places.isEmpty { table.add([unit, "-", "waits", book.verdicts[unit] ?? "-"]) }
        }
        return table.text
    }

    static func words(_ unit: String, _ book: UnitBook) -> String {
        var lines = [unit]
        for place in book.kept(unit) {
            let report = place.report
            let since = report.map { " since \(UTC.text(Instant(nanoseconds: $0.since)))" } ?? ""
            let state = report.map { "\($0.active) (\($0.sub))" } ?? "not heard of yet"
            lines.append("  on \(place.machine): \(state)\(since)")
            if let trouble = report?.trouble, !trouble.isEmpty { lines.append("  \(trouble)") }
        }
        if let reason = book.verdicts[unit] { lines.append("  waits: \(reason)") }
        if lines.count == 1 { lines.append("  nowhere") }
        return lines.joined(separator: "\n")
    }

    static func reason(_ unit: String, _ book: UnitBook) -> String {
        if let reason = book.verdicts[unit] { return "'\(unit)' waits: \(reason)" }
        let places = book.kept(unit)
        guard let wish = book.wish(of: unit) else {
            return places.isEmpty
                ? "nobody wants '\(unit)'"
                : "'\(unit)' runs on '\(places[0].machine)', and nobody has asked for it: it goes on until "
                    + "somebody submits and stops it"
        }
        if wish.target == .inactive { return "'\(unit)' was submitted, and not started" }
        guard let place = places.first else {
            return "'\(unit)' is not placed yet: is martlet-scheduler running?"
        }
        if let trouble = place.report?.trouble, !trouble.isEmpty {
            return "'\(unit)' is for '\(place.machine)', and does not run: \(trouble)"
        }
        return
            "'\(unit)' is on '\(place.machine)', which suits it and was the emptiest of those that did"
    }

    static func json(machine name: String, _ book: UnitBook) -> JSON {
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

    static func state(_ name: String, _ book: UnitBook) -> String {
        guard book.machines[name] != nil else { return "gone" }
        let mark = book.marks[name]
        return mark?.draining == true ? "drained" : mark?.cordoned == true ? "cordoned" : "there"
    }

    static func words(machinesOf book: UnitBook) -> String {
        guard !book.machineNames.isEmpty else { return "no machine has joined yet" }
        var table = Table(["machine", "address", "is", "units", "labels"], right: [3])
        for name in book.machineNames {
            let record = book.machines[name]
            let labels = (record ?? MachineRecord()).labels(marked: book.marks[name])
            table.add([
                name, record?.address ?? "-", state(name, book),
                Spelling.count(book.units(on: name).count),
                labels.isEmpty
                    ? "-" : labels.map { "\($0.name)=\($0.value)" }.joined(separator: ","),
            ])
        }
        return table.text
    }

    static func words(machine name: String, _ book: UnitBook) -> String {
        let record = book.machines[name]
        var lines = ["\(name): \(state(name, book))"]
        if let record {
            lines.append("  address  \(record.address)")
            lines.append("  cores    \(record.cpu) thousandths")
            lines.append("  memory   \(record.memory >> 20) MiB")
        }
        for unit in book.units(on: name) { lines.append("  runs \(unit)") }
        return lines.joined(separator: "\n")
    }
}

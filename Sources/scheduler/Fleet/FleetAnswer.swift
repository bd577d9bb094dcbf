package import Base
internal import UnitFiles
internal import Wire

/// What a client of fleet's API is told.
package struct FleetAnswer: Equatable, Sendable {
    package var status: Int
    /// Nil: there is nothing to say beside the status.
    package var json: JSON?
    /// Which methods there are, where another one was tried.
    package var allowed: [String] = []
    /// For programs that read no JSON: the metrics.
    package var text: String?

    init(_ status: Int, _ json: JSON? = nil) {
        self.status = status
        self.json = json
    }

    init(text: String) {
        status = 200
        self.text = text
    }

    static func error(_ status: Int, _ message: String) -> FleetAnswer {
        FleetAnswer(
            status,
            .object([
                .init(
                    "error",
                    .object([
                        .init("code", .integer(Int64(status))), .init("message", .string(message)),
                    ]))
            ]))
    }

    /// While the store cannot be asked, nothing can.
    package static func unavailable(_ why: String) -> FleetAnswer {
        error(503, "the store cannot be reached: \(why)")
    }
}

extension UnitBook {
    /// As fleet shows a unit.
    func entity(unit name: String) -> JSON? {
        guard let wish = wish(of: name) else { return nil }
        let place = isGlobal(name) ? nil : kept(name).first
        var members: [JSON.Member] = [
            .init("currentState", .string(state(place))),
            .init("desiredState", .string(wish.target.fleetWord)),
        ]
        if let place { members.append(.init("machineID", .string(id(of: place.machine)))) }
        members += [
            .init("name", .string(name)), .init("options", .array(UnitOptions.json(of: wish.text))),
        ]
        return .object(members)
    }

    private func isGlobal(_ name: String) -> Bool {
        guard let unit = try? UnitName(name), let wish = wish(of: name) else { return false }
        var faults: [UnitFault] = []
        return Demand(UnitFile(wish.text), of: unit, &faults).isGlobal
    }

    /// How far it came, which is not whether it is well.
    private func state(_ place: Place?) -> String {
        guard let place, place.report != nil else { return "inactive" }
        return place.assignment?.target == .held ? "loaded" : "launched"
    }

    /// As fleet shows what systemd says of it, one for each machine.
    func states(of name: String) -> [JSON] {
        (places[name] ?? []).compactMap { place in
            guard let report = place.report else { return nil }
            return .object([
                .init("hash", .string(Hex.id(report.hash))),
                .init("machineID", .string(id(of: place.machine))), .init("name", .string(name)),
                .init("systemdActiveState", .string(report.active)),
                .init("systemdLoadState", .string("loaded")),
                .init("systemdSubState", .string(report.sub)),
            ])
        }
    }

    func entity(machine name: String) -> JSON? {
        guard let record = machines[name] else { return nil }
        // fleet knows one value of each name.
        var metadata: [JSON.Member] = []
        for label in record.labels(marked: marks[name]) {
            metadata.removeAll { $0.name == label.name }
            metadata.append(.init(label.name, .string(label.value)))
        }
        return .object([
            .init("id", .string(record.id)), .init("metadata", .object(metadata)),
            .init("primaryIP", .string(record.address)),
        ])
    }

    /// Machines are known to fleet by what /etc/machine-id says.
    func id(of machine: String) -> String {
        machines[machine].map(\.id).flatMap { $0.isEmpty ? nil : $0 } ?? machine
    }

    /// By its id or its name.
    func machine(called text: String) -> String? {
        if machines[text] != nil { return text }
        return machines.keys.sorted().first { machines[$0]?.id == text }
    }

    /// For Prometheus.
    var metrics: String {
        let states = units.flatMap { kept($0) }.compactMap(\.report?.active)
        let counts = Set(states).sorted().map { state in
            "martlet_scheduler_units{state=\"\(state)\"} \(states.count { $0 == state })\n"
        }
        return """
            # HELP martlet_scheduler_machines Machines that are there.
            # TYPE martlet_scheduler_machines gauge
            martlet_scheduler_machines \(machines.count)
            # HELP martlet_scheduler_units_waiting Units that have no machine.
            # TYPE martlet_scheduler_units_waiting gauge
            martlet_scheduler_units_waiting \(verdicts.count)
            # HELP martlet_scheduler_units Units on machines, by what systemd says of them.
            # TYPE martlet_scheduler_units gauge

            """ + counts.joined()
    }
}

extension UnitTarget {
    var fleetWord: String {
        switch self {
        case .inactive: "inactive"
        case .loaded: "loaded"
        case .launched, .unrecognized: "launched"
        }
    }

    init?(fleetWord: String) {
        switch fleetWord {
        case "inactive": self = .inactive
        case "loaded": self = .loaded
        case "launched": self = .launched
        default: return nil
        }
    }
}

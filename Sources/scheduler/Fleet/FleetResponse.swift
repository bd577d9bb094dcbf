package import Base
internal import ClusterModel
internal import Prometheus
internal import UnitFiles
internal import Wire

/// A response of the fleet API.
package struct FleetResponse: Equatable, Sendable {
    package var status: Int
    /// Nil: no JSON body.
    package var json: JSON?
    /// The methods for the `Allow` header of a 405 response.
    package var allowed: [String] = []
    /// A plain-text body, used for the metrics.
    package var text: String?

    init(_ status: Int, _ json: JSON? = nil) {
        self.status = status
        self.json = json
    }

    init(text: String) {
        status = 200
        self.text = text
    }

    static func error(_ status: Int, _ message: String) -> FleetResponse {
        FleetResponse(
            status,
            .object([
                .init(
                    "error",
                    .object([
                        .init("code", .integer(Int64(status))), .init("message", .string(message)),
                    ]))
            ]))
    }

    /// The response to every request while the store is unavailable.
    package static func unavailable(_ why: String) -> FleetResponse {
        error(503, "the store is unavailable: \(why)")
    }
}

extension ClusterView {
    /// The unit in the format of fleet's `Unit` entity.
    func entity(unit name: String) -> JSON? {
        guard let desired = desiredState(of: name) else { return nil }
        let place = isGlobal(name) ? nil : currentLocations(name).first
        var members: [JSON.Member] = [
            .init("currentState", .string(state(place))),
            .init("desiredState", .string(desired.target.fleetWord)),
        ]
        if let place { members.append(.init("machineID", .string(id(of: place.machine)))) }
        members += [
            .init("name", .string(name)),
            .init("options", .array(FleetUnitOptions.json(of: desired.text))),
        ]
        return .object(members)
    }

    private func isGlobal(_ name: String) -> Bool {
        guard let unit = try? UnitName(name), let desired = desiredState(of: name) else {
            return false
        }
        return UnitSpec(desired.text, of: unit).isGlobal
    }

    /// fleet's `currentState`. It says how far the unit was deployed, not whether it is healthy.
    private func state(_ place: UnitLocation?) -> String {
        guard let place, place.report != nil else { return "inactive" }
        return place.assignment?.target == .held ? "loaded" : "launched"
    }

    /// The unit's `UnitState` entities, one for each machine that reports it.
    func states(of name: String) -> [JSON] {
        (locations[name] ?? []).compactMap { place in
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
        // fleet has only one value for each label.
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

    /// fleet identifies a machine by its /etc/machine-id.
    func id(of machine: String) -> String {
        machines[machine].map(\.id).flatMap { $0.isEmpty ? nil : $0 } ?? machine
    }

    /// Finds a machine by name or ID.
    func machine(called text: String) -> String? {
        if machines[text] != nil { return text }
        return machines.filter { $0.value.id == text }.keys.min()
    }

    /// The cluster's metrics in the Prometheus text format.
    var metrics: String {
        let states = units.flatMap { currentLocations($0) }.compactMap(\.report?.active)
        var metrics = Exposition()
        metrics.gauge(
            "martlet_scheduler_machines", .init(machines.count), "Number of registered machines.")
        metrics.gauge(
            "martlet_scheduler_units_waiting", .init(verdicts.count),
            "Number of pending units.")
        metrics.family(
            "martlet_scheduler_units", .gauge,
            "Number of units on machines, by systemd active state.")
        for state in Set(states).sorted() {
            metrics.sample(.init(states.count { $0 == state }), ("state", state))
        }
        return String(decoding: metrics.bytes, as: UTF8.self)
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

internal import UnitFiles

/// Tracks which of a machine's units systemd stops together with another unit.
///
/// systemd propagates a stop along `BindsTo=`, `Requires=`, `Requisite=` and `PartOf=`, but not the
/// start that follows.
struct Dependents: Equatable, Sendable {
    private var dependencies: [String: [String]] = [:]
    private var dependents: [String: [String]] = [:]
    /// Dependencies that were last seen in a state other than active.
    private var down: Set<String> = []

    private static let settings: Set = ["BindsTo", "Requires", "Requisite", "PartOf"]

    /// The units that others depend on.
    var watched: [String] { dependents.keys.sorted() }

    mutating func remove(_ unit: String) {
        for name in dependencies.removeValue(forKey: unit) ?? [] {
            dependents[name]?.removeAll { $0 == unit }
            guard dependents[name]?.isEmpty == true else { continue }
            dependents[name] = nil
            down.remove(name)
        }
    }

    /// A unit that is meant to exit is left out, because it must not run a second time.
    mutating func set(_ unit: String, text: String) {
        remove(unit)
        let file = UnitFile(text)
        let names = file.settings
            .filter { $0.section == "Unit" && Dependents.settings.contains($0.key) }
            .flatMap { $0.value.split(whereSeparator: \.isWhitespace) }
            .map { UnitName.expand(String($0), of: unit) }
        guard !names.isEmpty, !Dependents.exits(file, unit) else { return }
        dependencies[unit] = names
        for name in names { dependents[name, default: []].append(unit) }
    }

    /// Records the state of any unit. Returns its dependents if it has just become active again.
    mutating func update(_ name: String, isUp: Bool) -> [String] {
        guard let units = dependents[name] else { return [] }
        guard isUp else {
            down.insert(name)
            return []
        }
        return down.remove(name) == nil ? [] : units
    }

    private static func exits(_ file: UnitFile, _ unit: String) -> Bool {
        var faults: [UnitFault] = []
        guard let name = try? UnitName(unit), !UnitSpec(file, of: name, &faults).isJob else {
            return true
        }
        let remains = file.value("Service", "RemainAfterExit")?.lowercased() ?? "no"
        return file.value("Service", "Type") == "oneshot"
            && !["1", "yes", "y", "true", "t", "on"].contains(remains)
    }
}

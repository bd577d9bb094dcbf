internal import Base
internal import UnitFiles
package import Wire

/// The change of records by which units give up their data, and start empty or from another copy.
///
/// A unit can only leave a machine with all of its data, and together with the units that it is tied
/// to by `MachineOf=` or by another volume. So the plan covers those too, and lists them.
package struct Abandonment: Equatable, Sendable {
    package struct Request: Equatable, Sendable {
        package var name: String
        /// Empty for the default namespace.
        package var namespace: String
        /// The machine of the copy to give up; needed if there are several.
        package var machine: String?
        /// The machine whose copy the units use from now on; nil to start empty.
        package var replacement: String?

        package init(
            _ name: String, namespace: String = "", machine: String? = nil,
            replacement: String? = nil
        ) {
            self.name = name
            self.namespace = namespace
            self.machine = machine
            self.replacement = replacement
        }
    }

    package enum Refusal: Error, Equatable, Sendable {
        case notFound
        /// The volume is in use on these machines, and none or another was named.
        case whichCopy([String])
        case replacementIsOffline
        case replacementHasNoCopy
        /// A unit of this namespace uses the copy.
        case replacementIsForeign(String)
    }

    /// The records to write, and those to delete. Both are empty if the change was made before.
    package private(set) var puts: [VolumeRecord] = []
    package private(set) var deletions: [VolumeRecord] = []
    /// The records of the data that the units lose. All have the same machine.
    package private(set) var lost: [VolumeRecord] = []

    /// The units that get other data.
    package var units: [String] { Set(puts.map(\.unit)).sorted() }

    /// `files` are the stored unit files, and `machines` those that are online.
    package init(
        _ request: Request, records: [VolumeRecord], machines: [String: MachineRecord],
        files: [String: String]
    ) throws(Refusal) {
        // A sticky unit's data has the unit's name, which can be written in several ways.
        let unit = try? UnitName(
            request.name, of: request.namespace.isEmpty ? nil : request.namespace)
        let named = records.filter {
            $0.namespace == request.namespace
                && $0.name == ($0.kind == .stickyUnit ? unit?.description : request.name)
        }
        guard !named.isEmpty else { throw .notFound }
        let chosen = try Abandonment.copy(among: named.filter { !$0.abandoned }, request)
        let there = records.filter { !$0.abandoned && $0.machine == chosen.first?.machine }
        let affected = Abandonment.closure(of: chosen, among: there, files)
        guard let replacement = request.replacement else {
            lost = affected
            puts = affected.map(\.abandoning)
            return
        }
        let id = try Abandonment.machineID(of: replacement, for: named[0], records, machines)
        // With no copy in use, this takes back an abandonment.
        let moved = affected.isEmpty ? named.filter { $0.machine == replacement } : affected
        bind(moved.isEmpty ? named : moved, to: replacement, id, records)
    }

    private static func copy(
        among current: [VolumeRecord], _ request: Request
    ) throws(Refusal) -> [VolumeRecord] {
        let machines = Set(current.map(\.machine)).sorted()
        let candidates = machines.filter { machine in
            request.machine.map { $0 == machine }
                ?? (machines.count == 1 || machine != request.replacement)
        }
        guard candidates.count == 1 || machines.isEmpty else { throw .whichCopy(machines) }
        return current.filter { $0.machine == candidates.first }
    }

    private static func machineID(
        of name: String, for volume: VolumeRecord, _ records: [VolumeRecord],
        _ machines: [String: MachineRecord]
    ) throws(Refusal) -> String {
        guard let machine = machines[name] else {
            // A decision can be taken back before the machine returns.
            let known = records.first {
                $0.machine == name && $0.volume == volume.volume && $0.namespace == volume.namespace
            }
            guard let known else { throw .replacementIsOffline }
            return known.machineID
        }
        if volume.kind == .podmanVolume, let inventory = machine.inventory, !inventory.truncated,
            !inventory.volumes.contains(where: { $0.volume == volume.volume })
        {
            throw .replacementHasNoCopy
        }
        if let other = records.first(where: {
            $0.machine == name && $0.volume == volume.volume && $0.namespace != volume.namespace
                && !$0.abandoned
        }) {
            throw .replacementIsForeign(other.namespace)
        }
        return machine.id
    }

    private mutating func bind(
        _ moved: [VolumeRecord], to machine: String, _ id: String, _ records: [VolumeRecord]
    ) {
        lost = moved.filter { !$0.abandoned && $0.machine != machine }
        puts = lost.map(\.abandoning)
        var keys: Set<[UInt8]> = []
        let stored = Dictionary(records.map { ($0.key, $0) }) { $1 }
        for var record in moved {
            (record.machine, record.machineID, record.abandoned) = (machine, id, false)
            if keys.insert(record.key).inserted, stored[record.key] != record {
                puts.append(record)
            }
        }
        let volumes = Set(moved.map(\.volume))
        deletions = records.filter {
            $0.abandoned && $0.machine == machine && volumes.contains($0.volume)
                && !keys.contains($0.key)
        }
    }

    /// `records` with all those of the machine that would keep their units on it.
    private static func closure(
        of records: [VolumeRecord], among all: [VolumeRecord], _ files: [String: String]
    ) -> [VolumeRecord] {
        let links = UnitLinks(Set(all.map(\.unit)).sorted(), files)
        let byUnit = Dictionary(grouping: all, by: \.unit)
        let byVolume = Dictionary(grouping: all) { [$0.namespace, "\($0.kind.rawValue)", $0.name] }
        var (result, keys, next) = (records, Set(records.map(\.key)), 0)
        var visited: Set<String> = []
        while next < result.count {
            let record = result[next]
            next += 1
            var tied = byVolume[[record.namespace, "\(record.kind.rawValue)", record.name]] ?? []
            if links.needs(record) {
                tied += links.group(of: record.unit, &visited).flatMap { byUnit[$0] ?? [] }
            }
            result += tied.filter { keys.insert($0.key).inserted }
        }
        return result
    }
}

extension VolumeRecord {
    fileprivate var abandoning: VolumeRecord {
        var record = self
        record.abandoned = true
        return record
    }
}

/// The options of some units, and which units `MachineOf=` ties to them.
private struct UnitLinks {
    private var specs: [String: UnitSpec] = [:]
    private var neighbours: [String: [String]] = [:]

    init(_ units: [String], _ files: [String: String]) {
        var open = units
        while let unit = open.popLast() {
            guard specs[unit] == nil, let name = try? UnitName(unit),
                let text = files.value(ofUnit: unit)
            else { continue }
            let spec = UnitSpec(text, of: name)
            specs[unit] = spec
            for other in spec.machineOf.map(\.description) {
                neighbours[unit, default: []].append(other)
                neighbours[other, default: []].append(unit)
                open.append(other)
            }
        }
    }

    /// False if the unit's file no longer names the volume, so that the unit need not leave for it.
    func needs(_ record: VolumeRecord) -> Bool {
        guard let spec = specs[record.unit], let name = try? UnitName(record.unit) else {
            return true
        }
        return spec.volumes.isEmpty
            ? spec.keepsData : spec.volumes.contains { $0.resolved(for: name) == record.volume }
    }

    /// The unit and those that are tied to it, except those in `visited`, to which it adds them.
    func group(of unit: String, _ visited: inout Set<String>) -> [String] {
        var (group, open) = ([String](), [unit])
        while let member = open.popLast() {
            guard visited.insert(member).inserted else { continue }
            group.append(member)
            open += neighbours[member] ?? []
        }
        return group
    }
}

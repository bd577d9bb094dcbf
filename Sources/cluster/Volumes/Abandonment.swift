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
        /// Its copy is not, or not for long, where a unit would find it.
        case replacementIsAside
        /// A unit of this namespace uses the copy.
        case replacementIsForeign(String)
    }

    /// The records to write, and those to delete. Both are empty if the change was made before.
    package private(set) var puts: [VolumeRecord] = []
    package private(set) var deletions: [VolumeRecord] = []
    /// The records of the data that the units lose. All have the same machine.
    package private(set) var lost: [VolumeRecord] = []
    /// The volume has vanished, so the units stay with their other data and get an empty one.
    package private(set) var startsEmptyInPlace = false

    /// The units that get other data.
    package var units: [String] { Set(puts.map(\.unit)).sorted() }

    /// `files` are the stored unit files, and `machines` those that are online.
    package init(
        _ request: Request, records: [VolumeRecord], machines: [String: MachineRecord],
        files: [String: String], copies: [VolumeCopy] = []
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
        let affected = VolumeTies(there, files).closure(of: chosen)
        guard let replacement = request.replacement else {
            startsEmptyInPlace = chosen.contains { $0.hasVanished(machines) }
            lost = startsEmptyInPlace ? [] : affected
            puts = startsEmptyInPlace ? chosen.map(\.choosing) : affected.map(\.abandoning)
            return
        }
        let isAside = copies.contains {
            $0.machine == replacement && $0.contents.contains(named[0])
                && ($0.place != .aside || $0.role == .previous)
        }
        guard !isAside else { throw .replacementIsAside }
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
            if keys.insert(record.key).inserted,
                stored[record.key] != record || !record.doubt.isEmpty
            {
                puts.append(record.choosing)
            }
        }
        let volumes = Set(moved.map(\.volume))
        deletions = records.filter {
            $0.abandoned && $0.machine == machine && volumes.contains($0.volume)
                && !keys.contains($0.key)
        }
    }
}

extension VolumeRecord {
    fileprivate var choosing: VolumeRecord {
        var record = self
        (record.chosen, record.doubt, record.bestMachine, record.copy) = (true, "", "", 0)
        return record
    }

    fileprivate var abandoning: VolumeRecord {
        var record = self
        (record.abandoned, record.chosen) = (true, false)
        return record
    }
}

internal import UnitFiles
internal import Wire

/// Which volumes of one machine belong together: by a shared unit, or by `MachineOf=`.
struct VolumeTies {
    private let byUnit: [String: [VolumeRecord]]
    private let byVolume: [[String]: [VolumeRecord]]
    private let directories: [VolumeRecord]
    private(set) var specs: [String: UnitSpec] = [:]
    private var neighbours: [String: [String]] = [:]

    init(_ records: [VolumeRecord], _ files: [String: String]) {
        byUnit = Dictionary(grouping: records, by: \.unit)
        byVolume = Dictionary(grouping: records) { [$0.namespace, "\($0.kind.rawValue)", $0.name] }
        directories =
            records.contains { $0.name.contains("/") }
            ? records.filter { $0.kind == .stateDirectory } : []
        var open = byUnit.keys.sorted()
        while let unit = open.popLast() {
            guard specs[unit] == nil, let name = try? UnitName(unit),
                let text = files.value(ofUnit: unit)
            else { continue }
            let spec = UnitSpec(text, of: name).keeping { volume in
                records.contains { $0.volume == volume }
            }
            specs[unit] = spec
            for other in spec.machineOf.map(\.description) {
                neighbours[unit, default: []].append(other)
                neighbours[other, default: []].append(unit)
                open.append(other)
            }
        }
    }

    /// `records` with all those that would keep their units on the machine. A volume that a unit's file
    /// no longer names takes that unit's other volumes along only `forCopy`, and so does a
    /// directory that has another within it.
    func closure(of records: [VolumeRecord], forCopy: Bool = false) -> [VolumeRecord] {
        var (result, keys, next) = (records, Set(records.map(\.key)), 0)
        var visited: Set<String> = []
        while next < result.count {
            let record = result[next]
            next += 1
            var tied = byVolume[[record.namespace, "\(record.kind.rawValue)", record.name]] ?? []
            if forCopy, let volume = record.volume {
                tied += directories.filter { $0.volume?.overlaps(volume) == true }
            }
            if forCopy || needs(record) {
                tied += group(of: record.unit, &visited).flatMap { byUnit[$0] ?? [] }
            }
            result += tied.filter { keys.insert($0.key).inserted }
        }
        return result
    }

    /// False if the unit's file no longer names the volume, so that the unit need not leave for it.
    private func needs(_ record: VolumeRecord) -> Bool {
        guard let spec = specs[record.unit], let name = try? UnitName(record.unit) else {
            return true
        }
        return spec.volumes.isEmpty
            ? spec.keepsData : spec.volumes.contains { $0.resolved(for: name) == record.volume }
    }

    /// The unit and those that are tied to it, except those in `visited`, to which it adds them.
    private func group(of unit: String, _ visited: inout Set<String>) -> [String] {
        var (group, open) = ([String](), [unit])
        while let member = open.popLast() {
            guard visited.insert(member).inserted else { continue }
            group.append(member)
            open += neighbours[member] ?? []
        }
        return group
    }
}

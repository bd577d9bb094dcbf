internal import Base
internal import Wire

/// Records of one kind, sorted by key, with an index by unit.
struct RecordTable<Record: VolumeSetRecord & Equatable & Sendable>: Equatable, Sendable {
    private(set) var all: [Record] = []
    private var byUnit: [String: [[UInt8]: Record]] = [:]

    mutating func apply(_ key: [UInt8], _ value: [UInt8]?) {
        let index = all.partition { !$0.key.lexicographicallyPrecedes(key) }
        if index < all.count, all[index].key == key {
            for unit in all.remove(at: index).contents.units {
                byUnit[unit]?[key] = nil
                if byUnit[unit]?.isEmpty == true { byUnit[unit] = nil }
            }
        }
        guard let value, let record = try? Record(decoding: value.span), record.key == key else {
            return
        }
        all.insert(record, at: index)
        for unit in record.contents.units { byUnit[unit, default: [:]][key] = record }
    }

    /// Those that are about the same data, sorted by key.
    func related(to data: VolumeSet) -> [Record] {
        var found: [[UInt8]: Record] = [:]
        for unit in data.units { found.merge(byUnit[unit] ?? [:]) { first, _ in first } }
        return found.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map(\.value).filter {
            $0.contents.overlaps(data)
        }
    }
}

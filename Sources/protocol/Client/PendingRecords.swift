/// The desired values of a set of keys, and which of them still have to be written. Only the latest
/// value of each key is kept.
package struct PendingRecords: Equatable, Sendable {
    package typealias Record = (key: [UInt8], value: [UInt8]?)

    private var wanted: [[UInt8]: [UInt8]] = [:]
    private var open: Set<[UInt8]> = []

    package init() {}

    package var isSettled: Bool { open.isEmpty }

    /// Sets the desired value; nil deletes the key.
    package mutating func set(_ key: [UInt8], _ value: [UInt8]?) {
        guard wanted[key] != value || value == nil else { return }
        wanted[key] = value
        open.insert(key)
    }

    /// Records that the store has one of our keys. If it is not desired, it is left from an earlier
    /// run and will be deleted.
    package mutating func found(_ key: [UInt8]) {
        if wanted[key] == nil { open.insert(key) }
    }

    /// Records that the key is missing from the store.
    package mutating func missed(_ key: [UInt8]) {
        if wanted[key] != nil { open.insert(key) }
    }

    /// Records that the lease has expired with all its keys.
    package mutating func markAllPending() { open.formUnion(wanted.keys) }

    /// The next batch to write, in key order.
    package func next() -> [Record] {
        open.sorted { $0.lexicographicallyPrecedes($1) }.prefix(Limits.records)
            .map { ($0, wanted[$0]) }
    }

    /// Marks a batch as written. Keys that changed since then stay pending.
    package mutating func markWritten(_ lines: [Record]) {
        for line in lines where wanted[line.key] == line.value { open.remove(line.key) }
    }
}

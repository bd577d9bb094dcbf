internal import Base
internal import Wire

/// The assignments that a leader has written, and that its watch has not delivered yet.
///
/// A slow watch may deliver one after the leader has replaced it. The leader would then count the
/// ports and the capacity of a unit file that the machine no longer has.
struct AssignmentEchoes {
    /// By key, the hashes of the values, oldest first.
    private var awaited: [[UInt8]: [UInt64]] = [:]

    mutating func expect(_ write: Operation?) {
        guard case .put(let put)? = write?.operation else { return }
        awaited[put.key, default: []].append(Hash64.of(put.value))
    }

    /// Notes a value from the watch, and returns whether the leader has written another one since.
    mutating func isSuperseded(_ pair: KeyValue) -> Bool {
        guard let hashes = awaited[pair.key],
            let index = hashes.firstIndex(of: Hash64.of(pair.value))
        else { return false }
        awaited[pair.key] = index + 1 == hashes.count ? nil : Array(hashes[(index + 1)...])
        return hashes[index] != hashes.last
    }
}

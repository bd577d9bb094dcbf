internal import Base
internal import ClusterModel
internal import Wire

/// The leader's count of each machine's recent outages. It is stored, because the machine that keeps
/// dropping out may be the leader's own.
struct OutageLog: Equatable, Sendable {
    private(set) var records: [String: OutageRecord]
    private var unwritten: Set<String> = []

    init(_ stored: [String: OutageRecord] = [:]) { records = stored }

    /// `lost` has the machines whose being offline is an error.
    mutating func observe(lost: Set<String>, in view: ClusterView, at now: Instant) {
        let names = lost.union(records.keys).sorted()
        let known = Set(names.isEmpty ? [] : view.machineNames)
        for name in names {
            var record = records[name] ?? OutageRecord()
            if view.machines[name] != nil {
                record = OutageRecord(beginnings: record.recent(at: now))
            } else if lost.contains(name), !record.isOffline {
                let all = record.recent(at: now) + [Int64(clamping: now.nanoseconds)]
                record = OutageRecord(beginnings: all.suffix(Limits.keptOutages), isOffline: true)
            }
            let next = known.contains(name) && !record.beginnings.isEmpty ? record : nil
            if exchange(&records[name], with: next) != next { unwritten.insert(name) }
        }
    }

    mutating func takeWrites() -> [Operation] {
        let names = unwritten.sorted().prefix(Limits.batch)
        unwritten.subtract(names)
        return names.map { .write(SystemKeys.outages + Array($0.utf8), records[$0]?.encoded) }
    }

    mutating func writeFailed(of machine: String) { unwritten.insert(machine) }
}

extension OutageRecord {
    /// A beginning far in the future is from a leader with a wrong clock.
    func recent(at now: Instant) -> [Int64] {
        beginnings.filter {
            let time = Instant(nanoseconds: UInt64(clamping: $0))
            return max(now.since(time), time.since(now)) < Limits.outageWindow
        }
    }

    /// For a machine that is offline, the outages that came shortly before this one.
    func earlier(at now: Instant) -> Int {
        isOffline ? beginnings.count - 1 : recent(at: now).count
    }
}

internal import Base
package import Wire

/// The records of proto/omaha.proto, with counts of the clients by group and version.
package struct OmahaDatabase: Sendable {
    /// The clients of a group that were offered one version.
    package struct Tally: Equatable, Sendable {
        package var offered = 0
        /// These have installed it, and are not known to run it yet.
        package var installed = 0
        package var updated = 0
        package var failed = 0
    }

    package private(set) var applications: [String: OmahaApplication] = [:]
    /// By "APP/GROUP", with the mod revision.
    private(set) var stages: [String: (record: OmahaStageRecord, revision: Int64)] = [:]
    /// By "APP/MACHINE".
    package private(set) var instances: [String: OmahaInstance] = [:]
    private var tallies: [[String]: Tally] = [:]
    /// The clients in the state `installed`, by the key of their tally and then as in `instances`.
    private(set) var awaited: [[String]: [String: AwaitedClient]] = [:]
    /// Instances that have changed here and are not written yet.
    private var unwritten: Set<String> = []
    /// Instances whose write has been sent. Its echo is older than what is here.
    private var written: [String: Int] = [:]

    package init() {}

    /// `value` is nil for a deleted key.
    package mutating func apply(_ pair: KeyValue, _ value: [UInt8]?) {
        func name(after prefix: [UInt8]) -> String? {
            pair.key.starts(with: prefix)
                ? String(decoding: pair.key.dropFirst(prefix.count), as: UTF8.self) : nil
        }
        if let id = name(after: OmahaKeys.instances) {
            if let count = written.removeValue(forKey: id), count > 1 { written[id] = count - 1 }
            guard !unwritten.contains(id), written[id] == nil else { return }
            set(
                id, value.flatMap { try? OmahaInstance(decoding: $0.span) },
                revision: pair.modRevision)
        } else if let id = name(after: OmahaKeys.stages) {
            stages[id] = value.flatMap { try? OmahaStageRecord(decoding: $0.span) }.map {
                ($0, pair.modRevision)
            }
        } else if let id = name(after: OmahaKeys.applications) {
            applications[id] = value.flatMap { try? OmahaApplication(decoding: $0.span) }
        }
    }

    package func tally(_ application: String, _ group: String, _ version: String) -> Tally {
        tallies[[application, group, version]] ?? Tally()
    }

    /// The group's progress with this version; nil before it has begun.
    package func stage(_ application: String, _ group: String, _ version: String)
        -> OmahaStageRecord?
    {
        stages["\(application)/\(group)"].flatMap { $0.record.version == version ? $0.record : nil }
    }

    mutating func change(_ id: String, to instance: OmahaInstance?) {
        set(id, instance, revision: nil)
        unwritten.insert(id)
    }

    private mutating func set(_ id: String, _ instance: OmahaInstance?, revision: Int64?) {
        if let old = instances[id], let key = tallyKey(old, id) {
            count(old, key, -1)
            awaited[key]?[id] = nil
            if awaited[key]?.isEmpty == true { awaited[key] = nil }
        }
        instances[id] = instance
        guard let instance, let key = tallyKey(instance, id) else { return }
        count(instance, key, 1)
        guard instance.state == .installed else { return }
        awaited[key, default: [:]][id] = AwaitedClient(
            seen: instance.seen, isSilent: instance.silent, revision: revision)
    }

    private func tallyKey(_ instance: OmahaInstance, _ id: String) -> [String]? {
        instance.target.isEmpty
            ? nil : [String(id.prefix { $0 != "/" }), instance.group, instance.target]
    }

    private mutating func count(_ instance: OmahaInstance, _ key: [String], _ step: Int) {
        var tally = tallies[key] ?? Tally()
        tally.offered += step
        if instance.state == .installed { tally.installed += step }
        if instance.state == .updated { tally.updated += step }
        if instance.state == .failed { tally.failed += step }
        tallies[key] = tally.offered == 0 ? nil : tally
    }

    /// Takes up to `limit` changed instances for one transaction. If that fails, call `writeFailed`.
    package mutating func takeWrites(limit: Int) -> (ids: [String], request: TxnRequest) {
        let ids = (0..<limit).compactMap { _ in unwritten.popFirst() }
        let operations = ids.map { id in
            let key = OmahaKeys.instances + Array(id.utf8)
            guard let instance = instances[id] else {
                return Operation(operation: .deleteRange(DeleteRangeRequest(key: key)))
            }
            written[id, default: 0] += 1
            return Operation(operation: .put(PutRequest(key: key, value: instance.encoded)))
        }
        return (ids, TxnRequest(success: operations))
    }

    package mutating func writeFailed(_ ids: [String]) {
        for id in ids { written[id] = nil }
        unwritten.formUnion(ids)
    }

    /// Forgets the clients that have been silent for long.
    package mutating func expire(at time: UInt64) {
        for (id, _) in instances.filter({ $0.value.seen + Limits.retention < time }) {
            change(id, to: nil)
        }
    }
}

internal import Base
internal import MVCC
internal import Wire

/// Keeps the cluster version from rising while a member may still return to an older release.
///
/// It reads the records of proto/update.proto. A member whose machine has none, as on Debian or in a
/// new cluster, holds nothing.
struct VersionHold {
    private typealias Machine = (name: String, record: UpdateRecord)

    private var rollout: ReleaseRollout?
    private var machines: [Machine] = []

    init(_ state: borrowing MVCC, members: [Member]) {
        rollout = Self.read(SystemKeys.releaseRollout, in: state)
        for member in members {
            if let machine = Self.machine(of: member, in: state) { machines.append(machine) }
        }
        precondition(machines.count <= members.count, "a member runs on one machine")
    }

    /// Whether the machine of any member has an update record.
    var hasRecords: Bool { !machines.isEmpty }

    /// Why the cluster must stay below `version`, to follow "waiting for"; nil if it may rise.
    func reason(against version: ClusterVersion) -> String? {
        precondition(version > .first, "no cluster is below the first version")
        precondition(version <= .newest, "only a known version is proposed")
        if let rollout, rollout.phase != .finished, rollout.phase != .aborted {
            return "the rollout of version \(rollout.version) to end"
        }
        for (name, record) in machines {
            guard record.confirmed else { return "'\(name)' to confirm its boot" }
            guard record.staged.isEmpty else {
                return "'\(name)' to boot version \(record.staged) or withdraw it"
            }
            // The member supports more than its machine's record says, so the record is from
            // before its restart, and this boot may be a trial.
            let known = record.releases.first { $0.version == record.version }?.clusterVersions
            if let known, known.highest < version.rawValue {
                return "martlet-update on '\(name)' to report the release that it runs"
            }
        }
        return nil
    }

    /// A member belongs to the machine of its name, or else to the one that has its address.
    private static func machine(of member: Member, in state: borrowing MVCC)
        -> Machine?
    {
        let prefix = SystemKeys.updateRecords
        precondition(prefix.first == SystemKeys.first, "update records are system keys")
        if let record: UpdateRecord = read(prefix + Array(member.name.utf8), in: state) {
            return (member.name, record)
        }
        guard let colon = member.peerAddress.lastIndex(of: ":") else { return nil }
        let host = member.peerAddress[...colon]
        precondition(host.last == ":", "the colon keeps 10.0.0.1 from matching 10.0.0.11")
        var found: Machine?
        _ = try? state.range(RangeQuery(.prefix(prefix), counted: false)) { key, value, _ in
            precondition(key.count >= prefix.count, "a key begins with its range's prefix")
            guard let record = try? UpdateRecord(decoding: value), record.address.hasPrefix(host)
            else { return true }
            found = (String(decoding: key.array.dropFirst(prefix.count), as: UTF8.self), record)
            return false
        }
        return found
    }

    private static func read<Message: WireMessage>(_ key: [UInt8], in state: borrowing MVCC)
        -> Message?
    {
        state.get(key.span).flatMap { try? Message(decoding: $0.value.span) }
    }
}

internal import Base
package import Wire

/// A copy of the store's records that updates depend on; see proto/update.proto.
package struct UpdateCluster: Equatable, Sendable {
    package static let prefixes = [SystemKeys.updates, SystemKeys.reboots, SystemKeys.machines]

    package var records: [String: UpdateRecord] = [:]
    package var rollout: ReleaseRollout?
    /// The mod revision of the rollout; 0 if there is none.
    package var rolloutRevision: Int64 = 0
    /// A worker sees only its own entry in these two.
    package var locks: [String: RebootRecord] = [:]
    package var online: [String: MachineRecord] = [:]

    package init() {}

    /// `value` is nil for a deleted key.
    package mutating func apply(_ pair: KeyValue, _ value: [UInt8]?) {
        func name(after prefix: [UInt8]) -> String? {
            pair.key.starts(with: prefix)
                ? String(decoding: pair.key.dropFirst(prefix.count), as: UTF8.self) : nil
        }
        if pair.key == SystemKeys.releaseRollout {
            rollout = value.flatMap { try? ReleaseRollout(decoding: $0.span) }
            rolloutRevision = value == nil ? 0 : pair.modRevision
        } else if let name = name(after: SystemKeys.updateRecords) {
            records[name] = value.flatMap { try? UpdateRecord(decoding: $0.span) }
        } else if let name = name(after: SystemKeys.reboots) {
            locks[name] = value.flatMap { try? RebootRecord(decoding: $0.span) }
        } else if let name = name(after: SystemKeys.machines) {
            online[name] = value.flatMap { try? MachineRecord(decoding: $0.span) }
        }
    }

    /// Drops everything under one of `prefixes`, before it is read again.
    package mutating func removeAll(under prefix: [UInt8]) {
        switch prefix {
        case SystemKeys.reboots: locks = [:]
        case SystemKeys.machines: online = [:]
        default: (records, rollout, rolloutRevision) = ([:], nil, 0)
        }
    }

    /// The rollout, unless it has finished or was aborted.
    package var activeRollout: ReleaseRollout? {
        rollout.flatMap { $0.phase == .finished || $0.phase == .aborted ? nil : $0 }
    }

    /// The machines whose record passes the test, by name.
    package func machines(where isIncluded: (UpdateRecord) -> Bool) -> [String] {
        records.filter { isIncluded($0.value) }.keys.sorted()
    }

    /// A rollout leaves the others until the end, so that the loss of a machine does not stop it.
    func isAvailable(_ machine: String) -> Bool {
        online[machine] != nil && records[machine]?.hold.isEmpty == true
    }

    /// The machines that may reboot or are being drained for it, by name.
    package var lockHolders: [String] {
        locks.filter { $0.value.granted != 0 || !$0.value.reason.isEmpty }.keys.sorted()
    }

    /// Stores `changed`, unless another client has changed the rollout first.
    package func replacingRollout(with changed: ReleaseRollout) -> TxnRequest {
        let put = PutRequest(key: SystemKeys.releaseRollout, value: changed.encoded)
        return TxnRequest(
            compare: [Compare(target: .mod, key: put.key, number: rolloutRevision)],
            success: [Operation(operation: .put(put))])
    }
}

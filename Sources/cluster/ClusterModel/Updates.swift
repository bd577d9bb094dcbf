package import Wire

/// Updates of the operating system; see proto/update.proto.
extension ClusterView {
    /// The rollout, unless it has finished or was aborted.
    package var activeRollout: ReleaseRollout? {
        releaseRollout.flatMap { $0.phase == .finished || $0.phase == .aborted ? nil : $0 }
    }

    /// The machines whose record passes the test, by name.
    package func machines(where isIncluded: (UpdateRecord) -> Bool) -> [String] {
        updateRecords.filter { isIncluded($0.value) }.keys.sorted()
    }

    /// A rollout leaves the others until the end, so that the loss of a machine does not stop it.
    package func isAvailable(_ machine: String) -> Bool {
        machines[machine] != nil && updateRecords[machine]?.hold.isEmpty == true
    }

    /// The machines that may reboot or are being drained for it, by name.
    package var lockHolders: [String] {
        rebootLocks.filter { $0.value.granted != 0 || !$0.value.reason.isEmpty }.keys.sorted()
    }

    /// Stores `changed`, unless another client has changed the rollout first.
    package func replacingRollout(with changed: ReleaseRollout) -> TxnRequest {
        let put = PutRequest(key: SystemKeys.releaseRollout, value: changed.encoded)
        return TxnRequest(
            compare: [Compare(target: .mod, key: put.key, number: rolloutRevision)],
            success: [Operation(operation: .put(put))])
    }
}

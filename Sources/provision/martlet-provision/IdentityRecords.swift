import Client
import Join
import Wire

/// Writes the records that bind names to keys, and revokes the key that had the name before.
struct IdentityRecords {
    let client: Client
    let trust: TrustFollower

    /// Fails if the store no longer has `record`.
    func write(_ identity: Identity, of machine: String, replacing record: KeyValue?) -> Action {
        let key = Identity.key(of: machine)
        var request = TxnRequest(
            compare: [Compare(target: .mod, key: key, number: record?.modRevision ?? 0)],
            success: [Operation(operation: .put(PutRequest(key: key, value: identity.encoded)))])
        if let old = record.flatMap({ Identity(decoding: $0.value) }),
            old.publicKey != identity.publicKey
        {
            let authorities = try? trust.trust()?.authorities
            request.success.append(
                Revocation(of: machine, old, in: authorities, at: MachineFiles.now).put)
        }
        var isWritten = false
        let write = storeCall { [client] in
            client.transact(request, $0, then: $1)
        } use: {
            isWritten = $0.succeeded
        }
        let check: Action = { $0(isWritten ? nil : .transient("the name was requested twice")) }
        return { inOrder([write, check], $0) }
    }

    /// Writes the record, unless the name has this key already.
    func confirm(_ identity: Identity, of machine: String) -> Action {
        var record: KeyValue?
        let read = storeCall {
            client.range(RangeRequest(key: Identity.key(of: machine)), $0, then: $1)
        } use: {
            record = $0.kvs.first
        }
        let correct: Action = { done in
            let known = record.flatMap { Identity(decoding: $0.value) }
            guard known?.publicKey != identity.publicKey else { return done(nil) }
            write(identity, of: machine, replacing: record)(done)
        }
        return { inOrder([read, correct], $0) }
    }
}

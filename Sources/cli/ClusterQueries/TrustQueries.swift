internal import Base
internal import Client
internal import ClusterModel
package import CommandBase
internal import EventLoop
package import Join
package import Records
package import Wire

/// The cluster's CAs and revocations; see `MachineTrust`.
package struct TrustQueries {
    private let session: CommandContext

    package init(_ session: CommandContext) { self.session = session }

    /// Nil if the CA has never been rotated.
    package func authorities() throws(CommandError) -> Authorities? {
        try session.readKey(SystemKeys.authorities, "read the cluster's CAs").flatMap {
            Authorities(decoding: $0.value)
        }
    }

    /// What goes with the deletion of a machine's identity, which is `record`.
    package func revocationWrites(of machine: String, _ record: KeyValue?) throws(CommandError)
        -> [GuardedWrite]
    {
        guard let identity = record.flatMap({ Identity(decoding: $0.value) }) else { return [] }
        let now = Int64(Loop.wallClock.nanoseconds / 1_000_000_000)
        let report = TrustReport.key(of: machine)
        return [
            try write(Revocation(of: machine, identity, in: try authorities(), at: now)),
            GuardedWrite(key: report, operation: .delete(report)),
        ]
    }

    /// Warns if the revocation will push another one off the list.
    package func write(_ revocation: Revocation) throws(CommandError) -> GuardedWrite {
        if try count(SystemKeys.revocations, "count the revocations") >= Revocation.limit {
            session.note(
                "warning: the cluster keeps \(Revocation.limit) revocations, so the oldest one is dropped. "
                    + "'martlet cluster rotate-ca' makes them all unnecessary")
        }
        return GuardedWrite(key: revocation.key, operation: revocation.put)
    }

    /// Whether machines have joined through martlet-provision, which distributes the revocations.
    package func followsRevocations(_ what: String) throws(CommandError) -> Bool {
        try count(SystemKeys.identities, what) > 0
    }

    private func count(_ prefix: [UInt8], _ what: String) throws(CommandError) -> Int64 {
        let request = RangeRequest(
            key: prefix, rangeEnd: SystemKeys.end(of: prefix), countOnly: true)
        let answer: RangeResponse = try session.call(what) {
            $0.range(request, session.retryPolicy, then: $1)
        }
        return Int64(answer.count)
    }
}

internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Join
internal import Records
internal import Wire

/// Exchanges requests and reports with martlet-provision through the store; see proto/join.proto.
///
/// Its keys have a lease. If this command is killed they disappear, and a machine on trial reverts.
final class ChangeChannel {
    private let session: CommandContext
    private let lease: Int64
    private let interrupt: Interrupt
    private var renewed = Loop.clock

    /// With `locks`, only one such command runs in the cluster at a time.
    init(_ session: CommandContext, locks: Bool) throws(CommandError) {
        self.session = session
        let granted: LeaseGrantResponse = try session.call("create a lease") {
            $0.grant(
                LeaseGrantRequest(ttl: Limits.changeLeaseSeconds), session.retryPolicy, then: $1)
        }
        lease = granted.id
        interrupt = Interrupt(session)
        guard locks else { return }
        guard try create([(SystemKeys.changeLock, [])], "take the lock of provisioning") else {
            close()
            throw .failed(
                "another command is changing machines. If it was killed, its lock ends within \(Limits.changeLeaseSeconds) s"
            )
        }
    }

    func close() {
        interrupt.close()
        let _: LeaseRevokeResponse? = try? session.call("revoke the lease") {
            $0.revoke(
                LeaseRevokeRequest(id: lease),
                CallPolicy(timeout: CommandBase.Limits.releaseTimeout), then: $1)
        }
    }

    /// The machine's last report; nil if none came in time. `beforeConfirming` runs when the machine waits
    /// for the confirmation.
    func send(
        _ template: ChangeRequest, text: [UInt8]?, to machine: String,
        beforeConfirming: () throws(CommandError) -> Void = {}
    ) throws(CommandError) -> ChangeReport? {
        var request = template
        request.id = Hex.id(Loop.seed())
        let keys = [ChangeRequest.key(of: machine), ChangeRequest.textKey(of: machine)]
        guard
            try create(
                [(keys[0], request.encoded)] + (text.map { [(keys[1], $0)] } ?? []),
                "send the request to '\(machine)'")
        else { throw .failed("another command is using '\(machine.printable)'; try again") }
        defer {
            _ = try? session.commit(
                "withdraw the request", keys.map { GuardedWrite(key: $0, operation: .delete($0)) })
        }
        guard try awaitReport(request, of: machine, within: Limits.changePickup, after: nil) != nil
        else {
            throw .failed(
                "'\(machine.printable)' does not answer. Check that its martlet-provision runs, and is of this release"
            )
        }
        // The unit jobs may take their time twice: for the change, and for its revert.
        let limit = Instant.Span.seconds(
            UInt64(2 * request.jobSeconds + request.confirmationSeconds) + 30)
        guard let report = try awaitReport(request, of: machine, within: limit, after: .accepted)
        else { return nil }
        guard report.state == .trial else { return report }
        try beforeConfirming()
        request.isConfirmed = true
        let confirmation = PutRequest(key: keys[0], value: request.encoded, lease: lease)
        let _: PutResponse = try session.call("confirm the change") {
            $0.put(confirmation, confirmationPolicy, then: $1)
        }
        return try awaitReport(request, of: machine, within: limit, after: .trial)
    }

    /// Keeps the lock until the condition holds, or for at most `limit`.
    func hold(for limit: Instant.Span, until condition: () throws(CommandError) -> Bool)
        throws(CommandError)
    {
        let deadline = Loop.clock + limit
        while Loop.clock < deadline, try !condition() {
            renewLease()
            if session.loop.run(for: .milliseconds(200), until: { interrupt.came }) {
                throw .failed("interrupted")
            }
        }
    }

    private func renewLease() {
        guard Loop.clock.since(renewed) > .seconds(1) else { return }
        renewed = Loop.clock
        let _: LeaseKeepAliveResponse? = try? session.call("renew the lease") {
            $0.keepAlive(
                LeaseKeepAliveRequest(id: lease),
                CallPolicy(timeout: CommandBase.Limits.releaseTimeout), then: $1)
        }
    }

    /// A change may restart the member that this command is connected to.
    private var confirmationPolicy: CallPolicy {
        CallPolicy(timeout: Limits.changePickup, rounds: nil, mayRepeat: true)
    }

    /// False if the first key exists.
    private func create(_ pairs: [([UInt8], [UInt8])], _ what: String) throws(CommandError) -> Bool
    {
        let request = TxnRequest(
            compare: [Compare(target: .mod, key: pairs[0].0, number: 0)],
            success: pairs.map {
                Operation(operation: .put(PutRequest(key: $0, value: $1, lease: lease)))
            })
        let answer: TxnResponse = try session.call(what) {
            $0.transact(request, CallPolicy(timeout: Limits.changePickup), then: $1)
        }
        return answer.succeeded
    }

    /// An unreachable store is no error here: the machine on trial may be the member that this command uses.
    private func awaitReport(
        _ request: ChangeRequest, of machine: String, within limit: Instant.Span,
        after state: ChangeReport.State?
    ) throws(CommandError) -> ChangeReport? {
        let deadline = Loop.clock + limit
        let policy = CallPolicy(timeout: CommandBase.Limits.releaseTimeout)
        while Loop.clock < deadline {
            renewLease()
            let answer: RangeResponse? = try? session.call("read the report") {
                $0.range(RangeRequest(key: ChangeReport.key(of: machine)), policy, then: $1)
            }
            let report = answer?.kvs.first.flatMap { ChangeReport(decoding: $0.value) }
            if let report, report.id == request.id, report.state != state { return report }
            if session.loop.run(for: .milliseconds(100), until: { interrupt.came }) {
                throw .failed(
                    "interrupted; '\(machine.printable)' reverts a change that was not confirmed")
            }
        }
        return nil
    }
}

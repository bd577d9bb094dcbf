internal import Base
internal import EventLoop
internal import Wire

/// Keeps keys that only this program writes in the store, all on one lease, so that they expire
/// when it stops. Writes that fail are retried when the store is available again.
package final class LeasedRecords {
    private let client: Client
    /// An attempt that has timed out can wait in a slow member, and be executed after later writes.
    /// It would bring back an old value, or move its key to a lease that nobody keeps alive. In a
    /// session, the store refuses it.
    private let session: WriteSession
    private let leaseID: () -> Int64
    /// Called with the reason when writing starts to fail, and with nil when it recovers.
    private let onFailure: (String?) -> Void
    private var pending = PendingRecords()
    private var lease: Int64?
    private var keeper: LeaseKeeper?
    private var isBusy = false
    /// Writing is suspended until the records of an earlier run are known, to avoid a gap, and
    /// while another machine has this one's name, because the two would undo each other's writes.
    private var isSuspended = true
    private var pause: Timer?
    private var isFailing = false
    /// Since when a worker has been waiting for a permission.
    private var deniedSince: Instant?

    /// Nothing is written before `resume`. `leaseID` gives the id of each new lease; 0
    /// lets the store choose.
    package init(
        _ client: Client, leaseID: @escaping () -> Int64 = { 0 },
        onFailure onTrouble: @escaping (String?) -> Void
    ) {
        self.client = client
        session = WriteSession(client, ttl: Limits.sessionSeconds)
        self.leaseID = leaseID
        self.onFailure = onTrouble
        pause = Timer(on: client.loop) { [weak self] _ in self?.push() }
    }

    /// No writes are pending, or writing is suspended.
    package var isSettled: Bool { isSuspended || pending.isSettled }

    /// Starts or resumes writing.
    package func resume() {
        isSuspended = false
        pushSoon()
    }

    /// Suspends writing until `resume`, and lets the lease expire.
    package func suspend() {
        isSuspended = true
        lose()
    }

    /// Sets the desired value; nil deletes the key.
    package func set(_ key: [UInt8], _ value: [UInt8]?) {
        pending.set(key, value)
        pushSoon()
    }

    /// Records that the store has one of this machine's keys.
    package func found(_ key: [UInt8]) {
        pending.found(key)
        pushSoon()
    }

    /// Records that the key is missing from the store.
    package func missed(_ key: [UInt8]) {
        pending.missed(key)
        pushSoon()
    }

    /// Batches the changes of one turn.
    private func pushSoon() {
        guard !isSuspended, !isBusy, pause?.isActive == false else { return }
        pause?.start(after: .milliseconds(0))
    }

    private func push() {
        guard !isSuspended, !isBusy, !pending.isSettled else { return }
        guard let lease else { return grant() }
        isBusy = true
        // A worker writes two keys for each record.
        let lines = Array(
            pending.next().prefix(Limits.records / (client.workerName == nil ? 1 : 2)))
        write(lines + requests(for: lines), lease) { [weak self] outcome in
            guard let self else { return }
            if case .failure(let failure) = outcome, failure.code == .notPermitted,
                client.workerName != nil
            {
                return requestAccess(to: lines, lease, after: failure)
            }
            deniedSince = nil
            // Records on a lease that was lost meanwhile must be written again.
            handle(outcome) { if self.lease == lease { pending.markWritten(lines) } }
        }
    }

    private func write(
        _ lines: [PendingRecords.Record], _ lease: Int64, then: @escaping Client.Then<Void>
    ) {
        let operations = lines.map { line in
            Operation(
                operation: line.value.map {
                    .put(PutRequest(key: line.key, value: $0, lease: lease))
                } ?? .deleteRange(DeleteRangeRequest(key: line.key)))
        }
        let request = TxnRequest(success: operations)
        _ = session.write(.txn, request.encoded, CallPolicy()) {
            [client] (outcome: Result<TxnResponse, ClientFailure>) in
            // Cluster version 1 has no sessions. A full store opens none, but it deletes keys.
            guard case .failure(let failure) = outcome,
                failure.code == .versionTooLow
                    || failure.code == .noSpace && lines.allSatisfy({ $0.value == nil })
            else { return then(outcome.map { _ in }) }
            client.transact(request, CallPolicy(mayRepeat: true)) { then($0.map { _ in }) }
        }
    }

    /// A worker keeps a request beside each record, so that its permission lasts as long as the record.
    private func requests(for lines: [PendingRecords.Record]) -> [PendingRecords.Record] {
        guard let worker = client.workerName else { return [] }
        return lines.map { (SystemKeys.request(by: worker, for: $0.key), $0.value.map { _ in [] }) }
    }

    /// Writes the requests alone, and tries the records again.
    private func requestAccess(
        to lines: [PendingRecords.Record], _ lease: Int64, after denial: ClientFailure
    ) {
        let since = deniedSince ?? client.loop.now
        deniedSince = since
        write(requests(for: lines.map { ($0.key, []) }), lease) { [weak self] outcome in
            guard let self else { return }
            if case .failure = outcome { return handle(outcome) {} }
            guard client.loop.now.since(since) < Limits.grantWait else {
                return handle(.failure(denial)) {}
            }
            isBusy = false
            pause?.start(after: Limits.grantPoll)
        }
    }

    private func grant() {
        isBusy = true
        let asked = client.loop.now
        client.grant(LeaseGrantRequest(ttl: Limits.recordLife, id: leaseID())) {
            [weak self] outcome in
            self?.handle(outcome.map { _ in }) {
                if case .success(let granted) = outcome { self?.hold(granted, asked) }
            }
        }
    }

    private func hold(_ granted: LeaseGrantResponse, _ asked: Instant) {
        lease = granted.id
        keeper = LeaseKeeper(client, lease: granted.id, ttl: granted.ttl, granted: asked) {
            [weak self] _ in self?.lose()
        }
    }

    private func lose() {
        keeper?.close()
        keeper = nil
        lease = nil
        pending.markAllPending()
        pushSoon()
    }

    private func handle(_ outcome: Result<Void, ClientFailure>, _ onSuccess: () -> Void) {
        isBusy = false
        switch outcome {
        case .success:
            if isFailing { onFailure(nil) }
            isFailing = false
            onSuccess()
            push()
        case .failure(.cancelled): break
        case .failure(let failure):
            if failure.code == .leaseNotFound { return lose() }
            if !isFailing { onFailure(failure.message) }
            isFailing = true
            pause?.start(after: Limits.recordRest)
        }
    }

    /// The records stay until the lease expires, so that a restart leaves no gap.
    package func close() {
        keeper?.close()
        pause?.close()
    }
}

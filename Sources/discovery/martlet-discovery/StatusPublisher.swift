import Client
import Daemon
import Wire

/// Keeps a status of this machine in the store, also after a restore has brought back an older one.
final class StatusPublisher {
    private let client: Client
    private let log: Log
    private let key: [UInt8]
    private let subject: String
    private var replica: Replica?
    /// The outer nil means unknown, and the inner one no record.
    private var wanted: [UInt8]??
    private var stored: [UInt8]??
    private var isWriting = false
    private var isFailing = false

    init(_ client: Client, key: [UInt8], of subject: String, _ log: Log) {
        (self.client, self.key, self.subject, self.log) = (client, key, subject, log)
        replica = client.replica(key, to: []) { [weak self] notice in
            guard let self else { return }
            notice.replay(reset: { self.stored = .some(nil) }, apply: { self.stored = .some($1) })
            retry()
        }
    }

    var isSettled: Bool { wanted != nil && wanted == stored }

    func set(_ status: [UInt8]?) {
        wanted = .some(status)
        retry()
    }

    func retry() {
        guard let value = wanted, stored != nil, !isSettled, !isWriting else { return }
        isWriting = true
        let operation = Operation(
            operation: value.map { .put(PutRequest(key: key, value: $0)) }
                ?? .deleteRange(DeleteRangeRequest(key: key)))
        client.transact(TxnRequest(success: [operation]), CallPolicy(mayRepeat: true)) {
            [weak self] in
            self?.finish($0, wrote: value)
        }
    }

    private func finish(_ outcome: Result<TxnResponse, ClientFailure>, wrote value: [UInt8]?) {
        isWriting = false
        guard case .failure(let failure) = outcome else {
            isFailing = false
            if wanted != .some(value) { retry() }
            return
        }
        if !isFailing, failure != .cancelled {
            log.warning(
                "cannot publish this machine's \(subject) status: \(failure.message); retrying")
        }
        isFailing = true
    }

    func close() { replica?.cancel() }
}

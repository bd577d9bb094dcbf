internal import Base
internal import EventLoop
package import Wire

/// A backup on its way, from one member at a time. When that one is lost, another begins anew.
package final class Backup {
    private let client: Client
    private let request: BackupRequest
    private let policy: CallPolicy
    private var operation: RetriedCall?
    private var silence: Timer?
    private var parts: UInt64 = 0
    private var bytes: UInt64 = 0
    private let onPart: (BackupResponse) -> Void
    private let then: Client.Then<BackupResponse>

    fileprivate init(
        _ client: Client, _ request: BackupRequest, _ policy: CallPolicy,
        _ onPart: @escaping (BackupResponse) -> Void,
        _ then: @escaping Client.Then<BackupResponse>
    ) {
        self.client = client
        self.request = request
        self.policy = policy
        self.onPart = onPart
        self.then = then
    }

    fileprivate func start() {
        var policy = policy
        policy.timeout = nil
        let operation = RetriedCall(
            client, .backup, .read, policy, isStream: true,
            encode: { self.request.encode(into: &$0) },
            onPart: { body, address in self.take(body, address) },
            then: { outcome, address in self.ended(outcome, address) })
        self.operation = operation
        client.start(operation)
        listen()
    }

    /// Fails the backup if nothing arrives within the timeout.
    private func listen() {
        guard let timeout = policy.timeout else { return }
        let timer = silence ?? Timer(on: client.loop) { _ in self.fellSilent(timeout) }
        silence = timer
        timer.start(after: timeout)
    }

    private func fellSilent(_ timeout: Instant.Span) {
        guard let operation, !operation.isOver else { return }
        let because = operation.lastFailure
        cancel()
        then(.failure(.timedOut(timeout, because: because, mayHaveHappened: false)))
    }

    package func cancel() {
        silence?.close()
        silence = nil
        operation?.cancel()
        operation = nil
    }

    private func take(_ body: Bytes, _ address: Address) {
        do throws(MessageFault) {
            let part = try BackupResponse(decoding: body)
            if part.head != nil { (parts, bytes) = (0, 0) }
            parts += part.records.isEmpty ? 0 : 1
            bytes += UInt64(part.records.count)
            operation?.unreachedCount = 0
            listen()
            onPart(part)
        } catch {
            cancel()
            then(.failure(.badAnswer(address, error.message)))
        }
    }

    private func ended(_ outcome: Result<[UInt8], ClientFailure>, _ address: Address?) {
        silence?.close()
        silence = nil
        operation = nil
        let answer: Result<BackupResponse, ClientFailure> = Client.read(outcome, address)
        guard case .success(let last) = answer, last.parts != parts || last.bytes != bytes else {
            return then(answer)
        }
        then(
            .failure(
                .badAnswer(
                    address!, "received \(parts) of \(last.parts) backup parts")))
    }
}

extension Client {
    /// `onPart` gets the parts in order; one with a head says that all before it are void, and one that
    /// has only `waiting`, what the member does before it can begin. `then`
    /// gets the end, when every part has come. `policy.timeout` is how long nothing may come.
    @discardableResult
    package func backup(
        _ request: BackupRequest, _ policy: CallPolicy = .init(),
        onPart: @escaping (BackupResponse) -> Void, then: @escaping Then<BackupResponse>
    ) -> Backup {
        let backup = Backup(self, request, policy, onPart, then)
        backup.start()
        return backup
    }
}

import Base
import EventLoop
import MVCC
import Passwords
import RPC
import Raft
import Secrets
import Store
import Wire

/// Stands between the clients and the store for the calls that carry secrets or their keys, so that
/// the store sees neither.
final class SecretCalls {
    private unowned let shell: Shell
    private let keys: SecretsKeySharing
    /// Requests that wait for a key, oldest first.
    private var held: [Request] = []
    /// The keys of SECRETS_KEYS_ADD calls that the store has yet to authorize.
    private var additions: [Call: SecretsKeyring] = [:]
    /// Since when this member has had a leader, and where its log ended then.
    private var contact: (since: Instant, lastIndex: LogIndex)?
    /// An upgrade of the cluster version that was due at the start would have been applied by now.
    private var knowsVersion = false
    private var hasWarned = false

    /// A new or restarted member learns the cluster version this soon after it has a leader.
    private static let versionDelay = Instant.Span.seconds(2)
    /// How long a request waits for a key.
    private static let timeout = Instant.Span.seconds(5)
    /// More waiting requests are refused with OVERLOADED.
    private static let maximumHeld = 64

    private struct Call: Hashable {
        let connection: ClientConnectionID
        let stream: UInt32
    }

    private struct Request {
        let call: Call
        let method: Method
        let body: [UInt8]
        let deadline: Instant?
        let arrived: Instant
    }

    init(_ shell: Shell, keys: SecretsKeySharing) {
        self.shell = shell
        self.keys = keys
    }

    // MARK: Requests

    @inline(__always)
    static func intercepts(request method: Method, _ body: Bytes) -> Bool {
        isForKeys(method) || SecretRequests.carriesSecret(method, body)
    }

    @inline(__always)
    private static func isForKeys(_ method: Method) -> Bool {
        method == .secretsKeysGet || method == .secretsKeysAdd || method == .secretsKeysStatus
    }

    func take(
        _ header: FrameHeader, _ body: Bytes, from connection: ClientConnectionID,
        deadline: Instant?
    ) {
        let request = Request(
            call: Call(connection: connection, stream: header.stream), method: header.method,
            body: body.array, deadline: deadline, arrived: shell.loop.now)
        if request.method == .secretsKeysAdd { return takeKeys(request) }
        if request.method == .secretsKeysStatus { return forward(request, request.body) }
        if held.isEmpty, submit(request) { return }
        guard held.count < SecretCalls.maximumHeld else {
            return fail(request, .overloaded, "too many requests wait for the secrets key; retry")
        }
        held.append(request)
        shell.secrets.wake()
    }

    func cancel(_ stream: UInt32, of connection: ClientConnectionID) {
        let call = Call(connection: connection, stream: stream)
        guard let place = held.firstIndex(where: { $0.call == call }) else { return }
        fail(held.remove(at: place), .cancelled, "cancelled by the client")
    }

    /// Returns whether there is more to do.
    func advance() -> Bool {
        let now = shell.loop.now
        if !knowsVersion { awaitVersion(at: now) }
        for request in exchange(&held, with: []) where shell.clients[request.call.connection] != nil
        {
            if now >= min(request.deadline ?? .never, request.arrived + SecretCalls.timeout) {
                fail(request, .noLeader, timeoutMessage)
            } else if !submit(request) {
                held.append(request)
            }
        }
        if !hasWarned, staysPlain, shell.store.secretsSummary.plain > 0 { warnOfPlainText() }
        return !held.isEmpty || (!knowsVersion && contact != nil)
    }

    private func awaitVersion(at now: Instant) {
        let lastIndex = shell.store.lastIndex
        contact = shell.store.leader == nil ? nil : contact ?? (now, lastIndex)
        guard let contact, now >= contact.since + SecretCalls.versionDelay else { return }
        knowsVersion = shell.store.appliedIndex >= min(contact.lastIndex, lastIndex)
    }

    /// The cluster is known to be below version 3.
    private var staysPlain: Bool {
        shell.store.clusterVersion < .third
            && (knowsVersion || shell.store.settings.supportedVersion < .third)
    }

    /// Passes the request to the store, or fails it. False if it must wait.
    private func submit(_ request: Request) -> Bool {
        if staysPlain {
            if !hasWarned, request.method != .secretsKeysGet { warnOfPlainText() }
            forward(request, request.body)
            return true
        }
        guard let key = keys.activeKey else { return false }
        do throws(SecretRequests.UnsupportedCompare) {
            let body = try SecretRequests.encrypting(
                request.method, request.body.span,
                writes: { self.key(toWrite: $1, default: key).encrypt($0, of: $1) },
                compares: { self.key(toCompare: $1, default: key).encrypt($0, of: $1) })
            forward(request, body)
        } catch {
            fail(request, error.error.code, error.error.message)
        }
        return true
    }

    /// Until a rotation names one key for all, a secret keeps its key while a majority has that, so
    /// that concurrent comparisons of its value hold.
    private func key(toWrite name: [UInt8], default active: SecretsKey) -> SecretsKey {
        guard keys.rotation?.active != active.id else { return active }
        return shell.store.keyID(ofSecret: name).flatMap(keys.durableKey) ?? active
    }

    private func key(toCompare name: [UInt8], default active: SecretsKey) -> SecretsKey {
        shell.store.keyID(ofSecret: name).flatMap { keys.keyring[$0] } ?? active
    }

    private func takeKeys(_ request: Request) {
        guard let message = try? SecretsKeysRequest(decoding: request.body.span) else {
            return fail(request, .badMessage, "the request does not parse as SecretsKeysRequest")
        }
        do throws(SecretsKeyring.Fault) {
            additions[request.call] = try SecretsKeyring(rawKeys: message.keys)
            forward(request, [])
        } catch {
            fail(request, .invalidArgument, error.description)
        }
    }

    private func forward(_ request: Request, _ body: [UInt8]) {
        shell.store.request(
            connection: request.call.connection, stream: request.call.stream,
            method: UInt32(bitPattern: request.method.rawValue), deadline: request.deadline,
            body: body.span, at: shell.loop.now)
    }

    private func fail(_ request: Request, _ code: ErrorCode, _ message: String) {
        shell.clients[request.call.connection]?.fail(
            request.call.stream, request.method, WireError(code: code, message: message))
    }

    private var timeoutMessage: String {
        if let failure = keys.failure { return "this member has no secrets key: \(failure)" }
        return shell.store.leader == nil
            ? "cannot encrypt secrets: the cluster has no leader"
            : "cannot encrypt secrets until a majority of the members has the secrets key; "
                + "see their logs"
    }

    private func warnOfPlainText() {
        hasWarned = true
        shell.report(
            .warning(
                "secrets are not encrypted yet: that needs cluster version "
                    + "\(ClusterVersion.third.name), and the cluster is at "
                    + "\(shell.store.clusterVersion.name). Upgrade and start all members, without "
                    + "--highest-version"))
    }

    // MARK: Responses

    @inline(__always)
    static func intercepts(response method: Method, _ body: Bytes) -> Bool {
        isForKeys(method) || SecretResponses.mayCarrySecret(method, body)
    }

    func send(_ frame: OutgoingFrame, _ method: Method, _ body: Bytes, to client: Connection) {
        let call = Call(connection: frame.connection, stream: frame.stream)
        let added = additions.removeValue(forKey: call)
        if frame.type == .error {
            client.send(.error, stream: frame.stream, method: method, body: body)
        } else if method == .secretsKeysGet {
            respond(call, method, SecretsKeysResponse(keys: keys.keyring.rawKeys))
        } else if method == .secretsKeysStatus {
            respond(call, method, shell.secrets.rotation.status)
        } else if let added {
            add(added, for: call)
        } else {
            sendDecrypted(frame, method, body, to: client)
        }
    }

    func connectionClosed(_ connection: ClientConnectionID) {
        guard !additions.isEmpty else { return }
        additions = additions.filter { $0.key.connection != connection }
    }

    private func add(_ added: SecretsKeyring, for call: Call) {
        keys.add(added) { [self] failure in
            guard let failure else { return respond(call, .secretsKeysAdd, SecretsKeysResponse()) }
            shell.clients[call.connection]?.fail(
                call.stream, .secretsKeysAdd, WireError(code: .internal, message: "\(failure)"))
        }
    }

    private func respond(_ call: Call, _ method: Method, _ response: some WireMessage) {
        shell.clients[call.connection]?.send(.response, stream: call.stream, method: method) {
            response.encode(into: &$0)
        }
    }

    private func sendDecrypted(
        _ frame: OutgoingFrame, _ method: Method, _ body: Bytes, to client: Connection
    ) {
        var sent = 0
        do throws(SecretResponses.Failure) {
            let plain = try decrypt(method, body)
            sent = plain.count
            if frame.type == .stream {
                client.sendPaid(frame.stream, method, plain.span)
            } else {
                client.send(.response, stream: frame.stream, method: method, body: plain.span)
            }
        } catch {
            var failure = wireError(error)
            if [.put, .deleteRange, .txn, .once].contains(method) {
                failure.message += ". The request itself was applied"
            }
            client.fail(frame.stream, method, failure)
            if frame.type == .stream {
                shell.store.step(
                    .cancelled(frame.connection, stream: frame.stream), at: shell.loop.now)
            }
        }
        if frame.type == .stream { refund(body.count - sent, frame) }
    }

    /// History whose key was dropped is as good as compacted, and clients react in the same way.
    private func wireError(_ failure: SecretResponses.Failure) -> WireError {
        guard case .missingKey(let id, let name) = failure, keys.obsoleteKeys.contains(id) else {
            return WireError(code: .internal, message: "\(failure)")
        }
        let shown = TerminalText.escape(Array(name.dropFirst(SystemKeys.secrets.count)))
        return WireError(
            code: .compacted,
            message: "that revision of secret '\(shown)' is from before the secrets key was "
                + "rotated, and can no longer be read; read the current revision",
            revision: shell.store.revision.rawValue)
    }

    private func decrypt(_ method: Method, _ body: Bytes) throws(SecretResponses.Failure) -> [UInt8]
    {
        if let plain = try? SecretResponses.decrypting(method, body, with: keys.keyring) {
            return plain
        }
        keys.reload()
        return try SecretResponses.decrypting(method, body, with: keys.keyring)
    }

    /// The store charged credit for the ciphertext, and the client returns only what it received.
    private func refund(_ bytes: Int, _ frame: OutgoingFrame) {
        guard bytes > 0 else { return }
        for stream in [frame.stream, 0] {
            shell.store.step(
                .credit(frame.connection, stream: stream, bytes: bytes), at: shell.loop.now)
        }
        // Credit for the connection also ends its backpressure.
        if shell.clients[frame.connection]?.isHeldUp == true {
            shell.store.step(.heldUp(frame.connection), at: shell.loop.now)
        }
        shell.loop.nextTurn {}
    }
}

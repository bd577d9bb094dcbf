package import Base
package import EventLoop
package import TLS

/// The TLS settings of a connection: our certificates and the expected peer.
package struct Security {
    package var keyring: Keyring
    package var expectation: ExpectedPeer

    package init(_ keyring: Keyring, expecting expectation: ExpectedPeer) {
        self.keyring = keyring
        self.expectation = expectation
    }

    /// For a client of `address`. Nil for a unix socket, where the kernel identifies the peer.
    package init?(
        _ keyring: Keyring?, dialling address: Address,
        over transport: any Transport = DirectTransport(), isStore: Bool = false
    ) {
        guard let keyring, case .host(let host, _) = address else { return nil }
        let identity = transport.expectedPeer(at: host)
        self.init(keyring, expecting: isStore ? .store(identity) : identity)
    }
}

/// Who is on the other side, as far as that is proven.
package enum Peer: Equatable, Sendable {
    case unknown
    /// A process of this machine, of this user.
    case unix(uid: UInt32)
    /// Whoever holds the key of a certificate with this common name.
    case certificate(name: String)
}

/// Encrypts and decrypts the data of one stream.
package final class TLSLayer {
    private let stream: EventLoop.Stream
    private let keyring: Keyring
    private var session: TLS.TLSSession
    /// Plaintext that has not been consumed, usually a partial frame.
    private var plaintext: [UInt8] = []
    private var isShuttingDown = false
    /// The context that the peer's certificate was last checked against.
    private var checked: TLSContext

    package init(_ stream: EventLoop.Stream, _ side: ProtocolState.Side, _ security: Security) {
        self.stream = stream
        keyring = security.keyring
        keyring.refresh()
        checked = keyring.context
        var first: [UInt8] = []
        switch side {
        case .caller:
            session = TLS.TLSSession(
                clientOf: security.expectation, security.keyring.context, &first)
        case .callee:
            session = TLS.TLSSession(serverFor: security.expectation, security.keyring.context)
        }
        // A strong reference is faster than a weak one, and the stream releases it on close.
        stream.seal = seal
        stream.sendSealed { $0 += first }
    }

    package var state: TLS.TLSSession.State { session.state }
    var certificate: Certificate? { session.peer }
    var hasInput: Bool { !plaintext.isEmpty }

    /// Why the peer is no longer accepted, if the keyring has changed since the last call.
    func newObjection(to certificate: Certificate) -> CertificateRejection? {
        guard checked !== keyring.context else { return nil }
        checked = keyring.context
        return checked.objection(toConnected: certificate)
    }

    /// Decrypts bytes from the network, and buffers the plaintext for `deliver`.
    package func receive(_ bytes: Bytes) {
        if plaintext.capacity == 0 { plaintext = keyring.takeBuffer() }
        let wasOpen = state == .open
        var reply: [UInt8] = []
        session.receive(bytes, plain: &plaintext, out: &reply)
        // Flush even without a reply, because output may have been waiting for the handshake.
        if !reply.isEmpty || !wasOpen { stream.sendSealed { $0 += reply } }
    }

    /// Passes the buffered plaintext to `reader`, which returns how many bytes it consumed.
    package func deliver(_ reader: (Bytes) -> Int) {
        var bytes: [UInt8] = []
        swap(&bytes, &plaintext)
        let used = reader(bytes.span)
        if used == bytes.count { return keyring.giveBack(bytes) }
        if used > 0, bytes.capacity > 4 * (bytes.count - used) {
            plaintext = Array(bytes[used...])
            keyring.giveBack(bytes)
        } else {
            bytes.removeFirst(used)
            plaintext = bytes
        }
    }

    /// Sends close_notify after the pending output. Output that still waits for the handshake is
    /// dropped.
    func shutDown() { isShuttingDown = true }

    private func seal(_ plain: inout [UInt8], _ out: inout [UInt8]) {
        if session.state == .open {
            session.send(plain.span, out: &out)
            plain.removeAll(keepingCapacity: true)
        }
        guard isShuttingDown else { return }
        plain.removeAll(keepingCapacity: true)
        session.shutDown(&out)
    }
}

/// The connections whose TLS handshake is incomplete, oldest first.
struct PendingHandshakes {
    private var queue: [Connection] = []
    private(set) var count = 0

    /// Adds a connection. Returns the oldest one, to be closed, if there are more than `limit`.
    mutating func add(_ connection: Connection, limit: Int) -> Connection? {
        if queue.count > 2 * (count + 8) { queue.removeAll { !$0.isHandshaking } }
        queue.append(connection)
        count += 1
        return count > limit ? queue.first { $0.isHandshaking } : nil
    }

    /// Records that a handshake has completed or its connection has closed.
    mutating func removeOne() {
        count -= 1
        if count == 0 { queue.removeAll() }
    }
}

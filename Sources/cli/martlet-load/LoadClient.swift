import Base
import CommandBase
import EventLoop
import RPC
import TLS
import Wire

/// A request, independent of the protocol.
enum LoadRequest {
    case put(key: [UInt8], value: [UInt8])
    case get(key: [UInt8], isSerializable: Bool)
    /// Bounded by an end key, not a limit: with a limit, etcd would count all remaining keys.
    case range(from: [UInt8], below: [UInt8])
    /// Puts the key if it exists.
    case txn(key: [UInt8], value: [UInt8])
    case delete(from: [UInt8], below: [UInt8])
    /// A transaction that is already encoded.
    case plan([UInt8])
    case grant(lease: Int64, ttl: Int64)
    case keepAlive(lease: Int64)
}

/// One client connection to a store.
protocol LoadClient: AnyObject {
    var isReady: Bool { get }
    var onReady: () -> Void { get set }
    /// Called when a request completes, with its error if it failed.
    var onResponse: (UInt32, _ fault: String?) -> Void { get set }
    /// Called when a watch has been created.
    var onWatchCreated: () -> Void { get set }
    /// Called with the value of each watch event.
    var onEvent: (Bytes) -> Void { get set }
    /// Called when the connection is lost.
    var onLost: (String) -> Void { get set }

    /// Sends a request. Returns its id, or nil if it cannot be sent.
    func send(_ request: LoadRequest) -> UInt32?
    /// Creates a watch. Returns false if the request cannot be sent.
    func watch(_ key: [UInt8]) -> Bool
    func close()
}

/// The protocol used to talk to a store.
enum LoadCodec: String, CaseIterable {
    case martlet
    /// gRPC over HTTP/2, as used by etcd's own clients.
    case etcd
}

extension Plan {
    /// The timeout for the protocol handshake.
    private static let handshakeTimeout = Instant.Span.seconds(10)

    func security(dialling address: Address) -> Security? {
        Security(keyring, dialling: address, over: transport, isStore: codec == .martlet)
    }

    private func makeClient(on stream: Stream, dialling address: Address) -> any LoadClient {
        switch codec {
        case .martlet: NativeClient(stream, security(dialling: address), authentication)
        case .etcd: EtcdClient(stream, security(dialling: address))
        }
    }

    /// Makes one of the connections; they are spread over the addresses.
    func dial(
        _ place: Int, on loop: Loop, then use: @escaping (any LoadClient) -> Void,
        orElse fail: @escaping (String) -> Void
    ) {
        let address = addresses[place % addresses.count]
        _ = Connect.start(on: loop, to: address) { outcome in
            switch outcome {
            case .success(let stream):
                let client = makeClient(on: stream, dialling: address)
                use(client)
                limitGreeting(of: client, on: loop) {
                    fail("\(address) does not respond. Check that it uses --codec \(codec)")
                }
            case .failure(let failure): fail(failure.description)
            }
        }
    }

    private func limitGreeting(
        of client: any LoadClient, on loop: Loop, orElse fail: @escaping () -> Void
    ) {
        guard !client.isReady else { return }
        let timer = Timer(on: loop) { _ in fail() }
        timer.start(after: Plan.handshakeTimeout)
        let greet = client.onReady
        client.onReady = {
            timer.close()
            greet()
        }
    }
}

/// A client for the native protocol.
final class NativeClient: LoadClient {
    private let connection: Connection
    private(set) var isReady = false
    var onReady: () -> Void = {}
    var onResponse: (UInt32, String?) -> Void = { _, _ in }
    var onWatchCreated: () -> Void = {}
    var onEvent: (Bytes) -> Void = { _ in }
    var onLost: (String) -> Void = { _ in }

    static var settings: RPC::Settings {
        RPC::Settings(software: "martlet-load/\(Program.version)")
    }

    init(_ stream: Stream, _ security: Security?, _ authentication: InitialCall?) {
        connection = Connection(stream, .caller, NativeClient.settings, security)
        connection.onReady = { [unowned self] connection, _ in
            guard let call = authentication else { return becomeReady() }
            _ = connection.open(call.method) { $0 += call.body }
        }
        // A strong capture, because unowned is costly per response. The connection releases it on
        // close.
        connection.onFrame = { [self] in handle($1, $2) }
        connection.onClose = { [unowned self] _, reason in onLost("\(reason)") }
    }

    private func becomeReady() {
        isReady = true
        onReady()
    }

    func send(_ request: LoadRequest) -> UInt32? {
        switch request {
        case .put(let key, let value):
            connection.open(.put) { out in
                FastPath.appendBytesField(field: 1, key.span, to: &out)
                FastPath.appendBytesField(field: 2, value.span, to: &out)
            }
        case .get(let key, let isSerializable):
            connection.open(.range) { out in
                FastPath.appendBytesField(field: 1, key.span, to: &out)
                FastPath.appendVarintField(field: 5, UInt64(isSerializable ? 1 : 0), to: &out)
            }
        case .range(let from, let end):
            connection.open(.range) {
                RangeRequest(key: from, rangeEnd: end).encode(into: &$0)
            }
        case .txn(let key, let value):
            connection.open(.txn) {
                let isThere = Compare(result: .greater, target: .version, key: key)
                let put = Operation(operation: .put(PutRequest(key: key, value: value)))
                TxnRequest(compare: [isThere], success: [put]).encode(into: &$0)
            }
        case .delete(let from, let end):
            connection.open(.deleteRange) {
                DeleteRangeRequest(key: from, rangeEnd: end).encode(into: &$0)
            }
        case .plan(let body): connection.open(.txn) { $0 += body }
        case .grant(let lease, let ttl):
            connection.open(.leaseGrant) {
                LeaseGrantRequest(ttl: ttl, id: lease).encode(into: &$0)
            }
        case .keepAlive(let lease):
            connection.open(.leaseKeepAlive) {
                FastPath.appendVarintField(field: 1, lease, to: &$0)
            }
        }
    }

    func watch(_ key: [UInt8]) -> Bool {
        connection.open(.watch) { WatchRequest(key: key).encode(into: &$0) } != nil
    }

    func close() {
        connection.onClose = nil
        connection.close()
    }

    private func handle(_ header: FrameHeader, _ body: Bytes) {
        switch header.type {
        case .response: if isReady { onResponse(header.stream, nil) } else { becomeReady() }
        case .error:
            let message = (try? WireError(decoding: body))?.message ?? "?"
            if isReady { onResponse(header.stream, message) } else { onLost(message) }
        case .stream:
            connection.consumed(body.count, on: header.stream)
            // WatchResponse: created 2, events 3.
            if Fields.eachValue(ofEvents: 3, in: body, onEvent) { return }
            if Fields.last(2, in: body) != nil { onWatchCreated() }
        default: break
        }
    }
}

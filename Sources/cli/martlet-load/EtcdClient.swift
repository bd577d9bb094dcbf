import Base
import EventLoop
import RPC
import Wire

/// A minimal client for etcd's gRPC API (etcdserverpb, rpc.proto). To keep its own cost low, it
/// encodes headers once and does not decode unary responses.
final class EtcdClient: LoadClient {
    private enum Method: String, CaseIterable {
        case put = "KV/Put"
        case range = "KV/Range"
        case delete = "KV/DeleteRange"
        case txn = "KV/Txn"
        case grant = "Lease/LeaseGrant"
        case keepAlive = "Lease/LeaseKeepAlive"
        case watch = "Watch/Watch"
    }

    private let http: HTTP2
    private let headers: [Method: [UInt8]]
    /// The long-lived streams for watches and keep-alives.
    private var watches: UInt32?
    private var keepAliveStream: UInt32?
    /// Keep-alive responses arrive in order. Their request ids count down to avoid clashing with
    /// stream ids.
    private var nextKeepAliveID = UInt32.max
    private var oldestKeepAliveID = UInt32.max
    var onReady: () -> Void = {}
    var onResponse: (UInt32, String?) -> Void = { _, _ in }
    var onWatchCreated: () -> Void = {}
    var onEvent: (Bytes) -> Void = { _ in }
    var onLost: (String) -> Void = { _ in }

    init(_ stream: Stream, _ security: Security?) {
        let server = stream.peer
        headers = Dictionary(
            uniqueKeysWithValues: Method.allCases.map { method in
                (
                    method,
                    EtcdClient.headers(
                        "/etcdserverpb.\(method.rawValue)", to: server, security != nil)
                )
            })
        http = HTTP2(stream, security)
        http.onReady = { [unowned self] in onReady() }
        http.onMessage = { [unowned self] in received($0, $1) }
        http.onEnd = { [unowned self] in ended($0, $1) }
        http.onLost = { [unowned self] in onLost($0) }
    }

    var isReady: Bool { http.isReady }
    func close() { http.close() }

    func send(_ request: LoadRequest) -> UInt32? {
        var body: [UInt8] = []
        switch request {
        case .put(let key, let value):
            EtcdClient.put(key, value, to: &body)
            return call(.put, body)
        case .get(let key, let isSerializable):
            FastPath.appendBytesField(field: 1, key.span, to: &body)
            if isSerializable { FastPath.appendVarintField(field: 7, Int64(1), to: &body) }
            return call(.range, body)
        case .range(let from, let end), .delete(let from, let end):
            FastPath.appendBytesField(field: 1, from.span, to: &body)
            FastPath.appendBytesField(field: 2, end.span, to: &body)
            if case .delete = request { return call(.delete, body) }
            return call(.range, body)
        case .txn(let key, let value):
            EtcdClient.txn(key, value, to: &body)
            return call(.txn, body)
        case .plan: return nil
        case .grant(let lease, let ttl):
            FastPath.appendVarintField(field: 1, ttl, to: &body)
            FastPath.appendVarintField(field: 2, lease, to: &body)
            return call(.grant, body)
        case .keepAlive(let lease):
            let stream = keepAliveStream ?? http.open(headers[.keepAlive]!, isRead: true)
            keepAliveStream = stream
            FastPath.appendVarintField(field: 1, lease, to: &body)
            http.send(body, on: stream, isLast: false)
            nextKeepAliveID -= 1
            return nextKeepAliveID + 1
        }
    }

    func watch(_ key: [UInt8]) -> Bool {
        let stream = watches ?? http.open(headers[.watch]!, isRead: true)
        watches = stream
        var creation: [UInt8] = []
        FastPath.appendBytesField(field: 1, key.span, to: &creation)
        var body: [UInt8] = []
        FastPath.appendBytesField(field: 1, creation.span, to: &body)
        http.send(body, on: stream, isLast: false)
        return true
    }

    private func call(_ method: Method, _ body: [UInt8]) -> UInt32 {
        let stream = http.open(headers[method]!)
        http.send(body, on: stream, isLast: true)
        return stream
    }

    // MARK: Responses

    private func received(_ stream: UInt32, _ message: Bytes) {
        guard stream == watches else {
            oldestKeepAliveID -= 1
            // The response for an expired lease has no TTL.
            let lives = Fields.last(3, in: message) != nil
            return onResponse(oldestKeepAliveID + 1, lives ? nil : "lease not found")
        }
        // WatchResponse: created 3, events 11.
        if Fields.eachValue(ofEvents: 11, in: message, onEvent) { return }
        if Fields.last(3, in: message) != nil { onWatchCreated() }
    }

    private func ended(_ stream: UInt32, _ isAnswered: Bool) {
        guard stream != watches, stream != keepAliveStream else {
            return onLost("the server closed a response stream")
        }
        onResponse(stream, isAnswered ? nil : "the server returned an error")
    }

    // MARK: Encoding

    private static func put(_ key: [UInt8], _ value: [UInt8], to out: inout [UInt8]) {
        FastPath.appendBytesField(field: 1, key.span, to: &out)
        FastPath.appendBytesField(field: 2, value.span, to: &out)
    }

    /// Compare: result GREATER, target VERSION, the key; then a put.
    private static func txn(_ key: [UInt8], _ value: [UInt8], to out: inout [UInt8]) {
        var compare: [UInt8] = []
        FastPath.appendVarintField(field: 1, Int64(1), to: &compare)
        FastPath.appendBytesField(field: 3, key.span, to: &compare)
        var request: [UInt8] = []
        put(key, value, to: &request)
        var operation: [UInt8] = []
        FastPath.appendBytesField(field: 2, request.span, to: &operation)
        FastPath.appendBytesField(field: 1, compare.span, to: &out)
        FastPath.appendBytesField(field: 2, operation.span, to: &out)
    }

    /// HPACK (RFC 7541) without a dynamic table: the method and scheme are indexed, the rest are
    /// literals.
    private static func headers(_ path: String, to server: String, _ isSecure: Bool) -> [UInt8] {
        var block: [UInt8] = [0x83, isSecure ? 0x87 : 0x86]
        func spell(_ name: [UInt8], _ value: String) {
            block += name + [UInt8(value.utf8.count)] + Array(value.utf8)
        }
        spell([0x04], path)
        spell([0x01], server)
        spell([0x0F, 0x10], "application/grpc")
        spell([0x00, 2] + Array("te".utf8), "trailers")
        return block
    }
}

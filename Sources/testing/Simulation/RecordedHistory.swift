import Base
import Wire

/// What real clients asked real members and were told, as a driver wrote it down: JSON lines, times in
/// nanoseconds of one monotonic clock, messages of `proto/` in hexadecimal.
///
///     {"client":1,"method":1,"begin":5,"end":9,"request":"0a…","outcome":"ok","reply":"0a…"}
///     {"client":1,"method":1,"begin":9,"end":12,"request":"0a…","outcome":"refused","code":51}
///     {"client":1,"method":1,"begin":12,"request":"0a…","outcome":"unknown"}
///     {"watch":1,"at":1,"request":"0a…"}    a watch begins, or goes on after a lost connection
///     {"watch":1,"at":7,"reply":"0a…"}      it is told something
///     {"watch":1,"through":80}              it must have been told of all up to this revision
///
/// Every client writes values that nobody else writes, and some watch follows all keys from the first
/// revision on: these two say in which order everything took effect.
struct RecordedHistory {
    struct WatchObservation {
        enum What {
            case begun(WatchRequest)
            case told(WatchResponse)
            case through(Int64)
        }

        var watch: Int
        var at: Moment
        var what: What
    }

    /// `id` is one more than the place.
    private(set) var operations: [Operation] = []
    private(set) var watchObservations: [WatchObservation] = []

    init(_ text: [UInt8]) throws(RecordedFault) {
        var number = 0
        for line in text.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
            number += 1
            guard !line.isEmpty else { continue }
            do throws(RecordedFault) {
                try read(try RecordedLine(line))
            } catch {
                throw RecordedFault("line \(number): \(error.text)")
            }
        }
    }

    private mutating func read(_ line: RecordedLine) throws(RecordedFault) {
        if let watch = line.number("watch") { return try read(line, watch: Int(clamping: watch)) }
        let number = Int32(clamping: try line.needed("method"))
        let method = Wire::Method(rawValue: number)
        let asked = try line.bytes("request")
        guard let request = Request(method, asked.span) else {
            throw RecordedFault("invalid request for method \(number)")
        }
        var operation = Operation(
            id: operations.count + 1, client: Int(clamping: try line.needed("client")),
            request: request, invoked: try line.moment("begin"), told: 0)
        switch line.word("outcome") {
        case "ok":
            let answered = try line.bytes("reply")
            guard let reply = Reply(method, answered.span) else {
                throw RecordedFault("invalid response for method \(number)")
            }
            operation.completed = try line.moment("end")
            operation.outcome = .answered(reply)
        case "refused":
            let code = ErrorCode(rawValue: Int32(clamping: try line.needed("code")))
            let isOpen = code.leavesOutcomeOpen && request.isCommand
            operation.completed = isOpen ? nil : try line.moment("end")
            operation.outcome = isOpen ? .unknown : .refused(code)
        case "unknown": operation.outcome = .unknown
        default: throw RecordedFault("'outcome' is not ok, refused or unknown")
        }
        operations.append(operation)
    }

    private mutating func read(_ line: RecordedLine, watch: Int) throws(RecordedFault) {
        if let revision = line.number("through") {
            watchObservations.append(
                WatchObservation(watch: watch, at: .zero, what: .through(Int64(clamping: revision)))
            )
            return
        }
        let at = try line.moment("at")
        let isBeginning = line.word("request") != nil
        let body = try line.bytes(isBeginning ? "request" : "reply")
        do throws(MessageFault) {
            let what: WatchObservation.What =
                isBeginning
                ? .begun(try WatchRequest(decoding: body.span))
                : .told(try WatchResponse(decoding: body.span))
            watchObservations.append(WatchObservation(watch: watch, at: at, what: what))
        } catch {
            throw RecordedFault("invalid watch message")
        }
    }
}

extension Request {
    /// Nil when the bytes are no request of this method, or of none that is recorded.
    fileprivate init?(_ method: Wire::Method, _ body: Bytes) {
        do throws(MessageFault) {
            switch method {
            case .put: self = .put(try PutRequest(decoding: body))
            case .range: self = .range(try RangeRequest(decoding: body))
            case .deleteRange: self = .delete(try DeleteRangeRequest(decoding: body))
            case .txn: self = .txn(try TxnRequest(decoding: body))
            case .compact: self = .compact(try CompactRequest(decoding: body))
            case .leaseGrant: self = .grant(try LeaseGrantRequest(decoding: body))
            case .leaseRevoke: self = .revoke(try LeaseRevokeRequest(decoding: body))
            case .leaseKeepAlive: self = .keepAlive(try LeaseKeepAliveRequest(decoding: body))
            case .leaseTimeToLive: self = .timeToLive(try LeaseTimeToLiveRequest(decoding: body))
            case .leaseList: self = .leases(try LeaseListRequest(decoding: body))
            default: return nil
            }
        } catch {
            return nil
        }
    }
}

extension Request {
    /// Values that it puts, on whatever path.
    var values: [[UInt8]] {
        switch self {
        case .put(let put): [put.value]
        case .txn(let txn): txn.puts.map(\.value)
        default: []
        }
    }

    /// Leases that its keys are to hang on.
    var leases: [Int64] {
        switch self {
        case .put(let put): put.lease == 0 ? [] : [put.lease]
        case .txn(let txn): txn.puts.map(\.lease).filter { $0 != 0 }
        default: []
        }
    }
}

extension TxnRequest {
    fileprivate var puts: [PutRequest] {
        (success + failure).flatMap { operation -> [PutRequest] in
            switch operation.operation {
            case .put(let put): [put]
            case .txn(let nested): nested.puts
            case .range, .deleteRange, nil: []
            }
        }
    }
}

extension Reply {
    /// Whether the answer says that something was written.
    var tellsOfWrites: Bool {
        switch self {
        case .put: true
        case .delete(let response): response.deleted > 0
        case .txn(let response): response.tellsOfWrites
        default: false
        }
    }
}

extension TxnResponse {
    fileprivate var tellsOfWrites: Bool {
        responses.contains { response in
            switch response.response {
            case .put: true
            case .deleteRange(let inner): inner.deleted > 0
            case .txn(let inner): inner.tellsOfWrites
            case .range, nil: false
            }
        }
    }
}

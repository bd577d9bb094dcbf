package import Base
package import Wire

/// The protocol state of one connection, without I/O.
///
/// It turns each received frame into an action, and tracks open calls, credit, GOAWAY and the time
/// of the last input.
package struct ProtocolState: Equatable {
    package enum Side: Equatable, Sendable {
        /// The client: it connected, and makes the calls.
        case caller
        /// The server: it accepted the connection, and responds.
        case callee
    }

    package enum Phase: Equatable, Sendable {
        /// Our Hello is sent. → `open` with the peer's, → `ended` on anything else.
        case opening
        /// → `ended` on a protocol error of either side.
        case open
        case ended
    }

    /// The action for a received frame. The details of the rarer ones are in properties.
    package enum Action: Equatable, Sendable {
        /// Nothing.
        case ignored
        /// The peer's Hello has arrived and is in `peer`.
        case ready
        /// A new call, to be dispatched.
        case request
        /// A rejected call: send ERROR on its stream.
        case refused(ErrorCode)
        /// A RESPONSE or ERROR for one of our calls, which is now closed.
        case answer
        /// A STREAM frame of a call of ours.
        case part
        /// The client cancelled an open call.
        case cancelled
        /// Credit arrived for this call or, on stream 0, for the connection.
        case credit
        /// A ping: send the body back.
        case echo
        /// The peer sent GOAWAY; see `goaway`.
        case goaway
        /// The peer ended the connection with the error in `failure`.
        case peerError
        /// Send ERROR (or GOAWAY) with `failure`, and close.
        case fault
    }

    /// Why the connection ended.
    package struct Failure: Equatable, Sendable {
        package var code: ErrorCode
        package var message: String
    }

    /// Fields are ordered by size, so that two entries with their keys fit in a cache line.
    struct Call: Equatable, Sendable {
        /// The STREAM bytes that the server may still send.
        var credit: Int
        /// On the client: bytes consumed and not yet returned as credit.
        var consumed = 0
        /// On the server: the size of the request.
        var size: UInt32 = 0
        var method: Method
    }

    package let side: Side
    package let settings: Settings
    private let inPlace = InPlace()
    package private(set) var phase = Phase.opening
    package private(set) var peer = Hello()
    package private(set) var failure: Failure?
    package private(set) var goaway: Goaway?
    /// We sent GOAWAY; calls above `lastCall` are ignored.
    package private(set) var hasSentGoaway = false
    /// The highest number of a call so far.
    package private(set) var lastCall: UInt32 = 0
    private var calls = CallTable<Call>()
    /// On the server: the size of all open requests.
    package private(set) var openBytes = 0
    private var credit = 0
    /// Bytes of the last CREDIT.
    package private(set) var given = 0
    private var consumed = 0
    private var started: Instant
    private var lastInput: Instant
    private var pingSent: Instant?
    /// When the last ping of a stall was sent.
    private var stallPing: Instant?
    private var handshakeLimit: Instant.Span

    package init(_ side: Side, _ settings: Settings, at now: Instant) {
        self.side = side
        self.settings = settings
        started = now
        lastInput = now
        handshakeLimit = side == .caller ? settings.slowHandshake : settings.handshake
        if side == .caller { credit = Int(settings.hello.connectionCredit) }
    }

    package var openCalls: Int { calls.count }
    package var openNumbers: [UInt32] { calls.numbers }
    package func isOpen(_ stream: UInt32) -> Bool { calls.contains(stream) }
    package func method(of stream: UInt32) -> Method? { calls[stream]?.method }

    /// Prefetches the call table before a batch of changes.
    package func prefetch() { calls.prefetch() }

    /// The largest body that the peer accepts.
    package var longestBody: Int { Int(peer.maximumFrame) }

    // MARK: Receiving

    package mutating func receive(_ header: FrameHeader, _ body: Bytes) -> Action {
        guard phase == .open else { return receiveFirst(header, body) }
        switch (header.type, side) {
        case (.request, .callee): return request(header, body.count)
        case (.response, .caller): return answer(header)
        case (.stream, .caller): return part(header, body.count)
        case (.error, _): return header.stream == 0 ? receivePeerError(body) : answer(header)
        case (.cancel, .callee): return cancel(header)
        case (.credit, _): return credit(header, body)
        case (.ping, _): return header.flags.contains(.ack) ? .ignored : .echo
        case (.goaway, _): return goaway(body)
        case (.hello, _): return fault(.badFrame, "a second HELLO on one connection")
        case (.request, .caller), (.cancel, .caller):
            return fault(.badFrame, "\(header.type) is not allowed from the server")
        case (.response, .callee):
            return fault(.badFrame, "\(header.type) is not allowed from the client")
        case (.stream, .callee):
            return fault(
                .creditOverrun, "STREAM is not allowed from the client, which has no credit")
        }
    }

    private mutating func receiveFirst(_ header: FrameHeader, _ body: Bytes) -> Action {
        guard phase == .opening else { return .ignored }
        if header.type == .error, header.stream == 0 { return receivePeerError(body) }
        if header.type == .goaway { return goaway(body) }
        guard header.type == .hello else {
            return fault(.badFrame, "the first frame was \(header.type), not HELLO")
        }
        do throws(MessageFault) {
            peer = try Hello(decoding: body)
        } catch {
            return fault(.badMessage, "malformed HELLO")
        }
        return checkHello()
    }

    private mutating func checkHello() -> Action {
        let mine = settings.hello
        let known = mine.requiredFeatures | mine.optionalFeatures
        let unknown = peer.requiredFeatures & ~known
        guard unknown == 0 else {
            let bits = String(unknown, radix: 16)
            return fault(
                .unknownFeature,
                "required features 0x\(bits) are not supported; upgrade this program")
        }
        guard peer.maximumFrame >= UInt32(Limits.smallestFrame) else {
            return fault(
                .invalidArgument,
                "maximum_frame is \(peer.maximumFrame), and must be \(Limits.smallestFrame) or more"
            )
        }
        guard agree(mine.clusterID, peer.clusterID) else {
            return fault(
                .clusterMismatch,
                "this is cluster \(hex(mine.clusterID)), not \(hex(peer.clusterID))")
        }
        guard agree(mine.memberID, peer.targetID), agree(mine.targetID, peer.memberID) else {
            return fault(
                .memberMismatch,
                "expected member \(hex(peer.targetID | mine.targetID)), but this is "
                    + hex(peer.targetID == 0 ? peer.memberID : mine.memberID))
        }
        peer.maximumFrame = min(peer.maximumFrame, UInt32(Wire.Limits.maximumFrame))
        if side == .callee { credit = Int(peer.connectionCredit) }
        phase = .open
        return .ready
    }

    private func agree(_ left: UInt64, _ right: UInt64) -> Bool {
        left == 0 || right == 0 || left == right
    }

    private func hex(_ number: UInt64) -> String { String(number, radix: 16) }

    private mutating func request(_ header: FrameHeader, _ size: Int) -> Action {
        guard header.stream > lastCall else {
            return fault(
                .badFrame,
                "call \(header.stream) follows call \(lastCall); call numbers must increase")
        }
        guard !hasSentGoaway else { return .ignored }
        lastCall = header.stream
        if let code = refusal(header, size) {
            return header.flags.contains(.oneWay) ? .ignored : .refused(code)
        }
        if !header.flags.contains(.oneWay) {
            calls.insert(
                header.stream,
                Call(credit: Int(peer.streamCredit), size: UInt32(size), method: header.method))
            openBytes += size
        }
        return .request
    }

    private func refusal(_ header: FrameHeader, _ size: Int) -> ErrorCode? {
        switch header.method {
        case .none, .unrecognized: return .unknownMethod
        default: break
        }
        if header.deadline == 0 { return .deadlineExceeded }
        if calls.count >= settings.calls { return .overloaded }
        if openBytes > 0, openBytes + size > settings.requestBytes { return .overloaded }
        return nil
    }

    private mutating func answer(_ header: FrameHeader) -> Action {
        guard side == .caller else {
            return fault(.badFrame, "\(header.type) is not allowed from the client")
        }
        guard let call = calls.remove(header.stream) else { return unknown(header) }
        guard call.method == header.method else { return mismatch(header, call.method) }
        return .answer
    }

    private mutating func part(_ header: FrameHeader, _ count: Int) -> Action {
        let before = calls.update(header.stream) { call in
            defer { call.credit -= count }
            return call
        }
        guard let call = before else { return unknown(header) }
        guard call.method == header.method else { return mismatch(header, call.method) }
        guard count <= call.credit, count <= credit else {
            return fault(
                .creditOverrun,
                "\(count) bytes on call \(header.stream) with credit for \(min(call.credit, credit))"
            )
        }
        credit -= count
        return .part
    }

    private mutating func cancel(_ header: FrameHeader) -> Action {
        guard header.stream <= lastCall || hasSentGoaway else { return unknown(header) }
        // The response may already be in flight.
        guard let call = calls[header.stream] else { return .ignored }
        guard call.method == header.method else { return mismatch(header, call.method) }
        return .cancelled
    }

    private mutating func credit(_ header: FrameHeader, _ body: Bytes) -> Action {
        let given: Int
        do throws(MessageFault) {
            given = Int(try Credit(decoding: body).bytes)
        } catch {
            return fault(.badMessage, "malformed CREDIT")
        }
        self.given = given
        // Only the server sends STREAM frames.
        guard side == .callee else { return .ignored }
        if header.stream == 0 {
            credit = min(Limits.credit, credit + given)
            return .credit
        }
        guard header.stream <= lastCall || hasSentGoaway else { return unknown(header) }
        let isOpen: Void? = calls.update(header.stream) {
            $0.credit = min(Limits.credit, $0.credit + given)
        }
        return isOpen == nil ? .ignored : .credit
    }

    private mutating func goaway(_ body: Bytes) -> Action {
        do throws(MessageFault) {
            goaway = try Goaway(decoding: body)
        } catch {
            return fault(.badMessage, "malformed GOAWAY")
        }
        return .goaway
    }

    private mutating func receivePeerError(_ body: Bytes) -> Action {
        phase = .ended
        do throws(MessageFault) {
            let error = try WireError(decoding: body)
            failure = Failure(code: error.code, message: error.message)
        } catch {
            failure = Failure(code: .badMessage, message: "malformed ERROR")
        }
        return .peerError
    }

    private mutating func unknown(_ header: FrameHeader) -> Action {
        fault(.badFrame, "\(header.type) for call \(header.stream), which is not open")
    }

    private mutating func mismatch(_ header: FrameHeader, _ method: Method) -> Action {
        fault(
            .badFrame,
            "\(header.type) of \(header.method) for call \(header.stream), which is \(method)")
    }

    /// Ends the connection with an error of our own.
    package mutating func fault(_ code: ErrorCode, _ message: String) -> Action {
        phase = .ended
        failure = Failure(code: code, message: message)
        return .fault
    }

    // MARK: Sending

    /// Allocates a call number; nil if the connection accepts no more calls.
    package mutating func open(_ method: Method, oneWay: Bool) -> UInt32? {
        guard phase == .open, goaway == nil, !hasSentGoaway, lastCall < Limits.lastCall else {
            return nil
        }
        lastCall += 1
        if !oneWay {
            calls.insert(
                lastCall, Call(credit: Int(settings.hello.streamCredit), method: method))
        }
        return lastCall
    }

    /// Closes a call; false if it is not open.
    package mutating func close(_ stream: UInt32) -> Bool {
        guard let call = calls.remove(stream) else { return false }
        openBytes -= Int(call.size)
        return true
    }

    /// STREAM bytes that may be sent on an open call now.
    package func creditLeft(_ stream: UInt32) -> Int {
        guard let call = calls[stream] else { return 0 }
        return max(0, min(call.credit, credit))
    }

    /// Deducts credit for a STREAM frame. Returns false and deducts nothing if there is too little.
    package mutating func spend(_ count: Int, on stream: UInt32) -> Bool {
        guard count <= credit else { return false }
        let isPaid = calls.update(stream) { call in
            guard count <= call.credit else { return false }
            call.credit -= count
            return true
        }
        guard isPaid == true else { return false }
        credit -= count
        return true
    }

    /// Records consumed STREAM bytes, and returns the credit to send now for the call and for the
    /// connection. Credit is returned once half a window is consumed.
    package mutating func consume(
        _ count: Int, on stream: UInt32
    ) -> (call: Int, connection: Int) {
        let half = Int(settings.hello.streamCredit) / 2
        let ofCall = calls.update(stream) { call in
            call.consumed += count
            guard call.consumed > half else { return 0 }
            defer { call.consumed = 0 }
            call.credit += call.consumed
            return call.consumed
        }
        consumed += count
        guard consumed > Int(settings.hello.connectionCredit) / 2 else { return (ofCall ?? 0, 0) }
        defer { consumed = 0 }
        credit += consumed
        return (ofCall ?? 0, consumed)
    }

    /// Stops accepting calls, and returns the GOAWAY to send.
    package mutating func goAway(_ code: ErrorCode, _ message: String) -> Goaway {
        hasSentGoaway = true
        return Goaway(code: code, message: message, lastStream: lastCall)
    }

    // MARK: Time

    package enum Due: Equatable, Sendable { case nothing, ping, handshakeTimeout, silence }

    /// The peer has not answered a ping in time, but its machine is there.
    package var isStalled: Bool { stallPing != nil }

    /// Records that input has arrived.
    package mutating func recordInput(at now: Instant) {
        lastInput = now
        pingSent = nil
        stallPing = nil
    }

    /// Records that the client has begun a TLS handshake, which may wait behind others.
    package mutating func recordHandshake() { handshakeLimit = settings.slowHandshake }

    /// Returns the ping or timeout that is due. `isDelivering` tells whether the peer's machine
    /// acknowledges what is sent.
    package mutating func checkTimeouts(
        at now: Instant, isDelivering: () -> Bool = { false }
    ) -> Due {
        switch phase {
        case .ended: return .nothing
        case .opening: return now.since(started) >= handshakeLimit ? .handshakeTimeout : .nothing
        case .open: break
        }
        guard let pingSent else {
            guard now.since(lastInput) >= settings.ping else { return .nothing }
            pingSent = now
            return .ping
        }
        guard now.since(pingSent) >= settings.silence else { return .nothing }
        guard now.since(lastInput) < settings.longestStall, isDelivering() else { return .silence }
        // Further pings show it if the machine goes away during the stall.
        if let stallPing, now.since(stallPing) < settings.ping { return .nothing }
        stallPing = now
        return .ping
    }
}

/// One request and its answer.
package final class Exchange {
    package let method: String
    /// The path and query, not unescaped.
    package let target: String
    package let body: [UInt8]
    /// The number of the listener that accepted the connection, as given to `Server.open`.
    package var listenerNumber: Int { connection.listenerNumber }

    enum Phase {
        /// → `streaming` with the head of an answer, → `over` with a whole one.
        case pending
        /// The answer comes bit by bit.
        case streaming
        case over
    }

    private let connection: HTTPConnection
    private(set) var phase = Phase.pending
    /// Who waits for long wants to know when nobody is there any more.
    private(set) var left: (() -> Void)?

    init(_ line: HTTPConnection, _ method: String, _ target: String, _ body: [UInt8]) {
        self.connection = line
        self.method = method
        self.target = target
        self.body = body
    }

    /// A header of the request; of several with one name the first. Only before the answer.
    package func header(_ name: String) -> String? {
        phase == .pending ? connection.head[name] : nil
    }

    // MARK: Answering

    /// The whole answer. Once.
    package func answer(_ status: Int, _ headers: [(String, String)], _ body: [UInt8]) {
        guard mayAnswer() else { return }
        phase = .over
        left = nil
        connection.write(status, headers, body, to: method)
    }

    package func answer(_ reply: Reply) {
        guard mayAnswer() else { return }
        phase = .over
        left = nil
        connection.write(reply, to: method)
    }

    /// The head of an answer whose body comes bit by bit: see `send` and `end`. With a `length`,
    /// the caller must send exactly that many bytes, or disconnect.
    package func begin(_ status: Int, _ headers: [(String, String)], length: Int? = nil) {
        guard mayAnswer() else { return }
        phase = .streaming
        connection.begin(status, headers, length: length)
    }

    /// False when nobody is there any more.
    private func mayAnswer() -> Bool {
        precondition(phase != .streaming, "a request is answered once")
        return phase == .pending
    }

    /// More of the body, or the last of it. Who reads too slowly is hung up on.
    package func send(_ part: BodyChunk) {
        guard phase == .streaming else { return }
        if part.isLast {
            phase = .over
            left = nil
        }
        connection.send(part, to: method)
    }

    package func send(_ bytes: [UInt8]) { send(BodyChunk(bytes)) }

    /// Calls `body` when the client has read most of what was sent, unless it disconnects first.
    package func whenDrained(_ body: @escaping () -> Void) {
        if phase == .streaming { connection.whenDrained(body) }
    }

    /// The body is complete.
    package func end() { send(.end) }

    /// It was answered, or nobody is there any more.
    package var isOver: Bool { phase == .over }

    // MARK: Leaving

    /// Calls when the caller is gone before the answer was complete; for those that wait for long.
    package func onDisconnect(_ body: @escaping () -> Void) {
        if phase != .over { left = body }
    }

    /// Ends the connection without another word.
    package func disconnect() {
        guard phase != .over else { return }
        connection.close()
    }

    /// Called when the connection has closed.
    func abandon() {
        guard phase != .over else { return }
        phase = .over
        let left = left
        self.left = nil
        left?()
    }
}

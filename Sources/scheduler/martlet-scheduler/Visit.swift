import Base
import EventLoop
import RPC
import Tickets
import Wire

/// One open call of proto/machine.proto: what a command says goes out as far as there is credit, and what is
/// typed goes in as far as there is room.
final class Visit {
    enum Voice { case output, errors }

    let connection: Connection
    let number: UInt32
    /// For the log: "'web.service': exec top"
    let what: String
    private let loop: Loop
    private var voices: [EventLoop.Stream] = []
    private var input: EventLoop.Stream?
    private var terminal: Pseudoterminal?
    /// Inputs that wait for room.
    private var waiting: [UInt32] = []
    private var code: UInt32?
    private var timer: Timer?
    private(set) var isOver = false
    /// Ends the command, and all that it has started.
    var onHangUp: () -> Void = {}
    var onSignal: (Int32) -> Void = { _ in }
    var onOver: () -> Void = {}

    init(_ connection: Connection, _ number: UInt32, _ what: String, on loop: Loop) {
        self.connection = connection
        self.number = number
        self.what = what
        self.loop = loop
        timer = Timer(on: loop) { [weak self] _ in self?.expire() }
    }

    // MARK: What is said

    /// Tells that it has begun.
    func begin() {
        connection.send(.stream, stream: number, method: .machineCall) { _ in }
    }

    func take(_ terminal: Pseudoterminal, _ window: Window?) {
        self.terminal = terminal
        if let window { resize(window) }
        input = terminal.stream
        listen(to: terminal.stream, .output)
        timer?.start(after: Tickets.Limits.idle)
    }

    func take(input: EventLoop.Stream) {
        self.input = input
        input.onEnd = { [weak self] _ in self?.endInput() }
    }

    func listen(to stream: EventLoop.Stream, _ voice: Voice) {
        voices.append(stream)
        stream.onRead = { [weak self, unowned stream] in
            self?.say($0, voice, stream) ?? $0.count
        }
        stream.onEnd = { [weak self, unowned stream] _ in self?.fellSilent(stream) }
        stream.resumeReading()
    }

    /// How much of it there was credit for; the rest is shown again when there is more.
    private func say(_ bytes: Bytes, _ voice: Voice, _ stream: EventLoop.Stream) -> Int {
        var used = 0
        while used < bytes.count {
            let room = connection.creditLeft(number) - Visit.envelope
            guard room > 0 else {
                stream.pauseReading()
                break
            }
            let count = min(bytes.count - used, room, Tickets.Limits.output)
            let part = bytes.extracting(used..<(used + count)).array
            let output =
                voice == .output ? MachineOutput(output: part) : MachineOutput(errors: part)
            guard
                connection.send(
                    .stream, stream: number, method: .machineCall, { output.encode(into: &$0) })
            else { return bytes.count }
            used += count
        }
        stir()
        return used
    }

    /// Bytes of a message around what it brings.
    private static let envelope = 16

    /// There is credit again.
    func goOn() {
        for stream in voices where stream.isPaused { stream.resumeReading() }
    }

    // MARK: What is typed

    func heard(_ request: MachineInputRequest, as number: UInt32) {
        stir()
        if let window = request.window { resize(window) }
        if request.signal != 0 { onSignal(Int32(truncatingIfNeeded: request.signal)) }
        if !request.bytes.isEmpty { input?.send(request.bytes.span) }
        if request.end { endInput() }
        guard let input, input.buffered > Tickets.Limits.input / 2 else { return answer(number) }
        waiting.append(number)
        input.whenBuffered(atMost: Tickets.Limits.input / 2) { [weak self] in self?.answerAll() }
    }

    private func answer(_ number: UInt32) {
        connection.send(.response, stream: number, method: .machineInput) { _ in }
    }

    private func answerAll() {
        for number in waiting { answer(number) }
        waiting = []
    }

    private func endInput() {
        // On a terminal that is a key, too.
        if let terminal { terminal.stream.send { $0.append(4) } } else { input?.finish() }
        if terminal == nil { input = nil }
        answerAll()
    }

    private func resize(_ window: Window) {
        terminal?.resize(columns: Int(window.columns), rows: Int(window.rows))
    }

    // MARK: The end

    /// The command has ended; what it said last may still be on its way.
    func ended(_ code: UInt32) {
        guard self.code == nil else { return }
        self.code = code
        terminal?.letGo()
        timer?.start(after: Visit.lastWords)
        settle()
    }

    private static let lastWords = Instant.Span.seconds(2)

    private func fellSilent(_ stream: EventLoop.Stream) {
        stream.close()
        voices.removeAll { $0 === stream }
        settle()
    }

    private func settle() {
        guard let code, voices.isEmpty, !isOver else { return }
        close()
        connection.send(.response, stream: number, method: .machineCall) {
            MachineCallResponse(code: code).encode(into: &$0)
        }
    }

    func fail(_ code: ErrorCode, _ why: String) {
        guard !isOver else { return }
        hangUp()
        connection.fail(number, .machineCall, WireError(code: code, message: why))
    }

    /// Nobody listens any more.
    func hangUp() {
        guard !isOver else { return }
        close()
        if code == nil { onHangUp() }
    }

    private func close() {
        isOver = true
        timer?.close()
        terminal?.close()
        for stream in voices { stream.close() }
        input?.close()
        answerAll()
        voices = []
        input = nil
        onOver()
    }

    /// Somebody is still there.
    private func stir() {
        if terminal != nil, code == nil { timer?.start(after: Tickets.Limits.idle) }
    }

    private func expire() {
        guard code == nil else {
            for stream in voices { stream.close() }
            voices = []
            return settle()
        }
        fail(.deadlineExceeded, "nobody has typed or said anything for 12 hours")
    }
}

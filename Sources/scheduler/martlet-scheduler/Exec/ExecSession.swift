import Base
import EventLoop
import RPC
import Tickets
import Tunnels
import Wire

/// One log stream, exec session, shell or tunnel; see proto/machine.proto. Output is sent as far as
/// the client's flow-control credit allows, and input is acknowledged as the command consumes it.
final class ExecSession {
    enum OutputKind { case output, errors }

    let connection: Connection
    let number: UInt32
    let method: Wire.Method
    /// Describes the session in the log: "exec in 'web.service'".
    let summary: String
    /// It is a connection of `martlet port-forward`.
    var isForwarded = false
    private let loop: Loop
    private var outputs: [EventLoop.Stream] = []
    private var input: EventLoop.Stream?
    private var terminal: Pseudoterminal?
    /// Input requests that are acknowledged once the input buffer has drained.
    private var waiting: [UInt32] = []
    private var code: UInt32?
    private var timer: Timer?
    private(set) var isClosed = false
    /// Kills the command and all its descendants.
    var onHangUp: () -> Void = {}
    var onSignal: (Int32) -> Void = { _ in }
    var onClose: () -> Void = {}

    init(
        _ connection: Connection, _ number: UInt32, _ method: Wire.Method, _ what: String,
        on loop: Loop
    ) {
        self.connection = connection
        self.number = number
        self.method = method
        self.summary = what
        self.loop = loop
        timer = Timer(on: loop) { [weak self] _ in self?.expire() }
    }

    /// `ExecRunner` keeps a closed session until its command is gone. The command would take an earlier
    /// close for the end of its input, and commit the half that it has read.
    deinit { input?.close() }

    // MARK: Output

    /// Notifies the client that the command has started.
    func sendStarted() {
        connection.send(.stream, stream: number, method: method) { _ in }
    }

    func attach(_ terminal: Pseudoterminal, _ window: Window?) {
        self.terminal = terminal
        if let window { resize(window) }
        input = terminal.stream
        forward(to: terminal.stream, .output)
        timer?.start(after: Tickets.Limits.idle)
    }

    func attach(input: EventLoop.Stream) {
        self.input = input
        input.onEnd = { [weak self] _ in self?.endInput() }
    }

    /// Relays in both directions, until the socket's peer closes it.
    func attach(socket: EventLoop.Stream) {
        input = socket
        sendStarted()
        forward(to: socket, .output)
        socket.onEnd = { [weak self, unowned socket] _ in
            self?.outputEnded(socket)
            self?.ended(0)
        }
    }

    func forward(to stream: EventLoop.Stream, _ kind: OutputKind) {
        outputs.append(stream)
        stream.onRead = { [weak self, unowned stream] in
            self?.sendOutput($0, kind, stream) ?? $0.count
        }
        stream.onEnd = { [weak self, unowned stream] _ in self?.outputEnded(stream) }
        stream.resumeReading()
    }

    /// Sends as much as the credit allows and returns that count. The rest is offered again later.
    private func sendOutput(_ bytes: Bytes, _ kind: OutputKind, _ stream: EventLoop.Stream) -> Int {
        var used = 0
        while used < bytes.count {
            let room = connection.creditLeft(number) - ExecSession.messageOverhead
            guard room > 0 else {
                stream.pauseReading()
                break
            }
            let count = min(bytes.count - used, room, Tickets.Limits.output)
            let part = bytes.extracting(used..<(used + count)).array
            let output =
                kind == .output ? MachineOutput(output: part) : MachineOutput(errors: part)
            guard
                connection.send(
                    .stream, stream: number, method: method, { output.encode(into: &$0) })
            else { return bytes.count }
            used += count
        }
        resetIdleTimer()
        return used
    }

    /// The bytes that a message needs in addition to its payload.
    private static let messageOverhead = 16

    /// Resumes reading the output after the client has granted more credit.
    func resumeOutput() {
        if code != nil, !isClosed { timer?.start(after: ExecSession.drainTimeout) }
        for stream in outputs where stream.isPaused { stream.resumeReading() }
    }

    // MARK: Input

    func handleInput(_ request: MachineInputRequest, as number: UInt32) {
        resetIdleTimer()
        if let window = request.window { resize(window) }
        if request.signal != 0 { onSignal(Int32(truncatingIfNeeded: request.signal)) }
        if !request.bytes.isEmpty { input?.send(request.bytes.span) }
        if request.end { endInput() }
        guard let input, input.buffered > Tickets.Limits.input / 2 else { return answer(number) }
        waiting.append(number)
        if method == .machineTunnel, input.buffered > Tunnels::Limits.backlog {
            return fail(.overloaded, "too much input; wait until it is acknowledged")
        }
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
        // On a terminal, end of input is the character Ctrl-D.
        if let terminal { terminal.stream.send { $0.append(4) } } else { input?.finish() }
        answerAll()
    }

    private func resize(_ window: Window) {
        terminal?.resize(columns: Int(window.columns), rows: Int(window.rows))
    }

    // MARK: Shutdown

    /// The command has exited. Its last output may still be unread.
    func ended(_ code: UInt32) {
        guard self.code == nil else { return }
        self.code = code
        terminal?.letGo()
        timer?.start(after: ExecSession.drainTimeout)
        finishIfDone()
    }

    private static let drainTimeout = Instant.Span.seconds(2)

    private func outputEnded(_ stream: EventLoop.Stream) {
        stream.close()
        outputs.removeAll { $0 === stream }
        finishIfDone()
    }

    private func finishIfDone() {
        guard let code, outputs.isEmpty, !isClosed else { return }
        close()
        connection.send(.response, stream: number, method: method) {
            MachineCallResponse(code: code).encode(into: &$0)
        }
    }

    func fail(_ code: ErrorCode, _ why: String) {
        guard !isClosed else { return }
        hangUp()
        connection.fail(number, method, WireError(code: code, message: why))
    }

    /// Ends the session without a response, and kills the command if it is still running.
    func hangUp() {
        guard !isClosed else { return }
        close()
        if code == nil { onHangUp() }
    }

    private func close() {
        isClosed = true
        timer?.close()
        terminal?.close()
        for stream in outputs { stream.close() }
        answerAll()
        outputs = []
        onClose()
    }

    /// Restarts the idle timeout of a terminal.
    private func resetIdleTimer() {
        if terminal != nil, code == nil { timer?.start(after: Tickets.Limits.idle) }
    }

    private func expire() {
        guard code == nil else {
            // The rest waits for a slow client, and `resumeOutput` starts the timer again.
            guard !outputs.contains(where: \.isPaused) else { return }
            for stream in outputs { stream.close() }
            outputs = []
            return finishIfDone()
        }
        fail(.deadlineExceeded, "the session was closed after 12 hours without input or output")
    }
}

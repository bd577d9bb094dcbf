package import Base
package import EventLoop
internal import RPC
package import Wire

/// A connection to one machine's own port; see proto/machine.proto. Calls are authorized by tickets
/// instead of user credentials.
package final class MachineConnection {
    package let address: Address
    private let channel: Channel
    private let loop: Loop

    init(_ channel: Channel, on loop: Loop) {
        self.channel = channel
        self.loop = loop
        address = channel.address
    }

    package typealias Then<Answer> = (Result<Answer, ClientFailure>) -> Void

    package func status(
        _ request: MachineStatusRequest = .init(), within span: Instant.Span,
        then: @escaping Then<MachineStatusResponse>
    ) {
        send(.machineStatus, request, span, then)
    }

    package func reach(
        _ request: MachineReachRequest, within span: Instant.Span,
        then: @escaping Then<MachineReachResponse>
    ) {
        send(.machineReach, request, span, then)
    }

    package func diagnostics(
        _ request: MachineDiagnosticsRequest, within span: Instant.Span,
        then: @escaping Then<MachineDiagnosticsResponse>
    ) {
        send(.machineDiagnostics, request, span, then)
    }

    func send<Answer: WireMessage>(
        _ method: Wire.Method, _ request: some WireMessage, _ span: Instant.Span,
        _ then: @escaping Then<Answer>
    ) {
        channel.call(
            method, timeout: span, encode: { request.encode(into: &$0) },
            then: { [address] failure, body in
                then(MachineConnection.answer(failure, body, address, span))
            })
    }

    /// Executes a ticket. The first call of `onOutput` has no data, and means that the
    /// command has started. With `holdsCredit`, the machine sends only a few MB ahead of
    /// `MachineCall.consume`.
    package func call(
        _ request: MachineCallRequest, holdsCredit: Bool = false,
        onOutput: @escaping (MachineOutput) -> Void, then: @escaping Then<MachineCallResponse>
    ) -> MachineCall {
        weak var owner: MachineCall?
        let call = channel.call(
            .machineCall, encode: { request.encode(into: &$0) },
            onPart: { body in
                owner?.received += body.count
                if let output = try? MachineOutput(decoding: body) { onOutput(output) }
            }, returnsCredit: !holdsCredit,
            then: { [address] failure, body in
                then(MachineConnection.answer(failure, body, address, Limits.connect))
            })
        let result = MachineCall(call, channel)
        owner = result
        return result
    }

    private static func answer<Answer: WireMessage>(
        _ failure: CallFailure?, _ body: Bytes, _ address: Address, _ span: Instant.Span
    ) -> Result<Answer, ClientFailure> {
        if let failure { return .failure(ClientFailure(failure, address, span)) }
        guard let answer = try? Answer(decoding: body) else {
            return .failure(.badAnswer(address, "expected a \(Answer.self)"))
        }
        return .success(answer)
    }

    package func close() { channel.close() }
}

/// A command that runs on a machine for us.
package final class MachineCall {
    private let call: Call
    private let channel: Channel
    private var underWay = 0
    fileprivate var received = 0
    /// There is room for more input.
    package var onRoom: (() -> Void)?

    init(_ call: Call, _ channel: Channel) {
        self.call = call
        self.channel = channel
    }

    /// Whether the machine is so far behind with what was typed that no more should be sent.
    package var isFull: Bool { underWay >= Limits.typed }

    package func type(_ bytes: [UInt8]) {
        underWay += bytes.count
        send(MachineInputRequest(bytes: bytes)) { [weak self] in
            self?.underWay -= bytes.count
            self?.onRoom?()
        }
    }

    /// Runs `body`, which disposes of all output so far, and then returns the credit for that.
    package func consume<Value>(_ body: () -> Value) -> Value {
        let count = exchange(&received, with: 0)
        defer { call.consumed(count) }
        return body()
    }

    /// Nothing more will be typed.
    package func end() { send(MachineInputRequest(end: true)) }

    package func resize(_ window: Window) { send(MachineInputRequest(window: window)) }

    package func signal(_ number: Int32) {
        send(MachineInputRequest(signal: UInt32(bitPattern: number)))
    }

    private func send(_ input: MachineInputRequest, then: @escaping () -> Void = {}) {
        guard !call.isOver else { return }
        var input = input
        input.call = call.number
        channel.call(
            .machineInput, encode: { input.encode(into: &$0) }, then: { _, _ in then() })
    }

    /// The command is hung up.
    package func cancel() { call.cancel() }
}

extension Client {
    /// Connects to the machine at `address` with this client's certificates. No other machine can
    /// take its calls, so they wait for a slow handshake.
    package func machine(at address: Address) -> MachineConnection {
        var settings = settings
        settings.handshakeWait = nil
        return MachineConnection(
            Channel(
                on: loop, to: address, settings,
                generator: SeededGenerator(seed: Loop.seed(), name: "machine"), keyring: keyring,
                transport: transport),
            on: loop)
    }
}

extension ClientFailure {
    /// Of a call that is made once, at one address.
    init(_ failure: CallFailure, _ address: Address, _ span: Instant.Span) {
        switch failure.cause {
        case .answered:
            self = .refused(
                WireError(
                    code: failure.code, message: failure.message,
                    retryAfterMs: failure.retryAfterMilliseconds), by: address)
        case .deadline:
            self = .timedOut(span, because: nil, mayHaveHappened: failure.mayHaveRun)
        case .disconnected where failure.mayHaveRun: self = .lost(address, failure.message)
        case .disconnected, .notSent:
            self = .unreachable([Unreached(address, failure.message, failure.obstacle)])
        }
    }
}

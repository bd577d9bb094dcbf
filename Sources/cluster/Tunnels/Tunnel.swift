internal import Base
internal import EventLoop
internal import RPC
internal import Wire

/// The client's end of a MACHINE_TUNNEL call, presented as a stream.
///
/// It owns its connection to the member, and lives until that or the stream is closed.
final class Tunnel {
    typealias Outcome = Result<EventLoop.Stream, RouteRace.RelayFailure>

    private let channel: Channel
    private let loop: Loop
    private var onOpen: ((Outcome) -> Void)?
    private var call: Call?
    /// This is one end of a socket pair. The owner gets the other.
    private var socket: EventLoop.Stream?
    private var unacknowledged = 0
    private var heldCredit = 0

    init(
        to target: Address, over channel: Channel, on loop: Loop,
        onOpen: @escaping (Outcome) -> Void
    ) {
        self.channel = channel
        self.loop = loop
        self.onOpen = onOpen
        let request = MachineTunnelRequest(
            address: target.description, timeoutMs: Limits.connectMilliseconds)
        call = channel.call(
            .machineTunnel, encode: { request.encode(into: &$0) }, onPart: { self.receive($0) },
            returnsCredit: false, then: { failure, _ in self.fail(self.cause(of: failure)) })
    }

    func close() {
        onOpen = nil
        socket.take()?.finish()
        loop.nextTurn { self.channel.close() }
    }

    private func open() {
        do throws(LoopFailure) {
            let (ours, theirs) = try EventLoop.Stream.pair(on: loop)
            socket = ours
            ours.onRead = { self.send($0) }
            ours.onEnd = { _ in self.close() }
            ours.resumeReading()
            let report = onOpen.take()
            report?(.success(theirs))
        } catch {
            fail(.unavailable(error.description))
        }
    }

    private func receive(_ body: Bytes) {
        if onOpen != nil { open() }
        guard let socket, let part = try? MachineOutput(decoding: body) else { return close() }
        socket.send { $0 += part.output }
        heldCredit += body.count
        socket.whenBuffered(atMost: Limits.part) {
            let count = exchange(&self.heldCredit, with: 0)
            self.call?.consumed(count)
        }
    }

    private func send(_ bytes: Bytes) -> Int {
        var used = 0
        while used < bytes.count, unacknowledged < Limits.window {
            let count = min(bytes.count - used, Limits.part)
            let input = MachineInputRequest(
                call: call?.number ?? 0, bytes: bytes.extracting(used..<(used + count)).array)
            used += count
            unacknowledged += count
            channel.call(
                .machineInput, encode: { input.encode(into: &$0) },
                then: { failure, _ in
                    self.unacknowledged -= count
                    if failure == nil { self.socket?.resumeReading() } else { self.close() }
                })
        }
        if used < bytes.count { socket?.pauseReading() }
        return used
    }

    private func fail(_ cause: RouteRace.RelayFailure) {
        let report = onOpen
        close()
        report?(.failure(cause))
    }

    private func cause(of failure: CallFailure?) -> RouteRace.RelayFailure {
        guard let failure else { return .unavailable("\(channel.address) has closed the tunnel") }
        guard failure.cause == .answered else { return .unavailable(failure.message) }
        switch failure.code {
        case .unknownMethod: return .unsupported
        case .noLeader: return .targetDown(failure.message)
        default: return .unavailable("\(channel.address) refused: \(failure.message)")
        }
    }
}

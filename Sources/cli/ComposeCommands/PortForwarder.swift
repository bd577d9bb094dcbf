internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Projects
internal import Tickets
internal import UnitFiles
internal import UserOperations
internal import Wire

/// Listens on the loopback, and relays each connection through a ticket of its own.
final class PortForwarder {
    private let names: [UnitName]
    private let client: Client
    private let session: CommandContext
    private let view: () -> ClusterView
    private var listeners: [Listener] = []
    private var calls: [ObjectIdentifier: (stream: EventLoop.Stream, call: TicketedCall)] = [:]

    /// The machine sends more when no more than so many bytes wait for the local client.
    private static let backlog = 256 << 10

    init(
        _ names: [UnitName], _ client: Client, _ session: CommandContext,
        view: @escaping () -> ClusterView
    ) {
        (self.names, self.client, self.session, self.view) = (names, client, session, view)
    }

    static func address(of target: ForwardTarget, _ view: ClusterView) throws(RequestError)
        -> Address
    {
        guard view.machines[target.machine]?.takesServiceCalls == true else {
            throw .failed(
                "machine '\(target.machine)' runs an earlier release, which forwards no ports. Update it first"
            )
        }
        return try view.agentAddress(of: target.machine)
    }

    func listen(on local: UInt16, for port: UInt16) throws(CommandError) -> Address {
        do throws(LoopFailure) {
            let listener = try Listener.open(on: client.loop, .host("127.0.0.1", port: local)) {
                [weak self] in self?.accept($0, for: port)
            }
            listeners.append(listener)
            return listener.address
        } catch {
            throw .failed("\(error). '0:\(port)' takes any free local port")
        }
    }

    private func accept(_ stream: EventLoop.Stream, for port: UInt16) {
        let view = view()
        do throws(RequestError) {
            guard let target = ForwardTarget(among: names, view) else {
                throw .failed("'\(names[0].prefix)' is not running")
            }
            relay(stream, to: port, of: target, at: try PortForwarder.address(of: target, view))
        } catch {
            session.note("closed a connection: \(error.message)")
            stream.close()
        }
    }

    private func relay(
        _ stream: EventLoop.Stream, to port: UInt16, of target: ForwardTarget, at address: Address
    ) {
        let id = ObjectIdentifier(stream)
        var errors: [UInt8] = []
        let call = TicketedCall(
            client, to: address, .container(target.unit, .connect), on: target.machine,
            CallTicket(arguments: ["\(port)"]),
            onOutput: { [weak self] output in
                errors += output.errors.prefix(
                    max(0, UserOperations::Limits.errorText - errors.count))
                self?.send(output.output, id)
            },
            then: { [weak self] outcome in
                let what = "forward a connection to '\(target.unit)' on '\(target.machine)'"
                switch outcome {
                case .success(0): self?.finish(id)
                case .success(let code):
                    self?.finish(
                        id, .failed("cannot \(what): \(TicketedCall.reason(errors, code: code))"))
                case .failure(let failure):
                    self?.finish(id, .agent(what, on: target.machine, address, failure))
                }
            })
        call.holdsCredit = true
        call.onStart = { [weak self] in self?.read(id) }
        calls[id] = (stream, call)
    }

    private func read(_ id: ObjectIdentifier) {
        guard let (stream, ticketed) = calls[id], let call = ticketed.call else { return }
        stream.onRead = { [unowned stream] bytes in
            call.type(bytes.array)
            if call.isFull { stream.pauseReading() }
            return bytes.count
        }
        call.onRoom = { [weak self, weak call] in
            guard let stream = self?.calls[id]?.stream, stream.isPaused, call?.isFull == false
            else { return }
            stream.resumeReading()
        }
        stream.onEnd = { [weak self] end in
            guard case .failed = end else {
                call.onRoom = nil
                return call.end()
            }
            self?.drop(id)
        }
        stream.resumeReading()
    }

    private func send(_ bytes: [UInt8], _ id: ObjectIdentifier) {
        guard let (stream, ticketed) = calls[id] else { return }
        stream.send(bytes.span)
        let requestMore = { [weak ticketed] () -> Void in ticketed?.call?.consume {} }
        guard stream.buffered > PortForwarder.backlog else { return requestMore() }
        stream.whenBuffered(atMost: PortForwarder.backlog, then: requestMore)
    }

    /// The local client still gets all that the machine has sent.
    private func finish(_ id: ObjectIdentifier, _ error: OperationError? = nil) {
        if let error { session.note(CommandError(error, session).message) }
        calls.removeValue(forKey: id)?.stream.finish()
    }

    private func drop(_ id: ObjectIdentifier) {
        guard let (stream, call) = calls.removeValue(forKey: id) else { return }
        call.cancel()
        stream.close()
    }

    func close() {
        for listener in listeners { listener.close() }
        for id in Array(calls.keys) { drop(id) }
    }
}

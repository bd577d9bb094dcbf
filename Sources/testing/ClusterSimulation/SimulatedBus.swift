import Base
import Placement
import Scheduling
import Simulation

/// A model of the agent's connection to systemd: ordered, with delays and injected errors.
final class SimulatedBus {
    private let process: Process
    private let deliver: (BusEvent) -> Void
    /// Nil while disconnected.
    private var channels: (there: OrderedChannel, back: OrderedChannel)?

    private var node: Node { process.node }
    private var world: World { process.world }

    init(_ process: Process, send: @escaping (BusEvent) -> Void) {
        self.process = process
        deliver = send
    }

    func perform(_ effect: BusEffect) {
        switch effect {
        case .connect: connect()
        case .disconnect: disconnect()
        case .listUnits:
            request { [self] back in
                send(
                    .listed(injectedError().map { .failure($0) } ?? .success(node.systemd.states)),
                    on: back)
            }
        case .reload(let purpose):
            request { [self] back in
                let error = injectedError()
                if error == nil { node.systemd.reload() }
                send(.reloaded(purpose, error), on: back)
                if error == nil { send(.changesMissed, on: back) }
            }
        case .enqueue(let job): enqueue(job)
        // The simulated listings have exit codes.
        case .readExit: break
        case .resetFailed(let unit): request { [self] _ in node.systemd.resetFailed(unit) }
        }
    }

    /// Drops the connection. systemd discards the requests that it has not read, and the agent
    /// cannot tell which those are.
    func lose() {
        guard channels != nil else { return }
        disconnect()
        process.after(.zero) { [deliver] in deliver(.lost("the connection was closed")) }
    }

    private func connect() {
        let back = OrderedChannel(process)
        channels = (OrderedChannel(process, isOutgoing: true), back)
        node.systemd.onUnit = { [self] in send(.changed($0), on: back) }
    }

    private func disconnect() {
        channels?.there.cut()
        channels?.back.cut()
        channels = nil
        node.systemd.onUnit = nil
    }

    private func pause() -> Instant.Span { world.systemd.around(.milliseconds(2)) }

    private func request(_ body: @escaping (_ back: OrderedChannel) -> Void) {
        guard let channels else { return }
        channels.there.send(after: pause()) { body(channels.back) }
    }

    private func send(_ event: BusEvent, on back: OrderedChannel) {
        back.send(after: pause()) { [deliver] in deliver(event) }
    }

    private func injectedError(mayReject: Bool = true) -> BusFailure? {
        guard node.hasBusErrors, world.systemd.once(in: 3) else { return nil }
        world.count(\.busErrors)
        return mayReject && world.systemd.coin()
            ? BusFailure(.rejected, "injected refusal")
            : BusFailure(.unconfirmed, "injected timeout")
    }

    private func enqueue(_ job: SystemdJob) {
        if !SimulatedFenceTimers.owns(job.unit) {
            world.count(job.kind == .stop ? \.stops : \.starts)
            world.faultInjector.fireIfArmed(.order, for: process)
        }
        if job.kind != .stop { perform(.resetFailed(job.unit)) }
        request { [self] back in
            // systemd does not refuse to cancel a start job.
            let cancels = job.kind == .stop && node.systemd.units[job.unit]?.isRunning == false
            guard let error = injectedError(mayReject: !cancels) else {
                return run(job, replyingOn: back)
            }
            if error.kind == .unconfirmed, world.systemd.coin() { _ = submit(job) { _ in } }
            send(.failed(job, error), on: back)
        }
    }

    private func run(_ job: SystemdJob, replyingOn back: OrderedChannel) {
        let failure = submit(job) { [self] in send(.finished(job, failure: $0), on: back) }
        back.send(after: pause()) { [self] in
            node.systemd.setAcknowledged(job.unit, true)
            deliver(failure.map { .failed(job, $0) } ?? .queued(job))
        }
    }

    private func submit(_ job: SystemdJob, then: @escaping (String?) -> Void) -> BusFailure? {
        if job.kind != .start { world.checker.willStop(world, node, job.unit) }
        defer { node.systemd.setAcknowledged(job.unit, false) }
        return node.systemd.enqueue(job, then: then)
    }
}

import Base
import Client
import ClusterModel
import EventLoop
import Leading
import Tickets
import UserOperations
import Wire

/// Asks machines for an image or its tag, one after the other until one succeeds.
final class TagPull {
    private static let timeout = Instant.Span.seconds(7_200)
    private static let outputLimit = 1 << 20

    private let query: PullQuery
    private let client: Client
    private let view: ClusterView
    private let then: (Answer) -> Void
    private var machines: ArraySlice<String>
    private var call: TicketedCall?
    private var timer: Timer?
    private var output: [UInt8] = []
    private var errors: [UInt8] = []
    /// That of the first machine.
    private var failure: String?

    /// `then` is called on a later turn of the loop.
    init(
        _ query: PullQuery, _ client: Client, in view: ClusterView, then: @escaping (Answer) -> Void
    ) {
        (self.query, self.client, self.view, self.then) = (query, client, view, then)
        machines = query.machines[...]
        client.loop.nextTurn { [weak self] in self?.askNext() }
    }

    private func askNext() {
        close()
        guard let machine = machines.popFirst() else {
            return then(.pulled([], failure: failure ?? "no machine is online"))
        }
        guard let address = try? view.agentAddress(of: machine) else {
            return fail("it accepts no remote calls", on: machine)
        }
        (output, errors) = ([], [])
        call = TicketedCall(
            client, to: address, .pull(query.namespace), on: machine,
            CallTicket(arguments: [query.policy, query.image]),
            onOutput: { [weak self] in self?.receive($0) },
            then: { [weak self] in self?.end($0, on: machine) })
        timer = Timer(on: client.loop) { [weak self] _ in self?.fail("timed out", on: machine) }
        timer?.start(every: TagPull.timeout)
    }

    private func receive(_ part: MachineOutput) {
        output = (output + part.output).suffix(TagPull.outputLimit)
        errors = (errors + part.errors).suffix(TagPull.outputLimit)
    }

    private func end(_ outcome: Result<UInt32, ClientFailure>, on machine: String) {
        switch outcome {
        case .success(0):
            close()
            then(.pulled(output, failure: nil))
        case .success(let code):
            let line = errors.split(separator: 0x0A).last.map {
                String(String(decoding: $0, as: UTF8.self).trimmingPrefix("martlet: "))
            }
            fail(line ?? "the command ended with code \(code)", on: machine)
        case .failure(let error): fail(error.message, on: machine)
        }
    }

    private func fail(_ reason: String, on machine: String) {
        failure = failure ?? "on '\(machine)': \(reason)"
        askNext()
    }

    /// Hangs up the command that runs.
    func close() {
        call.take()?.cancel()
        timer.take()?.close()
    }
}

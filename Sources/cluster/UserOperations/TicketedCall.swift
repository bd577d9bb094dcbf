internal import Base
package import Client
package import ClusterModel
package import EventLoop
internal import TLS
package import Tickets
package import Wire

/// One call to a machine's agent: writes a ticket to the store, presents it to the agent, and
/// forwards the output.
package final class TicketedCall {
    package typealias Then = (Result<UInt32, ClientFailure>) -> Void

    private let client: Client
    private let connection: MachineConnection
    private let onOutput: (MachineOutput) -> Void
    private var then: Then?
    private var lease: Int64 = 0
    /// Set when the first output arrives.
    package private(set) var call: MachineCall?
    private var pending: MachineCall?
    /// Whether the store has taken the ticket, so that a failure is the machine's.
    package var hasTicket: Bool { pending != nil }
    package var onStart: () -> Void = {}
    /// See `MachineConnection.call`. Set it before the loop runs.
    package var holdsCredit = false

    /// Starts the call described by `ticket`, whose secret is generated here. `then` receives the
    /// command's exit code. `hidesCommand` needs a machine with `takesSecretFiles`.
    package init(
        _ client: Client, to address: Address, _ kind: Ticket.Purpose, on machine: String,
        _ ticket: CallTicket, _ window: Window? = nil, hidesCommand: Bool = false,
        onOutput: @escaping (MachineOutput) -> Void, then: @escaping Then
    ) {
        self.client = client
        self.onOutput = onOutput
        self.then = then
        connection = client.machine(at: address)
        var ticket = ticket
        ticket.secret = TicketedCall.randomBytes()
        let key = Ticket(kind, on: machine, Loop.seed(), Loop.seed()).key
        var request = MachineCallRequest(key: key, secret: ticket.secret, window: window)
        if hidesCommand {
            request.command = ticket.takeCommand(
                salt: TicketedCall.randomBytes(), digest: Secret.digest)
        }
        writeTicket(key, ticket, request)
    }

    private static func randomBytes() -> [UInt8] {
        (0..<4).flatMap { _ in
            let word = Loop.seed()
            return (0..<8).map { UInt8(truncatingIfNeeded: word >> (8 * $0)) }
        }
    }

    private func writeTicket(_ key: [UInt8], _ ticket: CallTicket, _ request: MachineCallRequest) {
        let policy = CallPolicy(timeout: Limits.ticketTimeout)
        client.grant(LeaseGrantRequest(ttl: Tickets.Limits.life), policy) { [weak self] outcome in
            guard let self, then != nil else { return }
            guard case .success(let granted) = outcome else { return fail(outcome.map { _ in }) }
            lease = granted.id
            let put = PutRequest(key: key, value: ticket.encoded, lease: granted.id)
            client.put(put, policy) { [weak self] outcome in
                guard let self, then != nil else { return }
                guard case .success = outcome else { return fail(outcome.map { _ in }) }
                startCall(request)
            }
        }
    }

    private func startCall(_ request: MachineCallRequest) {
        pending = connection.call(
            request, holdsCredit: holdsCredit,
            onOutput: { [weak self] output in
                guard let self else { return }
                if call == nil {
                    call = pending
                    onStart()
                }
                onOutput(output)
            },
            then: { [weak self] outcome in self?.end(outcome.map(\.code)) })
    }

    private func fail(_ outcome: Result<Void, ClientFailure>) {
        if case .failure(let failure) = outcome { end(.failure(failure)) }
    }

    private func end(_ outcome: Result<UInt32, ClientFailure>) {
        let completion = then.take()
        client.loop.nextTurn { [closing = connection] in closing.close() }
        completion?(outcome)
    }

    /// Why a command has failed, as one line from its standard error.
    package static func reason(_ errors: [UInt8], code: UInt32) -> String {
        let lines = String(decoding: errors, as: UTF8.self).split(whereSeparator: \.isNewline)
        let text = lines.map { $0.trimmingPrefix("martlet: ") }.joined(separator: "; ")
        return text.isEmpty ? "it exited with \(code)" : TerminalText.escape(text)
    }

    /// Cancels the call, which hangs up the remote command.
    package func cancel() {
        guard then != nil else { return }
        then = nil
        pending?.cancel()
        // The cancellation must be sent before the connection is closed.
        client.loop.nextTurn { [closing = connection] in closing.close() }
    }
}

extension ClusterView {
    /// The address of the machine's agent.
    package func agentAddress(of machine: String) throws(RequestError) -> Address {
        guard let record = machines[machine] else {
            throw .failed("machine '\(machine)' is not online. Try 'martlet machine list'")
        }
        guard let address = try? Address(record.listen) else {
            throw .failed(
                "machine '\(machine)' does not accept remote calls: its martlet-scheduler "
                    + "\(record.version) has no listen address"
            )
        }
        return address
    }
}

extension OperationError {
    /// A failed `TicketedCall`, with advice if the agent cannot be reached.
    package static func agent(
        _ what: String, on machine: String, _ address: Address, _ failure: ClientFailure
    ) -> OperationError {
        if case .unreachable = failure, address.isLoopback {
            return .failed(
                "cannot \(what): martlet-scheduler on '\(machine)' is stopped, or listens "
                    + "only on loopback (\(address)). To allow remote calls, start it with "
                    + "certificates (--cert-file) or an address (--listen)"
            )
        }
        return .call(what, failure)
    }
}

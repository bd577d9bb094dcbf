internal import Base
internal import Client
internal import EventLoop
internal import Fleet
internal import Tickets
internal import Wire

/// One thing that is done on a machine: gets a ticket of the store, shows it there, and hands on what comes.
final class Excursion {
    typealias Then = (Result<UInt32, ClientFailure>) -> Void

    private let client: Client
    private let line: MachineLine
    private let onOutput: (MachineOutput) -> Void
    private var then: Then?
    private var lease: Int64 = 0
    /// There once it has begun.
    private(set) var call: MachineCall?
    private var pending: MachineCall?
    var onBegin: () -> Void = {}

    /// `paper` says how; its secret is made here. `then` hears the command's exit code.
    init(
        _ client: Client, to address: Address, _ errand: Ticket.Errand, on machine: String,
        _ paper: CallTicket, _ window: Window? = nil,
        onOutput: @escaping (MachineOutput) -> Void, then: @escaping Then
    ) {
        self.client = client
        self.onOutput = onOutput
        self.then = then
        line = client.machine(at: address)
        var paper = paper
        paper.secret = (0..<4).flatMap { _ in
            let word = Loop.seed()
            return (0..<8).map { UInt8(truncatingIfNeeded: word >> (8 * $0)) }
        }
        let key = Ticket(errand, on: machine, Loop.seed(), Loop.seed()).key
        buy(key, paper, MachineCallRequest(key: key, secret: paper.secret, window: window))
    }

    private func buy(_ key: [UInt8], _ paper: CallTicket, _ request: MachineCallRequest) {
        let patience = Patience(timeout: Limits.timeout)
        client.grant(LeaseGrantRequest(ttl: Tickets.Limits.life), patience) { [weak self] outcome in
            guard let self, then != nil else { return }
            guard case .success(let granted) = outcome else { return fail(outcome.map { _ in }) }
            lease = granted.id
            let ticket = PutRequest(key: key, value: paper.encoded, lease: granted.id)
            client.put(ticket, patience) { [weak self] outcome in
                guard let self, then != nil else { return }
                guard case .success = outcome else { return fail(outcome.map { _ in }) }
                go(request)
            }
        }
    }

    private func go(_ request: MachineCallRequest) {
        pending = line.call(
            request,
            onOutput: { [weak self] output in
                guard let self else { return }
                if call == nil {
                    call = pending
                    onBegin()
                }
                onOutput(output)
            },
            then: { [weak self] outcome in self?.end(outcome.map(\.code)) })
    }

    private func fail(_ outcome: Result<Void, ClientFailure>) {
        if case .failure(let failure) = outcome { end(.failure(failure)) }
    }

    private func end(_ outcome: Result<UInt32, ClientFailure>) {
        let told = then.take()
        client.loop.nextTurn { [line] in line.close() }
        told?(outcome)
    }

    /// What runs there is hung up.
    func cancel() {
        guard then != nil else { return }
        then = nil
        pending?.cancel()
        // The word must leave before the line is closed.
        client.loop.nextTurn { [line] in line.close() }
    }
}

extension Session {
    /// Where a machine can be asked.
    func address(of machine: String, _ book: UnitBook) throws(Complaint) -> Address {
        guard let record = book.machines[machine] else {
            throw .failed("'\(machine)' is not there now. Try 'martlet machine list'")
        }
        guard let address = try? Address(record.listen) else {
            throw .failed(
                "'\(machine)' takes no calls: its martlet-scheduler \(record.version) does not listen"
            )
        }
        return address
    }

    /// With what somebody can do about it.
    func complaint(_ what: String, on machine: String, _ address: Address, _ failure: ClientFailure)
        -> Complaint
    {
        if case .unreachable = failure, address.isLoopback {
            return .failed(
                "cannot \(what): the martlet-scheduler of '\(machine)' is stopped, or answers only itself, at "
                    + "\(address). Then give it certificates (--cert-file), or an address (--listen)"
            )
        }
        return complaint(what, failure)
    }
}

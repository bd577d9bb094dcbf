internal import Base
internal import Client
internal import ClusterModel
internal import EventLoop
internal import Logs
internal import Tickets
internal import UnitFiles
internal import Wire

/// The entries of one source on one machine. A later call goes on where the last one has ended.
final class JournalStream {
    enum Event {
        case entry(JournalEntry)
        /// The past lines are complete.
        case present(hasUnits: Bool)
        case failed(OperationError)
        /// The store has not taken the ticket.
        case refused(OperationError)
    }

    let id: Int
    let source: LogSource
    let machine: String
    var onEvent: (Event) -> Void = { _ in }
    /// Only a machine that has or had one of the units is followed.
    var isNeeded = false

    /// The machine has answered with an error that another call would only repeat.
    private(set) var isBroken = false

    private let client: Client
    /// What the next call asks for.
    private var ticket: CallTicket
    private var call: TicketedCall?
    private var decoder = EntryDecoder()
    private var errors: [UInt8] = []
    /// In microseconds since 1970.
    private var resumeTime: UInt64 = 0
    /// The machine's boot, and the time, at which the last call began.
    private var began: (boot: String, time: Instant)?

    init(_ client: Client, _ source: LogSource, on machine: String, _ ticket: CallTicket, id: Int) {
        (self.client, self.source, self.machine, self.id) = (client, source, machine, id)
        self.ticket = ticket
        self.ticket.journal = ticket.journal ?? JournalRequest()
        if case .namespace(_, let services) = source { self.ticket.journal?.services = services }
    }

    /// Whether its call has been waiting for the machine for some time.
    var isOverdue: Bool {
        call != nil && call?.call == nil
            && client.loop.now.since(began?.time ?? .zero) >= Limits.journalStart
    }

    /// Makes the first call, or another one if it follows and has none.
    func resume(in view: ClusterView) {
        let record = view.machines[machine]
        // A machine that has lost its power leaves the connection open.
        if call != nil, let record, record.boot != began?.boot { close() }
        guard call == nil, !isBroken, began == nil || ticket.follow && isNeeded, let record else {
            return
        }
        began = (record.boot, client.loop.now)
        do throws(RequestError) {
            open(try view.agentAddress(of: machine), isEarlier: !record.takesServiceCalls)
        } catch {
            onEvent(.failed(.request(error)))
        }
    }

    private func open(_ address: Address, isEarlier: Bool) {
        var request = ticket
        request.follow = ticket.follow && isNeeded
        (decoder, errors) = (EntryDecoder(), [])
        let purpose: Ticket.Purpose
        switch source {
        case .namespace(let namespace, _): purpose = .namespaceJournal(namespace)
        case .unit(let unit):
            purpose = .journal(unit)
            if isEarlier, let filter = try? LogFilter(ticket) {
                decoder = EntryDecoder(ofEarlierRelease: unit.description, filter)
                (request.json, request.journal) = (true, nil)
            }
        }
        call = TicketedCall(
            client, to: address, purpose, on: machine, request,
            onOutput: { [weak self] in self?.receive($0) },
            then: { [weak self] in self?.ended($0, address, isEarlier: isEarlier) })
        call?.holdsCredit = true
        // journalctl does not say where its past lines end.
        if isEarlier, request.follow {
            call?.onStart = { [weak self] in self?.onEvent(.present(hasUnits: false)) }
        }
    }

    private func receive(_ output: MachineOutput) {
        errors += output.errors.prefix(max(0, Limits.errorText - errors.count))
        let entries: [JournalEntry]
        do { entries = try decoder.decode(output.output) } catch {
            close()
            return fail(error.description, isFinal: true)
        }
        for entry in entries {
            if !entry.cursor.isEmpty { ticket.journal?.afterCursor = entry.cursor }
            ticket.lines = Logs::Limits.allLines
            guard !entry.unit.isEmpty else {
                onEvent(.present(hasUnits: entry.hasUnits))
                continue
            }
            // Without a cursor, the time says where to go on.
            if entry.cursor.isEmpty { resumeTime = max(resumeTime, entry.timeUs &+ 1) }
            onEvent(.entry(entry))
        }
        if entries.isEmpty { requestMore() }
    }

    func requestMore() { call?.call?.consume {} }

    private func ended(
        _ outcome: Result<UInt32, ClientFailure>, _ address: Address, isEarlier: Bool
    ) {
        let hasTicket = call?.hasTicket == true
        close()
        switch outcome {
        case .success(0): if isEarlier { onEvent(.present(hasUnits: false)) }
        case .success(let code): fail(TicketedCall.reason(errors, code: code), isFinal: code < 128)
        case .failure(let failure) where !hasTicket && failure.code == .notPermitted:
            onEvent(.refused(.call("read the logs", failure)))
        case .failure(.lost): onEvent(.failed(.failed("lost the connection to '\(machine)'")))
        case .failure(let failure):
            onEvent(.failed(.agent("read the logs on '\(machine)'", on: machine, address, failure)))
        }
    }

    private func fail(_ reason: String, isFinal: Bool) {
        isBroken = isFinal
        onEvent(.failed(.failed("cannot read the logs on '\(machine)': \(reason)")))
    }

    func close() {
        call.take()?.cancel()
        if ticket.journal?.afterCursor == "" { ticket.sinceUs = max(ticket.sinceUs, resumeTime) }
    }
}

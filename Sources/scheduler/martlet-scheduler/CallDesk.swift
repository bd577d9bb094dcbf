import Base
import Client
import Daemon
import EventLoop
import Glibc
import RPC
import SystemdBus
import TLS
import Tickets
import UnitFiles
import Wire

/// Serves this machine's RPC port: logs, exec sessions and shells for clients with a ticket, and
/// the machine's status for any client.
final class CallDesk {
    private let client: Client
    private let options: Options
    private let log: Log
    private let server: Server
    private let witness: Witness
    private var visits: [Visit] = []
    private var guests: Guests

    init(
        _ client: Client, _ keyring: Keyring?, _ options: Options, _ log: Log
    ) throws(LoopFailure) {
        self.client = client
        self.options = options
        self.log = log
        server = Server(
            on: client.loop, Settings(software: "martlet-scheduler/\(Options.version)"))
        witness = Witness(client)
        guests = Guests(client.loop, options, log)
        server.security = keyring.map { Security($0, expecting: .user) }
        server.onConnection = { [weak self] in self?.greet($0) }
        server.onClose = { [weak self] connection, _ in
            for visit in self?.visits(of: connection) ?? [] { visit.hangUp() }
        }
        try listen()
    }

    // MARK: Listener

    private func listen() throws(LoopFailure) {
        for socket in Activation.sockets() {
            _ = try server.adopt(descriptor: socket.descriptor, socket.kind)
        }
        guard server.listeners.isEmpty else { return }
        do throws(LoopFailure) {
            try server.listen(on: options.listen)
        } catch {
            guard error.reason == .addressInUse, case .host(let host, _) = options.listen,
                !options.isListenTold
            else { throw error }
            try server.listen(on: .host(host, port: 0))
        }
    }

    /// The address that other machines connect to; empty for a unix socket.
    var address: String {
        guard let address = server.listeners.first?.address, case .host(_, let port) = address
        else { return "" }
        return address.isWildcard
            ? Address.host(options.record.address, port: port).description : address.description
    }

    /// Closes the connections of clients whose certificates are revoked.
    func dismiss(without keyring: Keyring) {
        server.dismiss { keyring.context.revokes($0) }
    }

    private func greet(_ connection: Connection) {
        connection.onFrame = { [weak self] in self?.heard($0, $1, $2) }
        connection.onCancel = { [weak self] connection, number in
            self?.visit(connection, number)?.hangUp()
            let method = connection.session.method(of: number) ?? .none
            connection.fail(number, method, WireError(code: .cancelled, message: "cancelled"))
        }
        connection.onCredit = { [weak self] connection, _, _ in
            for visit in self?.visits(of: connection) ?? [] { visit.goOn() }
        }
    }

    private func visits(of connection: Connection) -> [Visit] {
        visits.filter { $0.connection === connection }
    }

    private func visit(_ connection: Connection, _ number: UInt32) -> Visit? {
        visits.first { $0.connection === connection && $0.number == number }
    }

    // MARK: Requests

    private func heard(_ connection: Connection, _ header: FrameHeader, _ body: Bytes) {
        let number = header.stream
        do throws(MessageFault) {
            switch header.method {
            case .machineStatus:
                let status = MachineStatusResponse(of: options)
                connection.send(.response, stream: number, method: header.method) {
                    status.encode(into: &$0)
                }
            case .machineReach: reach(try MachineReachRequest(decoding: body), connection, number)
            case .machineCall: open(try MachineCallRequest(decoding: body), connection, number)
            case .machineInput:
                let input = try MachineInputRequest(decoding: body)
                if let visit = visit(connection, input.call) {
                    return visit.heard(input, as: number)
                }
                // The session has just ended.
                connection.send(.response, stream: number, method: header.method) { _ in }
            default:
                refuse(
                    connection, header, .unknownMethod,
                    "this is the port of martlet-scheduler, not of a store member")
            }
        } catch {
            refuse(connection, header, .badMessage, "cannot decode the request")
        }
    }

    private func refuse(
        _ connection: Connection, _ header: FrameHeader, _ code: ErrorCode, _ why: String
    ) {
        connection.fail(header.stream, header.method, WireError(code: code, message: why))
    }

    private func reach(
        _ request: MachineReachRequest, _ connection: Connection, _ number: UInt32
    ) {
        guard let address = try? Address(request.address), witness.isFree else {
            let why =
                "cannot probe '\(request.address)': the address is invalid, or too many probes "
                + "are running"
            connection.fail(number, .machineReach, WireError(code: .overloaded, message: why))
            return
        }
        witness.reach(request.machine, at: address) { isReached in
            connection.send(.response, stream: number, method: .machineReach) {
                MachineReachResponse(reached: isReached).encode(into: &$0)
            }
        }
    }

    // MARK: Tickets

    private func open(
        _ request: MachineCallRequest, _ connection: Connection, _ number: UInt32
    ) {
        guard let ticket = Ticket(key: request.key), ticket.machine == options.machine else {
            return turnAway(
                connection, number, .invalidArgument,
                "the ticket is not valid for machine '\(options.machine)'")
        }
        guard visits.count < Tickets.Limits.calls else {
            return turnAway(
                connection, number, .overloaded,
                "too many log and exec sessions on '\(options.machine)' (limit: "
                    + "\(Tickets.Limits.calls))")
        }
        let visit = Visit(connection, number, ticket.words, on: client.loop)
        visits.append(visit)
        visit.onOver = { [weak self, unowned visit] in self?.visits.removeAll { $0 === visit } }
        client.rangeOnRequest(RangeRequest(key: request.key)) { [weak self] outcome in
            guard let self, !visit.isOver else { return }
            switch outcome {
            case .failure(let failure): doubt(visit, failure)
            case .success(let answer):
                guard let pair = answer.kvs.first,
                    let paper = try? CallTicket(decoding: pair.value.span),
                    paper.opens(with: request.secret)
                else { return visit.fail(.notPermitted, CallDesk.isNothing) }
                tear(pair, paper, ticket, visit, request.window)
            }
        }
    }

    private func turnAway(
        _ connection: Connection, _ number: UInt32, _ code: ErrorCode, _ why: String
    ) {
        connection.fail(number, .machineCall, WireError(code: code, message: why))
    }

    private static let isNothing = "the ticket is invalid, expired or already used"

    private func doubt(_ visit: Visit, _ failure: ClientFailure) {
        visit.fail(
            .noLeader, "cannot verify the ticket with the store: \(failure.message)")
    }

    /// Deletes the ticket in a transaction. Only one delete succeeds, so a ticket is used at most
    /// once.
    private func tear(
        _ pair: KeyValue, _ paper: CallTicket, _ ticket: Ticket, _ visit: Visit, _ window: Window?
    ) {
        let request = TxnRequest(
            compare: [Compare(target: .mod, key: pair.key, number: pair.modRevision)],
            success: [Operation(operation: .deleteRange(DeleteRangeRequest(key: pair.key)))])
        client.transact(request) { [weak self] outcome in
            guard let self, !visit.isOver else { return }
            switch outcome {
            case .failure(let failure): doubt(visit, failure)
            case .success(let answer) where !answer.succeeded:
                visit.fail(.notPermitted, CallDesk.isNothing)
            case .success: admit(paper, ticket, visit, window)
            }
        }
    }

    private func admit(
        _ paper: CallTicket, _ ticket: Ticket, _ visit: Visit, _ window: Window?
    ) {
        if let fault = paper.fault { return visit.fail(.invalidArgument, fault) }
        log.info(
            "\(visit.what) requested by \(visit.connection.caller): "
                + (paper.arguments.first ?? "default command"))
        switch ticket.errand {
        case .journal(let unit):
            read(paper.journal(of: unit, isUsers: options.owner == .user), visit)
        case .exec(let unit): guests.run(paper, beside: unit, ticket.id, visit, window)
        case .shell: guests.run(paper, beside: nil, ticket.id, visit, window)
        }
    }

    private func read(_ words: [String], _ visit: Visit) {
        var program = Child.Program("journalctl", words, output: .piped, errors: .piped)
        program.leads = true
        do throws(LoopFailure) {
            let child = try Child.start(on: client.loop, program) { exit in
                switch exit {
                case .status(let code): visit.ended(UInt32(bitPattern: code))
                case .signal(let number): visit.ended(UInt32(bitPattern: 128 + number))
                }
            }
            visit.onHangUp = { child.kill(SIGTERM) }
            if let output = child.output { visit.listen(to: output, .output) }
            if let errors = child.errors { visit.listen(to: errors, .errors) }
            visit.begin()
        } catch {
            visit.fail(.internal, error.description)
        }
    }

    func close() {
        for visit in visits {
            visit.fail(.shuttingDown, "martlet-scheduler on '\(options.machine)' is shutting down")
        }
        witness.close()
        guests.close()
        server.close()
    }
}

extension Ticket {
    fileprivate var words: String {
        switch errand {
        case .journal(let unit): "logs of '\(unit)'"
        case .exec(let unit): "exec in '\(unit)'"
        case .shell: "shell on the machine"
        }
    }
}

extension Connection {
    fileprivate var caller: String {
        switch peer {
        case .certificate(let name): "'\(name)' at \(peerName)"
        case .unix(let user): "user \(user)"
        case .unknown: peerName
        }
    }
}

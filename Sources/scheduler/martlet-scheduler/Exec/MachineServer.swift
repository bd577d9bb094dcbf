import AccessLog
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
import VolumeFiles
import Wire

/// Serves this machine's RPC port: logs, exec sessions and shells for clients with a ticket, the
/// machine's status for any client, its units' usage and tunnels for users, the blobs of pushed
/// images, and its diagnostics for `root`.
final class MachineServer {
    /// The cluster has refused this machine. It then gives no name, so that its units are rescheduled.
    var isRefused = false
    /// Nil on a machine that runs no units.
    var blobs: BlobServer?
    var volumes: VolumeShell?
    var usage: UsageSampler?
    private let client: Client
    private let options: Options
    private let log: Log
    private let server: Server
    private let prober: ReachabilityProber
    private let diagnostics: DiagnosticsHandler
    private let tunnels: TunnelHandler
    private var sessions: [ExecSession] = []
    let runner: ExecRunner

    init(
        _ client: Client, _ keyring: Keyring?, _ options: Options, _ log: Log
    ) throws(LoopFailure) {
        self.client = client
        self.options = options
        self.log = log
        server = Server(
            on: client.loop, Settings(software: "martlet-scheduler/\(Options.version)"))
        prober = ReachabilityProber(client)
        diagnostics = DiagnosticsHandler(options, log, on: client.loop)
        tunnels = TunnelHandler(client, keyring, log)
        runner = ExecRunner(client.loop, options, log)
        server.security = keyring.map { Security($0, expecting: .user) }
        server.onConnection = { [weak self] in self?.accept($0) }
        server.onClose = { [weak self] connection, _ in
            for session in self?.sessions(of: connection) ?? [] { session.hangUp() }
            self?.blobs?.hangUp(connection)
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
    func address(at host: String) -> String {
        guard let address = server.listeners.first?.address, case .host(_, let port) = address
        else { return "" }
        return address.isWildcard
            ? Address.host(host, port: port).description : address.description
    }

    private func accept(_ connection: Connection) {
        connection.onFrame = { [weak self] in self?.handle($0, $1, $2) }
        connection.onCancel = { [weak self] connection, number in
            self?.findSession(connection, number)?.hangUp()
            let method = connection.session.method(of: number) ?? .none
            connection.fail(number, method, WireError(code: .cancelled, message: "cancelled"))
        }
        connection.onCredit = { [weak self] connection, _, _ in
            for session in self?.sessions(of: connection) ?? [] { session.resumeOutput() }
        }
    }

    private func sessions(of connection: Connection) -> [ExecSession] {
        sessions.filter { $0.connection === connection }
    }

    private func addSession(
        _ connection: Connection, _ number: UInt32, _ method: Wire.Method, _ summary: String
    ) -> ExecSession {
        let session = ExecSession(connection, number, method, summary, on: client.loop)
        sessions.append(session)
        session.onClose = { [weak self, unowned session] in
            self?.sessions.removeAll { $0 === session }
        }
        return session
    }

    private func findSession(_ connection: Connection, _ number: UInt32) -> ExecSession? {
        sessions.first { $0.connection === connection && $0.number == number }
    }

    // MARK: Requests

    private func handle(_ connection: Connection, _ header: FrameHeader, _ body: Bytes) {
        let number = header.stream
        do throws(MessageFault) {
            switch header.method {
            case .machineStatus:
                report(try MachineStatusRequest(decoding: body), connection, header)
            case .machineReach: probe(try MachineReachRequest(decoding: body), connection, number)
            case .machineCall: open(try MachineCallRequest(decoding: body), connection, number)
            case .machineDiagnostics:
                diagnostics.handle(
                    try MachineDiagnosticsRequest(decoding: body), connection, number)
            case .machineTunnel:
                let request = try MachineTunnelRequest(decoding: body)
                let session = addSession(connection, number, .machineTunnel, "tunnel")
                tunnels.open(
                    request, session, count: sessions.count { $0.method == session.method })
            case .imageUpload where blobs != nil:
                blobs?.upload(try ImageUploadRequest(decoding: body), connection, number)
            case .imageFetch where blobs != nil:
                blobs?.fetch(try ImageFetchRequest(decoding: body), connection, number)
            case .machineInput:
                let input = try MachineInputRequest(decoding: body)
                if let session = findSession(connection, input.call) {
                    return session.handleInput(input, as: number)
                }
                // The session has just ended.
                connection.send(.response, stream: number, method: header.method) { _ in }
            default:
                reject(
                    connection, header, .unknownMethod,
                    "this is the port of martlet-scheduler, not of a store member")
            }
        } catch {
            reject(connection, header, .badMessage, "cannot decode the request")
        }
    }

    private func reject(
        _ connection: Connection, _ header: FrameHeader, _ code: ErrorCode, _ why: String
    ) {
        connection.fail(header.stream, header.method, WireError(code: code, message: why))
    }

    private func report(
        _ request: MachineStatusRequest, _ connection: Connection, _ header: FrameHeader
    ) {
        let answer = { [self] (usage: MachineUsage?) in
            var status = MachineStatusResponse(of: options)
            if isRefused { status.machine = "" }
            status.usage = usage
            connection.send(.response, stream: header.stream, method: header.method) {
                status.encode(into: &$0)
            }
        }
        guard let wanted = request.usage else { return answer(nil) }
        guard server.security == nil || connection.certificate?.isForUnitsOnly == false else {
            return reject(connection, header, .notPermitted, "usage needs a user's certificate")
        }
        let domains =
            wanted.withDomains ? recentRequests(under: wanted.prefix, for: connection) : []
        guard let usage else { return answer(MachineUsage(domains: domains)) }
        usage.report(wanted) { answer(MachineUsage(units: $0.units, domains: domains)) }
    }

    /// A user's certificate does not say which projects are its own, so only the dashboard gets these.
    private func recentRequests(under prefix: String, for connection: Connection) -> [DomainTraffic]
    {
        let certificate = connection.certificate
        guard
            server.security == nil || certificate?.memberName != nil
                || certificate?.commonName == "root",
            let traffic = MachineTraffic.ofThisMachine
        else { return [] }
        return TrafficReport.recent(traffic, under: prefix, at: Loop.wallClock)
    }

    private func probe(
        _ request: MachineReachRequest, _ connection: Connection, _ number: UInt32
    ) {
        guard let address = try? Address(request.address), prober.hasCapacity else {
            let why =
                "cannot probe '\(request.address)': the address is invalid, or too many probes "
                + "are running"
            connection.fail(number, .machineReach, WireError(code: .overloaded, message: why))
            return
        }
        prober.probe(request, at: address) { isReached in
            connection.send(.response, stream: number, method: .machineReach) {
                MachineReachResponse(reached: isReached).encode(into: &$0)
            }
        }
    }

    // MARK: Tickets

    private func open(
        _ request: MachineCallRequest, _ connection: Connection, _ number: UInt32
    ) {
        guard !request.key.starts(with: SystemKeys.volumeTasks) else {
            return receiveVolume(request, addSession(connection, number, .machineCall, "volume"))
        }
        guard let ticket = Ticket(key: request.key), ticket.machine == options.machine else {
            return rejectSession(
                connection, number, .invalidArgument,
                "the ticket is not valid for machine '\(options.machine)'")
        }
        // A client's pool of connections must not shut out logs and exec.
        let isForwarded = if case .container(_, .connect) = ticket.purpose { true } else { false }
        let (limit, kind) =
            isForwarded
            ? (Tickets.Limits.connections, "forwarded connections")
            : (Tickets.Limits.calls, "log and exec sessions")
        guard
            sessions.count(where: { $0.method == .machineCall && $0.isForwarded == isForwarded })
                < limit
        else {
            return rejectSession(
                connection, number, .overloaded,
                "too many \(kind) on '\(options.machine)' (limit: \(limit))")
        }
        let session = addSession(connection, number, .machineCall, ticket.summary)
        session.isForwarded = isForwarded
        client.rangeOnRequest(RangeRequest(key: request.key)) { [weak self] outcome in
            guard let self, !session.isClosed else { return }
            switch outcome {
            case .failure(let failure): failVerification(session, failure)
            case .success(let answer):
                guard let pair = answer.kvs.first,
                    let stored = try? CallTicket(decoding: pair.value.span),
                    stored.opens(with: request.secret),
                    let callTicket = stored.completed(by: request.command, digest: Secret.digest)
                else { return session.fail(.notPermitted, MachineServer.invalidTicket) }
                redeem(pair, callTicket, ticket, session, request.window)
            }
        }
    }

    private func receiveVolume(_ request: MachineCallRequest, _ session: ExecSession) {
        guard let command = volumes?.receiver(for: request, session) else {
            return session.fail(.notPermitted, "'\(options.machine)' expects no such copy")
        }
        runner.run(
            CallTicket(arguments: command), beside: nil, .onHost, Hex.id(Loop.seed()), session, nil)
    }

    private func rejectSession(
        _ connection: Connection, _ number: UInt32, _ code: ErrorCode, _ why: String
    ) {
        connection.fail(number, .machineCall, WireError(code: code, message: why))
    }

    private static let invalidTicket = "the ticket is invalid, expired or already used"

    private func failVerification(_ session: ExecSession, _ failure: ClientFailure) {
        session.fail(
            .noLeader, "cannot verify the ticket with the store: \(failure.message)")
    }

    /// Deletes the ticket in a transaction. Only one delete succeeds, so a ticket is used at most
    /// once.
    private func redeem(
        _ pair: KeyValue, _ callTicket: CallTicket, _ ticket: Ticket, _ session: ExecSession,
        _ window: Window?
    ) {
        let request = TxnRequest(
            compare: [Compare(target: .mod, key: pair.key, number: pair.modRevision)],
            success: [Operation(operation: .deleteRange(DeleteRangeRequest(key: pair.key)))])
        client.transact(request) { [weak self] outcome in
            guard let self, !session.isClosed else { return }
            switch outcome {
            case .failure(let failure): failVerification(session, failure)
            case .success(let answer) where !answer.succeeded:
                session.fail(.notPermitted, MachineServer.invalidTicket)
            case .success: startSession(callTicket, ticket, session, window)
            }
        }
    }

    private func startSession(
        _ callTicket: CallTicket, _ ticket: Ticket, _ session: ExecSession, _ window: Window?
    ) {
        if let fault = callTicket.fault { return session.fail(.invalidArgument, fault) }
        log.info(
            "\(session.summary) requested by \(session.connection.caller)"
                + (callTicket.arguments.first.map { ": \($0)" } ?? ""))
        switch ticket.purpose {
        case .journal(let unit) where callTicket.journal == nil:
            stream(
                "journalctl", callTicket.journal(of: unit, isUsers: options.owner == .user), session
            )
        case .journal, .namespaceJournal:
            let words = JournalHelper.arguments(ticket, callTicket, isUser: options.owner == .user)
            stream(SchedulerPrograms.own, words, session)
        case .exec(let unit):
            runner.run(callTicket, beside: unit, .enteringContainer, ticket.id, session, window)
        case .execOnHost(let unit):
            runner.run(callTicket, beside: unit, .onHost, ticket.id, session, window)
        case .pull(let namespace):
            guard let command = PullTicket.command(callTicket.arguments, for: namespace) else {
                return session.fail(
                    .invalidArgument, "a pull needs a policy and the name of an image in a registry"
                )
            }
            runner.run(
                CallTicket(arguments: command), beside: nil, .onHost, ticket.id, session, nil)
        case .project(let namespace):
            do throws(ProjectCall.Fault) {
                let caller =
                    if case .certificate(let name) = session.connection.peer { name } else { "" }
                let command = try ProjectCall(callTicket.arguments, for: namespace).command(
                    by: caller)
                runner.run(
                    CallTicket(arguments: command, terminal: callTicket.terminal), beside: nil,
                    .onHost, ticket.id, session, window)
            } catch {
                session.fail(.invalidArgument, error.description)
            }
        case .container(let unit, let action):
            runner.run(callTicket, beside: unit, .init(action), ticket.id, session, window)
        case .shell:
            // The target has no unit, so there is no container to enter.
            runner.run(callTicket, beside: nil, .enteringContainer, ticket.id, session, window)
        }
    }

    private func stream(_ path: String, _ words: [String], _ session: ExecSession) {
        var program = Child.Program(path, words, output: .piped, errors: .piped)
        program.leads = true
        do throws(LoopFailure) {
            let child = try Child.start(on: client.loop, program) { exit in
                switch exit {
                case .status(let code): session.ended(UInt32(bitPattern: code))
                case .signal(let number): session.ended(UInt32(bitPattern: 128 + number))
                }
            }
            session.onHangUp = { child.kill(SIGTERM) }
            if let output = child.output { session.forward(to: output, .output) }
            if let errors = child.errors { session.forward(to: errors, .errors) }
            session.sendStarted()
        } catch {
            session.fail(.internal, error.description)
        }
    }

    func close() {
        for session in sessions {
            session.fail(
                .shuttingDown, "martlet-scheduler on '\(options.machine)' is shutting down")
        }
        prober.close()
        runner.close()
        server.close()
    }
}

extension Ticket {
    fileprivate var summary: String {
        switch purpose {
        case .journal(let unit): "logs of '\(unit)'"
        case .namespaceJournal(let namespace): "logs of '\(namespace):'"
        case .exec(let unit): "exec in '\(unit)'"
        case .execOnHost(let unit): "exec on the host in '\(unit)'"
        case .pull(let namespace): "pull for '\(namespace)'"
        case .container(let unit, let action): "\(action) in the container of '\(unit)'"
        case .project(let namespace): "command for '\(namespace)'"
        case .shell: "shell on the machine"
        }
    }
}

extension Connection {
    var caller: String {
        switch peer {
        case .certificate(let name): "'\(name)' at \(peerName)"
        case .unix(let user): "user \(user)"
        case .unknown: peerName
        }
    }
}

import Base
import ClusterModel
import Daemon
import DaemonMain
import EventLoop
import Join
import RPC
import TLS
import Wire

/// A member's join port; see proto/join.proto.
final class JoinServer {
    /// Nil until this member has joined.
    var registrar: Registrar?
    private(set) var admitted = 0
    private(set) var refused = 0
    private(set) var hasSeenWorker = false
    private let server: Server
    private let recovery: RecoveryCalls
    private let trust: TrustFollower
    private let keyring: Keyring
    private let token: JoinToken
    private let context: DaemonContext
    private var pending = 0
    private var logInterval = (start: Instant.zero, count: 0)

    init(
        _ context: DaemonContext, _ settings: JoinSettings, _ keyring: Keyring,
        _ recovery: RecoveryCalls, _ trust: TrustFollower
    ) throws(JoinFailure) {
        self.trust = trust
        self.recovery = recovery
        self.context = context
        self.keyring = keyring
        token = settings.token
        var limits = Settings(software: context.software)
        limits.connections = Limits.connections
        server = Server(on: context.loop, limits)
        server.security = Security(keyring, expecting: .user)
        server.onConnection = { [weak self] connection in
            connection.onFrame = { self?.receive($0, $1, $2) }
        }
        server.onClose = { [weak self] connection, reason in
            guard case .insecure(let failure) = reason else { return }
            self?.logRefusal("no TLS connection with \(connection.peerName): \(failure)")
        }
        do {
            let any = Join.wildcard(for: settings.members[0].address)
            try server.listen(on: .host(any, port: Join.port))
        } catch {
            server.close()
            throw .transient(error.description)
        }
    }

    func close() {
        server.close()
        registrar?.close()
    }

    private func receive(_ connection: Connection, _ header: FrameHeader, _ body: Bytes) {
        switch header.method {
        case .joinStatus:
            if connection.certificate?.workerName != nil { hasSeenWorker = true }
            var response = status
            response.isRemoved = isRemoved(try? JoinStatusRequest(decoding: body), connection)
            answer(connection, header, response)
        case .recoveryStatus, .recover: recover(connection, header, body)
        case .joinNewCa: acceptKey(connection, header, body)
        case .join:
            guard let request = try? JoinRequest(decoding: body) else {
                return fail(connection, header, .badMessage, "the request is malformed")
            }
            admit(request, from: connection) { [weak self] in
                self?.finish(request, connection, header, $0)
            }
        default: fail(connection, header, .unknownMethod, "this is the join port, not the store")
        }
    }

    private var status: JoinStatusResponse {
        let job = try? RecoveryFiles.load()
        let record = recovery.announcement
        let authorities = try? trust.trust()?.authorities
        return JoinStatusResponse(
            machine: ThisMachine.name, joined: registrar != nil && job?.isRunning != true,
            ca: keyring.context.authorities[0].pem,
            knowsCluster: MachineFiles.knowsCluster(of: token)
                || (job?.phase ?? .failed) != .failed,
            replacedClusters: record?.replacedClusters ?? [], recoveredAt: record?.time ?? 0,
            authorities: authorities.flatMap { $0.newest.generation > 1 ? $0.encoded : nil } ?? [],
            clusterID: recovery.founding?.cluster ?? 0, foundingID: recovery.founding?.id ?? 0)
    }

    private func isRemoved(_ request: JoinStatusRequest?, _ connection: Connection) -> Bool {
        guard let request, let name = try? trust.trust()?.removedMachine(in: request) else {
            return false
        }
        registrar?.report(removed: name, at: Join.host(of: connection.peerName) ?? "")
        return true
    }

    private func acceptKey(_ connection: Connection, _ header: FrameHeader, _ body: Bytes) {
        do throws(JoinFailure) {
            try trust.accept((try? JoinNewCaRequest(decoding: body)) ?? JoinNewCaRequest())
            answer(connection, header, JoinNewCaResponse())
        } catch {
            fail(connection, header, .notPermitted, error.description)
        }
    }

    private func recover(_ connection: Connection, _ header: FrameHeader, _ body: Bytes) {
        guard connection.certificate?.commonName == Join.root else {
            return fail(
                connection, header, .notPermitted, "a recovery needs the certificate of 'root'")
        }
        guard header.method == .recover else {
            return recovery.status { [weak self] in self?.answer(connection, header, $0) }
        }
        guard let request = try? RecoverRequest(decoding: body) else {
            return fail(connection, header, .badMessage, "the request is malformed")
        }
        recovery.perform(request) { [weak self] failure in
            switch failure {
            case nil: self?.answer(connection, header, RecoverResponse())
            case .refused(let why): self?.fail(connection, header, .notPermitted, why)
            case .transient(let why): self?.fail(connection, header, .overloaded, why)
            }
        }
    }

    private func admit(
        _ request: JoinRequest, from connection: Connection,
        then done: @escaping (Result<JoinResponse, JoinFailure>) -> Void
    ) {
        let caller = Admission.Caller(
            address: Join.host(of: connection.peerName) ?? "",
            commonName: connection.certificate?.commonName,
            publicKey: connection.certificate?.publicKey?.pem)
        let check = { [token, trust] (record: TokenRecord?) throws(JoinFailure) -> Admission in
            try Admission(
                request, from: caller, token: token, record: record, trust: try trust.trust(),
                issuer: try MachineFiles.issuer(),
                now: MachineFiles.now)
        }
        guard let registrar else {
            return done(.failure(.transient("this member has not joined yet")))
        }
        guard pending < Limits.admissions else {
            return done(.failure(.transient("\(pending) other machines are joining")))
        }
        pending += 1
        registrar.admit(withToken: JoinToken(request.token), check) { [weak self] in
            self?.pending -= 1
            done($0)
        }
    }

    private func finish(
        _ request: JoinRequest, _ connection: Connection, _ header: FrameHeader,
        _ outcome: Result<JoinResponse, JoinFailure>
    ) {
        let name = Join.fault(inName: request.machine) == nil ? "'\(request.machine)'" : "a machine"
        let who = "\(name) at \(Join.host(of: connection.peerName) ?? connection.peerName)"
        switch outcome {
        case .success(let response):
            admitted += 1
            context.log.info(
                request.token.isEmpty ? "renewed the certificate of \(who)" : "admitted \(who)")
            answer(connection, header, response)
        case .failure(.refused(let why)):
            refused += 1
            logRefusal("refused \(who): \(why)")
            fail(connection, header, .notPermitted, why)
        case .failure(.transient(let why)):
            logRefusal("cannot admit \(who) now: \(why)")
            fail(connection, header, .overloaded, why)
        }
    }

    private func answer(_ connection: Connection, _ header: FrameHeader, _ body: some WireMessage) {
        connection.send(.response, stream: header.stream, method: header.method) {
            body.encode(into: &$0)
        }
    }

    private func fail(
        _ connection: Connection, _ header: FrameHeader, _ code: ErrorCode, _ message: String
    ) {
        connection.fail(header.stream, header.method, WireError(code: code, message: message))
    }

    /// Anybody can reach the port, so the log is rate-limited.
    private func logRefusal(_ line: String) {
        let now = context.loop.now
        if now.since(logInterval.start) >= Limits.refusalInterval {
            let skipped = logInterval.count - Limits.loggedRefusals
            if skipped > 0 { context.log.warning("\(skipped) more refusals were not logged") }
            logInterval = (now, 0)
        }
        logInterval.count += 1
        if logInterval.count <= Limits.loggedRefusals { context.log.warning(line) }
    }
}

import Base
import Client
import Dashboard
import EventLoop
import ReleaseBundle
import TLS
import Timeline
import Wire

/// Signs users in. The store decides what each may do, and is asked again every few seconds.
final class Sessions {
    final class Session {
        let user: String
        /// Nil after a sign-in with a ticket; operations then run as this server.
        let password: String?
        fileprivate(set) var mayWrite: Bool
        /// Nil unless the user may read only these, and not the cluster's state.
        fileprivate(set) var projects: Set<String>?
        /// The revision at which its ticket was written.
        fileprivate var ticketRevision: Int64 = 0
        /// Stays signed in, so that the store need not hash the password for each check.
        fileprivate var connection: Client?

        deinit { if let connection { connection.loop.nextTurn { connection.close() } } }

        fileprivate init(user: String, password: String?, mayWrite: Bool) {
            (self.user, self.password, self.mayWrite) = (user, password, mayWrite)
        }

        var isGuest: Bool { password == nil && !mayWrite }

        var members: [JSON.Member] {
            [
                .init("user", .string(user)), .init("write", .bool(mayWrite)),
                .init("projects", projects.map { .array($0.sorted().map(JSON.string)) } ?? .null),
            ]
        }

        func requireUser(to what: String) throws(Refusal) {
            guard isGuest else { return }
            throw Refusal(403, "guests cannot \(what); sign in with 'martlet dashboard'")
        }
    }

    typealias Then = (Result<Session, Refusal>) -> Void

    var projectNames: () -> [String] = { [] }
    private let client: Client
    private let connect: (Client::Credentials) -> Client
    /// By the hash of the token.
    private var sessions = SessionTable<Session>()
    private var limiter = SignInLimiter()

    init(_ client: Client, connect: @escaping (Client::Credentials) -> Client) {
        self.client = client
        self.connect = connect
    }

    /// `then` gets the session and its token. An empty request is a guest's, who may look at a cluster
    /// without access control if `allowsGuest`.
    func signIn(
        _ request: JSON, from address: String, allowsGuest: Bool,
        then: @escaping (Result<(Session, String), Refusal>) -> Void
    ) throws(Refusal) {
        let (ticket, user) = (request["ticket"]?.text, request["user"]?.text)
        if ticket != nil || user != nil { try limiter.begin(from: address, at: Loop.clock) }
        let finish: Then = { [self] result in
            if case .success = result, ticket != nil || user != nil {
                limiter.succeeded(from: address)
            }
            then(result.map { ($0, add($0)) })
        }
        if let ticket { return redeem(ticket, then: finish) }
        guard let user else {
            client.accessStatus { result in
                let isOpen = allowsGuest && (try? result.get())?.enabled == false
                finish(
                    isOpen
                        ? .success(Session(user: "guest", password: nil, mayWrite: false))
                        : .failure(Sessions.unknown))
            }
            return
        }
        let password = request["password"]?.text ?? ""
        guard !user.isEmpty, !user.contains(":"), !password.isEmpty,
            !password.contains(where: \.isNewline)
        else {
            throw Refusal(401, "wrong user name or password")
        }
        let session = Session(user: user, password: password, mayWrite: false)
        check(session, timeout: Limits.query, then: finish)
    }

    private static let unknown = Refusal(401, "sign in first")

    private static func hash(_ secret: String) -> String { SHA256.of(Array(secret.utf8)) }

    private func add(_ session: Session) -> String {
        let token = SHA256.of(Secret.random(count: 32))
        sessions.add(session, as: Sessions.hash(token), at: Loop.clock)
        return token
    }

    func signOut(_ token: String) {
        sessions.remove(Sessions.hash(token))
    }

    func find(_ token: String, then: @escaping Then) {
        guard let (session, needsCheck) = sessions.use(Sessions.hash(token), at: Loop.clock) else {
            return then(.failure(Sessions.unknown))
        }
        guard needsCheck else { return then(.success(session)) }
        let end = { [self] (reason: String) in
            signOut(token)
            then(.failure(Refusal(401, reason)))
        }
        check(session, timeout: Limits.permissionTimeout) { [self] result in
            guard case .failure(let refusal) = result else {
                sessions.confirm(Sessions.hash(token), at: Loop.clock)
                return then(.success(session))
            }
            guard refusal.status == 503 else { return end(refusal.message) }
            guard sessions.isOverdue(Sessions.hash(token), at: Loop.clock) else {
                return then(.success(session))
            }
            // While the store is unreachable, the last answer holds, so that the outage can be seen.
            let probe = RangeRequest(key: SystemKeys.releaseRollout, countOnly: true)
            client.range(probe, CallPolicy(timeout: Limits.permissionTimeout)) { result in
                guard case .success = result else { return then(.success(session)) }
                end("the session could not be checked for a minute; sign in again")
            }
        }
    }

    /// A ticket is valid once. Only someone with full access to the store's system keys can have written it.
    private func redeem(_ ticket: String, then: @escaping Then) {
        let key = DashboardKeys.tickets + Array(Sessions.hash(ticket).utf8)
        client.range(RangeRequest(key: key)) { [client] result in
            let expired = Refusal(
                401, "the link has expired or was used; run 'martlet dashboard' again")
            guard let pair = try? result.get().kvs.first else { return then(.failure(expired)) }
            client.delete(DeleteRangeRequest(key: key)) { result in
                guard (try? result.get().deleted) == 1 else { return then(.failure(expired)) }
                let user = String(decoding: pair.value, as: UTF8.self)
                let session = Session(user: user, password: nil, mayWrite: true)
                session.ticketRevision = pair.modRevision
                then(.success(session))
            }
        }
    }

    /// Nobody knows which certificate made a ticket, so its session ends whenever a user's certificate is revoked
    /// or the CA changes. The keys of users and serial numbers sort after those of machines.
    private func checkTicket(of session: Session, timeout: Instant.Span, then: @escaping Then) {
        let users = (
            SystemKeys.revocations + Array("serial".utf8),
            SystemKeys.end(of: SystemKeys.revocations)
        )
        let unchanged = [users, (SystemKeys.authorities, [])].map {
            Compare(
                result: .less, target: .mod, key: $0, rangeEnd: $1, number: session.ticketRevision)
        }
        client.transact(TxnRequest(compare: unchanged), CallPolicy(timeout: timeout)) { result in
            guard let isUnchanged = try? result.get().succeeded else {
                return then(.failure(Refusal(503, "cannot ask the store")))
            }
            guard !isUnchanged else { return then(.success(session)) }
            then(.failure(Refusal(401, "a certificate was revoked; run 'martlet dashboard' again")))
        }
    }

    private func check(_ session: Session, timeout: Instant.Span, then: @escaping Then) {
        guard let password = session.password else {
            guard !session.mayWrite else {
                return checkTicket(of: session, timeout: timeout, then: then)
            }
            client.accessStatus {
                then(
                    (try? $0.get())?.enabled == true
                        ? .failure(Sessions.unknown) : .success(session))
            }
            return
        }
        let own =
            session.connection
            ?? connect(Client::Credentials(user: session.user, password: password))
        session.connection = own
        let policy = CallPolicy(timeout: timeout)
        // The store checks the permissions for both branches, though this comparison never holds.
        let never = [Compare(target: .mod, key: SystemKeys.releaseRollout, number: -1)]
        let reads = Timeline.clusterState.map {
            Operation(operation: .range(RangeRequest(key: $0, rangeEnd: SystemKeys.end(of: $0))))
        }
        let write = Operation(
            operation: .deleteRange(DeleteRangeRequest(key: SystemKeys.releaseRollout)))
        own.transact(TxnRequest(compare: never, success: reads), policy) { result in
            if case .failure(let failure) = result {
                guard failure.code == .notPermitted else {
                    return then(.failure(Sessions.refusal(failure)))
                }
                return self.findProjects(of: session, own, policy, else: failure, then: then)
            }
            session.projects = nil
            own.transact(TxnRequest(compare: never, success: [write]), policy) { result in
                // No answer says nothing about the user's permissions.
                if case .failure(let failure) = result, Sessions.refusal(failure).status == 503 {
                    return then(.failure(Sessions.refusal(failure)))
                }
                session.mayWrite = (try? result.get()) != nil
                then(.success(session))
            }
        }
    }

    /// For a user who may not read the cluster's state. It fails with `denial` if there is none.
    private func findProjects(
        of session: Session, _ own: Client, _ policy: CallPolicy, else denial: ClientFailure,
        then: @escaping Then
    ) {
        let names = projectNames()
        var (found, open, failure) = (Set<String>(), names.count, ClientFailure?.none)
        guard open > 0 else { return then(.failure(Sessions.refusal(denial))) }
        for name in names {
            let request = RangeRequest(
                key: SystemKeys.projects + Array("\(name):".utf8), countOnly: true)
            own.range(request, policy) { result in
                switch result {
                case .success: found.insert(name)
                case .failure(let error): if error.code != .notPermitted { failure = error }
                }
                open -= 1
                guard open == 0 else { return }
                if let failure = failure ?? (found.isEmpty ? denial : nil) {
                    return then(.failure(Sessions.refusal(failure)))
                }
                (session.projects, session.mayWrite) = (found, false)
                then(.success(session))
            }
        }
    }

    private static func refusal(_ failure: ClientFailure) -> Refusal {
        switch failure.code {
        case .notPermitted?:
            Refusal(
                403,
                "this user may read neither the cluster's state nor a project; see 'martlet role grant ROLE read --cluster-state'"
            )
        case nil, .noLeader?: Refusal(503, "cannot ask the store: \(failure.message)")
        default: Refusal(401, "wrong user name or password")
        }
    }
}

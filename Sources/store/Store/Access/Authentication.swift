internal import Base
internal import MVCC
internal import Raft
internal import Wire

/// Work on passwords, which takes a tenth of a second on purpose and so is done elsewhere.
package enum PasswordJob: Sendable {
    /// Answered by `Event.passwordDerived`.
    case derive(job: UInt64, password: [UInt8])
    /// Answered by `Event.passwordVerified`. An empty verifier belongs to nobody: the answer is no,
    /// and takes as long.
    case verify(job: UInt64, password: [UInt8], verifier: [UInt8])
}

/// Requests that are waiting for a password to be hashed or verified.
struct Passwords {
    enum Errand {
        case authenticate(user: String, credentials: Int64?)
        case add(UserAddRequest)
        case change(UserPasswordRequest)
    }

    private var waiting: [UInt64: (call: Call, errand: Errand)] = [:]
    private var next: UInt64 = 1
    /// The connection of each pending job, oldest first.
    private var sessions: [SessionID] = []

    /// Registers a pending request and returns its job ID.
    mutating func wait(_ call: Call, _ errand: Errand) throws(Refusal) -> UInt64 {
        precondition(sessions.count == waiting.count, "somebody waits for each job")
        let own = sessions.count { $0 == call.session }
        guard sessions.count < Limits.waitingPasswords,
            own < Limits.waitingPasswordsOfConnection
        else {
            throw Refusal(
                .overloaded, "too many pending password checks (\(sessions.count)); retry shortly")
        }
        defer { next += 1 }
        waiting[next] = (call, errand)
        sessions.append(call.session)
        precondition(sessions.count == waiting.count, "somebody waits for each job")
        precondition(sessions.count <= Limits.waitingPasswords, "who waits has a bound")
        return next
    }

    mutating func finish(_ job: UInt64) -> (call: Call, errand: Errand)? {
        precondition(sessions.count == waiting.count, "somebody waits for each job")
        guard let found = waiting.removeValue(forKey: job) else { return nil }
        if let place = sessions.firstIndex(of: found.call.session) { sessions.remove(at: place) }
        precondition(sessions.count == waiting.count, "somebody waits for each job")
        return found
    }
}

extension Store {
    // MARK: Signing in

    /// A read: whoever was added anywhere before this was asked is known when it is served. Without a
    /// leader this member goes by what it has, as for reads that may be old.
    mutating func authenticate(_ call: Call, _ body: Bytes) throws(Refusal) {
        let request = try AuthenticateRequest(request: body)
        guard request.password.utf8.count <= Limits.password else {
            throw .invalid("password is too long: the limit is \(Limits.password) bytes")
        }
        precondition(call.session != .probe, "a member signs in nowhere")
        precondition(call.method == Method.authenticate.number, "this is how somebody signs in")
        try read(call, body, serializable: raft.leader == nil)
    }

    mutating func serveAuthenticate(_ call: Call, _ body: Bytes) throws(Refusal) {
        checkServingInvariants()
        let request = try AuthenticateRequest(request: body)
        let user = mvcc.user(request.user)
        let job = try passwords.wait(
            call, .authenticate(user: request.user, credentials: user?.credentials))
        effects.passwords.append(
            .verify(
                job: job, password: Array(request.password.utf8), verifier: user?.verifier ?? []))
        precondition(effects.passwords.count <= Limits.waitingPasswords, "who waits has a bound")
    }

    mutating func passwordVerified(_ job: UInt64, _ matches: Bool) {
        precondition(!performing, "passwords are told of between steps")
        guard let (call, errand) = passwords.finish(job),
            case .authenticate(let user, let credentials) = errand
        else { return }
        let request = AuthenticateRequest(user: user).encoded
        guard matches, let credentials, mvcc.user(user)?.credentials == credentials,
            sessions[call.session] != nil
        else {
            audit(call.session, call.method, request.span, .unauthenticated)
            return refuse(
                call.session, call.stream, call.method, .unauthenticated,
                "authentication failed: invalid user name or password")
        }
        precondition(credentials <= access.revision, "credentials are as old as the book at most")
        sessions[call.session]?.login = Sessions.Login(user: user, credentials: credentials)
        audit(call.session, call.method, request.span, .none)
        precondition(sessions[call.session]?.login?.user == user, "who was let in is known")
        answer(call, AuthenticateResponse(header: header, user: user))
    }

    // MARK: Setting passwords

    mutating func prepareUser(_ call: Call, _ body: Bytes) throws(Refusal) {
        precondition(!performing, "requests come between steps")
        let request = try UserAddRequest(request: body)
        try Access.check(name: request.name, of: "user")
        try Access.check(request.password, request.noPassword, request.verifier)
        if request.noPassword { return propose(call, body) }
        precondition(request.verifier.isEmpty, "what is kept of a password is made here")
        precondition(!request.name.isEmpty, "a user has a name")
        try derive(call, request.password, .add(request))
    }

    mutating func preparePassword(_ call: Call, _ body: Bytes) throws(Refusal) {
        precondition(!performing, "requests come between steps")
        let request = try UserPasswordRequest(request: body)
        try Access.check(request.password, request.noPassword, request.verifier)
        if request.noPassword { return propose(call, body) }
        precondition(request.verifier.isEmpty, "what is kept of a password is made here")
        precondition(!request.noPassword, "there is a password to keep")
        try derive(call, request.password, .change(request))
    }

    private mutating func derive(
        _ call: Call, _ password: String, _ errand: Passwords.Errand
    ) throws(Refusal) {
        precondition(!password.isEmpty, "there is something to derive")
        precondition(password.utf8.count <= Limits.password, "passwords have their bound")
        let job = try passwords.wait(call, errand)
        effects.passwords.append(.derive(job: job, password: Array(password.utf8)))
    }

    /// The password itself never enters the log.
    mutating func passwordDerived(_ job: UInt64, _ verifier: [UInt8]) {
        precondition(!performing, "passwords are told of between steps")
        guard let (call, errand) = passwords.finish(job) else { return }
        guard !verifier.isEmpty else {
            return refuse(
                call.session, call.stream, call.method, .internal,
                "cannot hash the password: out of memory")
        }
        switch errand {
        case .add(var request):
            (request.password, request.verifier) = ("", verifier)
            precondition(request.password.isEmpty, "no password enters the log")
            propose(call, request.encoded.span)
        case .change(var request):
            (request.password, request.verifier) = ("", verifier)
            precondition(request.password.isEmpty, "no password enters the log")
            propose(call, request.encoded.span)
        case .authenticate: break
        }
    }
}

extension Access {
    static func check(
        _ password: String, _ isWithout: Bool, _ verifier: [UInt8]
    ) throws(Refusal) {
        guard verifier.isEmpty else {
            throw .invalid("clients cannot set a password hash; send the password instead")
        }
        guard isWithout == password.isEmpty else {
            throw .invalid(
                isWithout
                    ? "cannot set both a password and the no-password option"
                    : "password is empty; set one, or use the no-password option")
        }
        guard password.utf8.count <= Limits.password else {
            throw .invalid("password is too long: the limit is \(Limits.password) bytes")
        }
    }
}

// Reading users, roles and the authentication status.
extension Store {
    mutating func accessStatus(_ call: Call, _ body: Bytes) throws(Refusal) {
        access.checkInvariants()
        checkServingInvariants()
        _ = try AuthStatusRequest(request: body)
        let caller = user(of: call.session) ?? ""
        let start = effects.bytes.count
        answerStatus(caller: caller)
        precondition(effects.bytes.count > start, "an answer has bytes")
        answer(call.session, call.stream, call.method, from: start)
    }

    /// Who would not be let in any more does not lock the door.
    mutating func enableAccess(_ call: Call, _ body: Bytes) throws(Refusal) {
        access.checkInvariants()
        checkServingInvariants()
        _ = try AuthEnableRequest(request: body)
        guard access.isEnabled || grants(of: call.session)?.isRoot == true else {
            throw Refusal(
                .notPermitted,
                "cannot enable authentication: authenticate as a user with the role 'root' first, "
                    + "to avoid being locked out")
        }
        precondition(
            call.method < InternalMethod.first, "a client has none of the leader's commands")
        propose(call, body)
    }

    private mutating func grants(of session: SessionID) -> Grants? {
        guard let user = user(of: session) else { return nil }
        return access.grants(of: user, mvcc)
    }

    mutating func serveUser(_ call: Call, _ body: Bytes) throws(Refusal) {
        access.checkInvariants()
        checkServingInvariants()
        let name = try UserGetRequest(request: body).name
        answer(call, answerTo(user: name, try existing(user: name)))
    }

    mutating func serveUsers(_ call: Call, _ body: Bytes) throws(Refusal) {
        access.checkInvariants()
        checkServingInvariants()
        _ = try UserListRequest(request: body)
        answer(call, UserListResponse(header: header, names: mvcc.names(on: .user)))
    }

    mutating func serveRole(_ call: Call, _ body: Bytes) throws(Refusal) {
        access.checkInvariants()
        checkServingInvariants()
        let name = try RoleGetRequest(request: body).name
        let record = name == Access.root ? Access.rootRole : try existing(role: name)
        answer(call, answerTo(role: name, record))
    }

    mutating func serveRoles(_ call: Call, _ body: Bytes) throws(Refusal) {
        access.checkInvariants()
        checkServingInvariants()
        _ = try RoleListRequest(request: body)
        answer(call, answerTo(roles: ()))
    }
}

extension Access {
    /// The permissions reported for the role "root", which is never stored.
    static let rootRole = RoleRecord(
        permissions: [
            Permission(space: .keys, mode: .readWrite, key: [0], rangeEnd: [0]),
            Permission(space: .treePaths, mode: .readWrite, key: [0], rangeEnd: [0]),
            Permission(space: .cluster, right: .inspect),
            Permission(space: .cluster, right: .members),
            Permission(space: .cluster, right: .upkeep),
            Permission(space: .cluster, right: .backups),
        ])
}

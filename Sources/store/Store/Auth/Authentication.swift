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
struct PendingPasswordJobs {
    enum Purpose {
        case authenticate(user: String, credentials: Int64?)
        case add(UserAddRequest)
        case change(UserPasswordRequest)
    }

    private var waiting: [UInt64: (call: Call, errand: Purpose)] = [:]
    private var next: UInt64 = 1
    /// The connection of each pending job, oldest first.
    private var connections: [ClientConnectionID] = []

    /// Registers a pending request and returns its job ID.
    mutating func add(_ call: Call, _ errand: Purpose) throws(RequestError) -> UInt64 {
        precondition(connections.count == waiting.count, "somebody waits for each job")
        let own = connections.count { $0 == call.connection }
        guard connections.count < Limits.waitingPasswords,
            own < Limits.waitingPasswordsOfConnection
        else {
            throw RequestError(
                .overloaded,
                "too many pending password checks (\(connections.count)); retry shortly")
        }
        defer { next += 1 }
        waiting[next] = (call, errand)
        connections.append(call.connection)
        precondition(connections.count == waiting.count, "somebody waits for each job")
        precondition(connections.count <= Limits.waitingPasswords, "who waits has a bound")
        return next
    }

    mutating func finish(_ job: UInt64) -> (call: Call, errand: Purpose)? {
        precondition(connections.count == waiting.count, "somebody waits for each job")
        guard let found = waiting.removeValue(forKey: job) else { return nil }
        if let place = connections.firstIndex(of: found.call.connection) {
            connections.remove(at: place)
        }
        precondition(connections.count == waiting.count, "somebody waits for each job")
        return found
    }
}

extension Store {
    // MARK: Signing in

    /// A read: whoever was added anywhere before this was asked is known when it is served. Without a
    /// leader this member goes by what it has, as for reads that may be old.
    mutating func authenticate(_ call: Call, _ body: Bytes) throws(RequestError) {
        let request = try AuthenticateRequest(request: body)
        guard request.password.utf8.count <= Limits.password else {
            throw .invalid("password is too long: the limit is \(Limits.password) bytes")
        }
        precondition(call.connection != .probe, "a member signs in nowhere")
        precondition(call.method == Method.authenticate.number, "this is how somebody signs in")
        if request.user.isEmpty, request.password.isEmpty { return logInAnonymously(call) }
        try read(call, body, serializable: raft.leader == nil)
    }

    mutating func serveAuthenticate(_ call: Call, _ body: Bytes) throws(RequestError) {
        checkServingInvariants()
        let request = try AuthenticateRequest(request: body)
        let user = mvcc.user(request.user)
        let job = try passwordJobs.add(
            call, .authenticate(user: request.user, credentials: user?.credentials))
        effects.passwords.append(
            .verify(
                job: job, password: Array(request.password.utf8), verifier: user?.verifier ?? []))
        precondition(effects.passwords.count <= Limits.waitingPasswords, "who waits has a bound")
    }

    mutating func passwordVerified(_ job: UInt64, _ matches: Bool) {
        precondition(!performing, "passwords are told of between steps")
        guard let (call, errand) = passwordJobs.finish(job),
            case .authenticate(let user, let credentials) = errand
        else { return }
        let request = AuthenticateRequest(user: user).encoded
        guard matches, let credentials, mvcc.user(user)?.credentials == credentials,
            connections[call.connection] != nil
        else {
            audit(call.connection, call.method, request.span, .unauthenticated)
            return refuse(
                call.connection, call.stream, call.method, .unauthenticated,
                "authentication failed: invalid user name or password")
        }
        precondition(credentials <= auth.revision, "credentials are not newer than the auth state")
        connections[call.connection]?.login = ClientConnections.Login(
            user: user, credentials: credentials)
        audit(call.connection, call.method, request.span, .none)
        precondition(connections[call.connection]?.login?.user == user, "who was let in is known")
        answer(call, AuthenticateResponse(header: header, user: user))
    }

    // MARK: Setting passwords

    mutating func prepareUser(_ call: Call, _ body: Bytes) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        let request = try UserAddRequest(request: body)
        try AuthStore.check(name: request.name, of: "user")
        try AuthStore.check(request.password, request.noPassword, request.verifier)
        if request.noPassword { return propose(call, body) }
        precondition(request.verifier.isEmpty, "what is kept of a password is made here")
        precondition(!request.name.isEmpty, "a user has a name")
        try derive(call, request.password, .add(request))
    }

    mutating func preparePassword(_ call: Call, _ body: Bytes) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        let request = try UserPasswordRequest(request: body)
        try AuthStore.check(request.password, request.noPassword, request.verifier)
        if request.noPassword { return propose(call, body) }
        precondition(request.verifier.isEmpty, "what is kept of a password is made here")
        precondition(!request.noPassword, "there is a password to keep")
        try derive(call, request.password, .change(request))
    }

    private mutating func derive(
        _ call: Call, _ password: String, _ errand: PendingPasswordJobs.Purpose
    ) throws(RequestError) {
        precondition(!password.isEmpty, "there is something to derive")
        precondition(password.utf8.count <= Limits.password, "passwords have their bound")
        let job = try passwordJobs.add(call, errand)
        effects.passwords.append(.derive(job: job, password: Array(password.utf8)))
    }

    /// The password itself never enters the log.
    mutating func passwordDerived(_ job: UInt64, _ verifier: [UInt8]) {
        precondition(!performing, "passwords are told of between steps")
        guard let (call, errand) = passwordJobs.finish(job) else { return }
        guard !verifier.isEmpty else {
            return refuse(
                call.connection, call.stream, call.method, .internal,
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

extension AuthStore {
    static func check(
        _ password: String, _ isWithout: Bool, _ verifier: [UInt8]
    ) throws(RequestError) {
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
    mutating func accessStatus(_ call: Call, _ body: Bytes) throws(RequestError) {
        auth.checkInvariants()
        checkServingInvariants()
        _ = try AuthStatusRequest(request: body)
        let caller = user(of: call.connection) ?? ""
        let start = effects.bytes.count
        answerStatus(caller: caller)
        precondition(effects.bytes.count > start, "an answer has bytes")
        answer(call.connection, call.stream, call.method, from: start)
    }

    /// Who would not be let in any more does not lock the door.
    mutating func enableAccess(_ call: Call, _ body: Bytes) throws(RequestError) {
        auth.checkInvariants()
        checkServingInvariants()
        _ = try AuthEnableRequest(request: body)
        let isRoot = grants(of: call.connection)?.isRoot == true
        guard auth.isEnabled || isRoot || mayEnableAnonymously(call.connection) else {
            throw RequestError(
                .notPermitted,
                "cannot enable authentication: authenticate as a user with the role 'root' first, "
                    + "to avoid being locked out")
        }
        precondition(
            call.method < InternalMethod.first, "a client has none of the leader's commands")
        propose(call, body)
    }

    private mutating func grants(of session: ClientConnectionID) -> Grants? {
        guard let user = user(of: session) else { return nil }
        return auth.grants(of: user, mvcc)
    }

    mutating func serveUser(_ call: Call, _ body: Bytes) throws(RequestError) {
        auth.checkInvariants()
        checkServingInvariants()
        let name = try UserGetRequest(request: body).name
        answer(call, answerTo(user: name, try existing(user: name)))
    }

    mutating func serveUsers(_ call: Call, _ body: Bytes) throws(RequestError) {
        auth.checkInvariants()
        checkServingInvariants()
        _ = try UserListRequest(request: body)
        answer(call, UserListResponse(header: header, names: mvcc.names(under: .user)))
    }

    mutating func serveRole(_ call: Call, _ body: Bytes) throws(RequestError) {
        auth.checkInvariants()
        checkServingInvariants()
        let name = try RoleGetRequest(request: body).name
        let record = name == AuthStore.root ? AuthStore.rootRole : try existing(role: name)
        answer(call, answerTo(role: name, record))
    }

    mutating func serveRoles(_ call: Call, _ body: Bytes) throws(RequestError) {
        auth.checkInvariants()
        checkServingInvariants()
        _ = try RoleListRequest(request: body)
        answer(call, answerTo(roles: ()))
    }
}

extension AuthStore {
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

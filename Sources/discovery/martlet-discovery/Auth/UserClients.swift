import Base
import Client
import EventLoop
import Wire

/// The store clients of the users who send requests, one for each name and password.
///
/// The store logs a connection out when its user is deleted or gets another password. Each use
/// therefore asks the store whether the login still holds, and logs in again if it does not.
final class UserClients {
    typealias Outcome = Result<Client, ClientFailure>

    private final class Login {
        let credentials: UserCredentials
        /// Nil until the store has accepted the password.
        var client: Client?
        var check: BatchedCall<Outcome>?

        init(_ credentials: UserCredentials) { self.credentials = credentials }
    }

    /// The maximum number of clients; the least recently used one is closed.
    private static let maxClients = 256

    private let daemonClient: Client
    private let makeClient: (UserCredentials) -> Client
    /// The most recently used one is last.
    private var logins: [Login] = []

    init(_ daemonClient: Client, makeClient: @escaping (UserCredentials) -> Client) {
        self.daemonClient = daemonClient
        self.makeClient = makeClient
    }

    func close() { for login in logins { login.client?.close() } }

    /// Calls `then` with a client that is logged in as this user, whose name must not be empty.
    func client(for credentials: UserCredentials, then: @escaping (Outcome) -> Void) {
        precondition(!credentials.user.isEmpty, "the empty name is the anonymous login")
        let index = logins.lastIndex { $0.credentials == credentials }
        let login = index.map { logins.remove(at: $0) } ?? makeLogin(credentials)
        logins.append(login)
        login.check?.request(then)
    }

    private func makeLogin(_ credentials: UserCredentials) -> Login {
        let login = Login(credentials)
        login.check = BatchedCall { [self] in verify(login, then: $0) }
        return login
    }

    private func verify(_ login: Login, then: @escaping (Outcome) -> Void) {
        guard let client = login.client else { return logIn(login, then: then) }
        client.learn(daemonClient.addresses)
        client.accessStatus { [self] outcome in
            switch outcome {
            case .success(let status) where !status.caller.isEmpty: then(.success(client))
            case .failure(let failure) where !failure.isWrongPassword: then(.failure(failure))
            case .success, .failure:
                login.client = nil
                client.loop.nextTurn { client.close() }
                logIn(login, then: then)
            }
        }
    }

    private func logIn(_ login: Login, then: @escaping (Outcome) -> Void) {
        let client = makeClient(login.credentials)
        client.accessStatus(.password) { [self] outcome in
            if case .success = outcome {
                login.client = client
            } else {
                client.loop.nextTurn { client.close() }
            }
            then(outcome.map { _ in client })
            client.loop.nextTurn { self.evict() }
        }
    }

    /// Drops failed logins first, so that wrong passwords do not displace users.
    private func evict() {
        for login in logins where login.client == nil { drop(login) }
        for login in logins.dropLast(UserClients.maxClients) { drop(login) }
    }

    private func drop(_ login: Login) {
        guard login.check?.isRunning == false else { return }
        login.client?.close()
        login.check = nil
        logins.removeAll { $0 === login }
    }
}

extension CallPolicy {
    /// For calls that wait for the store to hash a password, which is slow on purpose.
    static let password = CallPolicy(timeout: .seconds(30), attempt: .seconds(10))
}

extension ClientFailure {
    /// The store refused a login. It reports an overlong password as an invalid argument.
    var isWrongPassword: Bool { code == .unauthenticated || code == .invalidArgument }

    /// The store refused a request because of who sent it.
    var isDenial: Bool { code == .unauthenticated || code == .notPermitted }
}

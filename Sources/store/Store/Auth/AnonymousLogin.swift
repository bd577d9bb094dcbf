internal import Base
internal import MVCC
internal import Wire

/// AUTHENTICATE without a name and password drops the identity that a connection has from its
/// certificate or uid. A proxy uses such a connection for its anonymous clients, so that they lose
/// their access at the moment authentication is enabled.
extension Store {
    /// No user has the empty name.
    private static let anonymous = ClientConnections.Login(user: "", credentials: -1)

    mutating func logInAnonymously(_ call: Call) {
        precondition(call.method == Method.authenticate.number, "only AUTHENTICATE sets the user")
        connections[call.connection]?.login = Store.anonymous
        precondition(user(of: call.connection) == nil, "an anonymous connection has no user")
        answer(call, AuthenticateResponse(header: header))
    }

    /// Such a proxy may enable authentication if root has a password, which rules out a lockout.
    func mayEnableAnonymously(_ connection: ClientConnectionID) -> Bool {
        precondition(!auth.isEnabled, "afterwards anonymous connections have no permissions")
        return connections[connection]?.login == Store.anonymous
            && mvcc.user(AuthStore.root)?.verifier.isEmpty == false
    }
}

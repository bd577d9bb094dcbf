internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Join
internal import Records
internal import TLS
internal import Wire

/// Puts certificates on the deny list of a cluster whose machines follow it.
struct Revoking {
    private let session: CommandContext
    private let trust: TrustQueries

    init(_ session: CommandContext) { (self.session, trust) = (session, TrustQueries(session)) }

    /// Precedes the user's deletion, so that an interrupted command can be run again.
    func revokeCertificates(ofUser name: String) throws(CommandError) {
        let what = "delete user '\(name)'"
        let _: UserResponse = try session.call(what) {
            $0.user(UserGetRequest(name: name), session.retryPolicy, then: $1)
        }
        guard try trust.followsRevocations(what) else { return }
        let now = Validity.now
        guard
            let revocation = Revocation(
                ofUser: name, notBefore: now - Validity.backward, in: try trust.authorities(),
                at: now)
        else { return }
        try publish(revocation, "revoke the certificates of '\(name)'", user: name)
        // Certificates count in whole seconds, and one that is issued after this command must work.
        while Validity.now == now { _ = session.loop.run(for: .milliseconds(50)) { false } }
    }

    /// False if the cluster has another CA, has no such list, or cannot be told. The command also works offline.
    func publishRevocation(of certificate: Certificate) -> Bool {
        guard
            (try? session.keyring())?.context.authorities.contains(where: certificate.isSigned)
                == true
        else {
            return false
        }
        do throws(CommandError) {
            guard try trust.followsRevocations("publish the revocation") else { return false }
            try publish(
                Revocation(of: certificate, in: try trust.authorities(), at: Validity.now),
                "publish the revocation")
            return true
        } catch {
            session.note(
                "warning: the cluster still accepts the certificate; run this again later: \(error.message)"
            )
            return false
        }
    }

    private func publish(_ revocation: Revocation, _ what: String, user: String? = nil)
        throws(CommandError)
    {
        let ends = user.map { [SystemKeys.credentialEnds + $0.utf8] } ?? []
        let writes =
            [try trust.write(revocation)]
            + ends.map { GuardedWrite(key: $0, operation: .delete($0)) }
        _ = try session.commit(what, writes)
        KeptRevocations.keep(writes, user: user, session)
    }
}

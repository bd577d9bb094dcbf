import Base
import Testing

@testable import TLS

/// A CA for tests. By default its certificates are valid from yesterday for a year.
struct TestCA {
    static let day: Int64 = 86_400
    /// Seconds since 1970, now.
    static let now = Int64(SystemClock.seconds)
    static let valid = Issuer.Validity(from: now - day, to: now + 365 * day)
    static let past = Issuer.Validity(from: now - 30 * day, to: now - day)
    static let future = Issuer.Validity(from: now + day, to: now + 30 * day)

    let issuer = Issuer.makeCA(named: "town", valid)

    func certifiedKey(_ subject: Issuer.Subject, _ validity: Issuer.Validity = valid)
        -> CertifiedKey
    {
        issuer.issue(subject, validity)
    }

    func context(
        _ papers: CertifiedKey?, trusting other: TestCA? = nil, wants: Bool = true,
        revoked: [RevocationList] = []
    ) throws -> TLSContext {
        try TLSContext(
            certifiedKey: papers, authorities: [(other ?? self).issuer.certificate],
            revoked: revoked, requiresClientCertificate: wants)
    }
}

/// A client and a server session, connected in memory.
final class SessionPair {
    var caller: TLS.TLSSession
    var callee: TLS.TLSSession
    var toCallee: [UInt8] = []
    var toCaller: [UInt8] = []
    var receivedByCaller: [UInt8] = []
    var receivedByCallee: [UInt8] = []

    init(
        _ client: TLSContext, _ server: TLSContext,
        expecting: TLS.ExpectedPeer = .host("127.0.0.1"),
        welcoming: TLS.ExpectedPeer = .user
    ) {
        caller = TLS.TLSSession(clientOf: expecting, client, &toCallee)
        callee = TLS.TLSSession(serverFor: welcoming, server)
    }

    /// Transfers pending bytes in pieces of at most `size`, until both sides are idle.
    func transfer(pieces size: Int = .max) {
        while !toCallee.isEmpty || !toCaller.isEmpty {
            let forth = toCallee
            toCallee = []
            for piece in pieces(forth, size) {
                callee.receive(piece.span, plain: &receivedByCallee, out: &toCaller)
            }
            let back = toCaller
            toCaller = []
            for piece in pieces(back, size) {
                caller.receive(piece.span, plain: &receivedByCaller, out: &toCallee)
            }
        }
    }

    private func pieces(_ bytes: [UInt8], _ size: Int) -> [[UInt8]] {
        var rest = bytes[...]
        var found: [[UInt8]] = []
        while !rest.isEmpty {
            found.append(Array(rest.prefix(size)))
            rest = rest.dropFirst(size)
        }
        return found
    }

    var isOpen: Bool { caller.state == .open && callee.state == .open }
}

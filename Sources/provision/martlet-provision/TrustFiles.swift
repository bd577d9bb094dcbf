import Daemon
import Join
import TLS

/// The file of a `MachineTrust`, and those that are derived from it for the daemons.
enum TrustFiles {
    static let state = MachineFiles.pki + "/trust.json"
    /// On a member: the key of a CA that does not sign yet.
    static let nextKey = MachineFiles.pki + "/next.key"
    static let denyList = TLSFiles.denyList(beside: MachineFiles.ca)

    /// Nil while the machine has no CA that the token names.
    static func load(for token: JoinToken) throws(JoinFailure) -> MachineTrust? {
        if let bytes = try MachineFiles.read(state, limit: Limits.trustFile) {
            guard let trust = MachineTrust(decoding: bytes) else {
                throw .refused("'\(state)' is damaged")
            }
            if trust.fingerprints.contains(token.caHash) { return trust }
            // The reset of an earlier release leaves the file of another cluster behind.
        }
        guard let ca = try MachineFiles.certificate(at: MachineFiles.ca),
            ca.fingerprint == token.caHash
        else { return nil }
        return MachineTrust(Authorities(only: Authority(ca)))
    }

    /// The daemons can use the files after each step, and `load` and `write` complete them after a crash.
    static func write(_ trust: MachineTrust) throws(JoinFailure) {
        let isRotated = trust.authorities.newest.generation > 1
        guard isRotated || trust.denyList != DenyList() else {
            try MachineFiles.remove(denyList)
            return try MachineFiles.remove(state)
        }
        try MachineFiles.write(trust.encoded, to: state)
        if isRotated {
            try writeAuthorities(trust)
            try promoteKey(of: trust.authorities.signer)
            try pinToken(to: trust.authorities.signer)
        }
        try MachineFiles.write(Array(trust.denyList.text.utf8), to: denyList)
    }

    /// A daemon must know which connections to keep before it loses a CA, and must refuse that CA's revoked
    /// certificates until then.
    private static func writeAuthorities(_ trust: MachineTrust) throws(JoinFailure) {
        let bundle = trust.authorities.trusted.flatMap(\.pem)
        guard try MachineFiles.read(MachineFiles.ca) != bundle else { return }
        var both = trust.denyList
        both.entries.formUnion(try denied().entries)
        try MachineFiles.write(Array(both.text.utf8), to: denyList)
        try MachineFiles.write(bundle, to: MachineFiles.ca)
    }

    private static func promoteKey(of signer: Authority) throws(JoinFailure) {
        guard let issuer = signer.issuer(with: try key(at: nextKey)) else { return }
        try MachineFiles.write(issuer.key.pem, to: MachineFiles.caKey, mode: 0o600)
        try MachineFiles.remove(nextKey)
    }

    /// The previous release works only if its token names the first CA in the file.
    private static func pinToken(to signer: Authority) throws(JoinFailure) {
        guard let text = try MachineFiles.text(MachineFiles.settings) else { return }
        let prefix = "token = "
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map { line in
            let token =
                line.hasPrefix(prefix) ? JoinToken(String(line.dropFirst(prefix.count))) : nil
            return token.map { prefix + $0.pinned(to: signer.fingerprint).text } ?? String(line)
        }
        try MachineFiles.write(
            Array(lines.joined(separator: "\n").utf8), to: MachineFiles.settings, mode: 0o600)
    }

    static func denied() throws(JoinFailure) -> DenyList {
        do {
            return try TLSFiles.denied(beside: MachineFiles.ca)
        } catch {
            throw .transient(error.description)
        }
    }

    static func hasKey(of authority: Authority) throws(JoinFailure) -> Bool {
        let keys = [try key(at: MachineFiles.caKey), try key(at: nextKey)]
        return keys.contains { authority.issuer(with: $0) != nil }
    }

    private static func key(at path: String) throws(JoinFailure) -> PrivateKey? {
        guard let pem = try MachineFiles.read(path) else { return nil }
        return try? PrivateKey(pem: pem.span)
    }
}

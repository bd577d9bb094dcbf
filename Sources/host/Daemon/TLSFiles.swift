package import Base
internal import Glibc
package import TLS

/// The paths of a certificate, its key and the trusted CAs.
package struct TLSFiles: Equatable {
    package var certificate: String
    package var key: String
    package var authority: String
    /// The path of the revocation list.
    package var revoked: String?

    /// Only some of the required paths were given.
    package struct Missing: Error, Equatable, CustomStringConvertible {
        package var description: String
    }

    /// From the values of the flags; nil if none was given.
    package init?(
        certificate: String?, key: String?, authority: String?, revoked: String?, prefix: String
    ) throws(Missing) {
        self.revoked = revoked
        let said = [
            ("cert-file", certificate), ("key-file", key), ("ca-file", authority),
        ]
        guard revoked != nil || said.contains(where: { $0.1 != nil }) else { return nil }
        if let (name, _) = said.first(where: { $0.1 == nil }) {
            throw Missing(
                description:
                    "--\(prefix)\(name) is missing: --\(prefix)cert-file, --\(prefix)key-file and "
                    + "--\(prefix)ca-file must be set together")
        }
        self.certificate = certificate!
        self.key = key!
        self.authority = authority!
    }

    /// Where martlet-provision keeps the `DenyList` that goes with a CA file. It need not exist.
    package static func denyList(beside authority: String) -> String { authority + ".denied" }

    package var paths: [String] {
        [certificate, key, authority, TLSFiles.denyList(beside: authority)]
            + (revoked.map { [$0] } ?? [])
    }

    /// What the certificate is used for, which determines how it is validated.
    package enum Use: Equatable {
        /// A server on a client port.
        case clients(wantsCertificate: Bool)
        /// The member of this name, on its peer port.
        case members(name: String)
        /// Only for outgoing connections.
        case client
    }

    /// Why one of the files cannot be used.
    package struct Fault: Error, Equatable, CustomStringConvertible {
        package var what: String
        package var path: String
        package var why: String

        package var description: String { "cannot use \(what) '\(path)': \(why)" }
    }

    /// Loads the files, and runs the checks that would otherwise fail later at a peer.
    package func load(_ use: Use, at now: Instant) throws(Fault) -> TLSContext {
        let authorities = try authorities()
        let papers = try loadCertifiedKey()
        let denied = try TLSFiles.denied(beside: authority)
        // The list of a retired CA names only certificates that are refused anyway.
        let revoked = try lists().filter { denied.reissued == nil || $0.isOf(authorities) }
        try check(papers.certificate, authorities, at: now)
        try check(papers, authorities, use)
        do throws(CertificateError) {
            return try TLSContext(
                certifiedKey: papers, authorities: authorities, revoked: revoked, denied: denied,
                requiresClientCertificate: use != .clients(wantsCertificate: false))
        } catch {
            throw Fault(what: "certificate", path: certificate, why: error.description)
        }
    }

    /// Empty if there is no such file.
    package static func denied(beside authority: String) throws(Fault) -> DenyList {
        let path = denyList(beside: authority)
        do throws(SmallFile.Fault) {
            let bytes = try SmallFile.read(path, limit: TLS::Limits.denyList)
            return DenyList(text: String(decoding: bytes, as: UTF8.self))
        } catch {
            if case .system(ENOENT) = error { return DenyList() }
            throw Fault(what: "deny list", path: path, why: error.description)
        }
    }

    private func authorities() throws(Fault) -> [Certificate] {
        let text = try read("CA certificate", authority)
        do throws(CertificateError) {
            return try Certificate.all(pem: text.span)
        } catch {
            throw Fault(what: "CA certificate", path: authority, why: error.description)
        }
    }

    private func lists() throws(Fault) -> [RevocationList] {
        guard let revoked else { return [] }
        let text = try read("revocation list", revoked)
        do throws(CertificateError) {
            let lists = try RevocationList.all(pem: text.span)
            for list in lists { list.path = revoked }
            return lists
        } catch {
            throw Fault(what: "revocation list", path: revoked, why: error.description)
        }
    }

    private func loadCertifiedKey() throws(Fault) -> CertifiedKey {
        let chain = try chain()
        try checkKeyPermissions()
        let text = try read("key", key)
        do throws(CertificateError) {
            return try CertifiedKey(chain: chain, keys: text.span)
        } catch {
            let why =
                error == .keyMismatch
                ? "it does not match the certificate in '\(certificate)'" : error.description
            throw Fault(what: "key", path: key, why: why)
        }
    }

    private func chain() throws(Fault) -> [Certificate] {
        let text = try read("certificate", certificate)
        do throws(CertificateError) {
            return try Certificate.all(pem: text.span)
        } catch {
            throw Fault(what: "certificate", path: certificate, why: error.description)
        }
    }

    private func read(_ what: String, _ path: String) throws(Fault) -> [UInt8] {
        do throws(SmallFile.Fault) {
            return try SmallFile.read(path, limit: TLS::Limits.file)
        } catch {
            guard case .system(EACCES) = error else {
                throw Fault(what: what, path: path, why: error.description)
            }
            throw Fault(
                what: what, path: path,
                why: "\(error); \(TLSFiles.permissionAdvice(path)), and check its directories")
        }
    }

    /// Rejects a key file that others can access, or that its group can write or execute.
    private func checkKeyPermissions() throws(Fault) {
        guard let mark = FileStamp(of: key), mark.mode & 0o037 != 0 else { return }
        let mode = String(mark.mode, radix: 8)
        throw Fault(
            what: "key", path: key,
            why: "other users can read or change it (mode \(mode)); "
                + TLSFiles.permissionAdvice(key))
    }

    /// The store and discovery run as 'martlet', and the scheduler as a root that has to obey file
    /// modes. Only this owner and mode suit all of them.
    private static func permissionAdvice(_ path: String) -> String {
        "run 'chmod 640 \(path)' and, for Martlet's systemd units, 'chown root:martlet \(path)'"
    }

    private func check(_ own: Certificate, _ authorities: [Certificate], at now: Instant)
        throws(Fault)
    {
        let seconds = Int64(now.nanoseconds / 1_000_000_000)
        if own.notAfter <= seconds {
            let advice =
                authorities.allSatisfy { $0.notAfter <= seconds }
                ? "so has its CA. Check the system clock; only a valid CA can be rotated"
                : "renew it with 'martlet cert'"
            throw Fault(
                what: "certificate", path: certificate,
                why: "it expired on \(Day.text(own.notAfter)); \(advice)")
        }
        if own.notBefore > seconds {
            throw Fault(
                what: "certificate", path: certificate,
                why: "it is not valid before \(Day.text(own.notBefore)); check the system clock")
        }
    }

    private func check(
        _ papers: CertifiedKey, _ authorities: [Certificate], _ use: Use
    ) throws(Fault) {
        let own = papers.certificate
        func refuse(_ why: String) -> Fault {
            Fault(what: "certificate", path: certificate, why: why)
        }
        if use == .client {
            guard own.callsServers else {
                throw refuse("it is not valid for client authentication")
            }
            return
        }
        guard own.servesClients else { throw refuse("it is not valid for server authentication") }
        guard case .members(let name) = use else { return }
        guard let member = own.memberName else {
            throw refuse(
                "it is not a member certificate; create one with 'martlet cert member \(name)', "
                    + "or set a separate one with --peer-cert-file")
        }
        guard member == name else {
            throw refuse("it is for member '\(member)', but this member is '\(name)'")
        }
        guard own.callsServers else {
            throw refuse("it is not valid for client authentication, which members need")
        }
        let between = Array(papers.chain.dropFirst())
        if let objection = own.rejection(trusting: authorities, intermediates: between) {
            throw refuse("other members would reject it: \(objection)")
        }
    }
}

internal import Base
internal import CommandBase
internal import EventLoop
internal import Join
internal import TLS

/// A directory with a CA (`ca.crt`, `ca.key`) and the certificates it has issued (`KIND-NAME.crt`,
/// `KIND-NAME.key`). No file is ever overwritten, except the revocation list `ca.crl`.
struct CADirectory {
    let path: String

    var caPath: String { "\(path)/ca.crt" }

    /// A new certificate and the paths of its files.
    struct Issued {
        var certificate: Certificate
        var certificatePath: String
        var keyPath: String
    }

    /// Creates a CA, and the directory if it is missing.
    func createCA(named name: String, _ validity: Issuer.Validity) throws(CommandError) -> Issued {
        if let fault = Issuer.Subject.fault(in: name) { throw .usage(fault) }
        try Descriptor.makeFolder(path)
        let issuer = Issuer.makeCA(named: name, validity)
        return try write("ca", issuer.certificate, issuer.key)
    }

    /// Issues a certificate that is valid for `days`. The default is cut short at the CA's expiry.
    func issue(
        _ subject: Issuer.Subject, as name: String, days: Int?, from now: Int64
    ) throws(CommandError) -> Issued {
        let signed = try sign(subject, days: days, orElse: Limits.certificateDays, from: now)
        guard !name.contains("/") else { throw .usage("the name must not contain '/'") }
        return try write(name, signed.certificate, signed.key)
    }

    /// The same without files.
    func sign(_ subject: Issuer.Subject, days: Int?, orElse usual: Int, from now: Int64)
        throws(CommandError) -> CertifiedKey
    {
        if let fault = subject.fault { throw .usage(fault) }
        let issuer = try issuer()
        return issuer.issue(subject, try validity(issuer.certificate, days, usual, now))
    }

    var crlPath: String { "\(path)/ca.crl" }

    /// Adds a certificate to the list of revoked certificates.
    func revoke(_ certificate: Certificate, at now: Int64) throws(CommandError) {
        let issuer = try issuer()
        var lists: [RevocationList] = []
        let kept = Descriptor.exists(crlPath) ? try Descriptor.readAll(path: crlPath) : []
        let made: RevocationList
        do throws(CertificateError) {
            if !kept.isEmpty { lists = try RevocationList.all(pem: kept.span) }
            made = try issuer.revoke(
                certificate, in: lists.first, at: Validity.of(1, from: now).from)
        } catch {
            throw .failed("cannot add the certificate to '\(crlPath)': \(error)")
        }
        try Descriptor.replace(crlPath, made.pem, mode: 0o644)
    }

    private func validity(
        _ authority: Certificate, _ days: Int?, _ usual: Int, _ now: Int64
    ) throws(CommandError) -> Issuer.Validity {
        let end = authority.notAfter
        guard now < end else {
            throw .failed(
                "the CA '\(caPath)' expired on \(Day.text(end)); create a new one with "
                    + "'martlet cert ca'")
        }
        let wanted = Validity.of(days ?? usual, from: now)
        guard wanted.to > end else { return wanted }
        guard days == nil else {
            throw .usage(
                "the CA expires on \(Day.text(end)): choose --days "
                    + "\((end - now) / Validity.day) or fewer")
        }
        return Issuer.Validity(from: wanted.from, to: end)
    }

    func issuer() throws(CommandError) -> Issuer {
        guard Descriptor.exists(caPath) else {
            throw .failed(
                "no CA found in '\(path)'; create one with 'martlet cert ca \(path)', or "
                    + "specify its directory with --dir")
        }
        let certificates = try Certificate.read(path: caPath)
        let text = try Descriptor.readAll(path: "\(path)/ca.key")
        do throws(CertificateError) {
            return try Issuer(among: certificates, key: try PrivateKey(pem: text.span))
        } catch {
            throw .failed("cannot use '\(path)/ca.key': \(error)")
        }
    }

    /// Writes the key first, so that a certificate never exists without its key.
    private func write(
        _ name: String, _ certificate: Certificate, _ key: PrivateKey
    ) throws(CommandError) -> Issued {
        let made = Issued(
            certificate: certificate, certificatePath: "\(path)/\(name).crt",
            keyPath: "\(path)/\(name).key")
        for path in [made.certificatePath, made.keyPath] where Descriptor.exists(path) {
            throw .failed("'\(path)' already exists; move or delete it first")
        }
        try Descriptor.writeNew(made.keyPath, key.pem, mode: 0o600)
        do throws(CommandError) {
            try Descriptor.writeNew(made.certificatePath, certificate.pem, mode: 0o644)
        } catch {
            Descriptor.remove(made.keyPath)
            throw error
        }
        return made
    }
}

/// How long a certificate is valid.
package enum Validity {
    static let day: Int64 = 86_400
    /// Clocks differ: what is made now is already valid where it is a little earlier.
    static let backward: Int64 = 600

    package static var now: Int64 { Int64(Loop.wallClock.nanoseconds / 1_000_000_000) }

    static func of(_ days: Int, from now: Int64) -> Issuer.Validity {
        Issuer.Validity(from: now - backward, to: now + Int64(days) * day)
    }
}

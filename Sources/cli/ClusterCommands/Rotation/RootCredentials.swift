internal import CommandBase
internal import Join
internal import TLS

/// The three files with which the operator reaches the cluster. Other commands can use them at any moment of
/// a change, and after a crash.
struct RootCredentials: Equatable {
    var ca: String
    var certificate: String
    var key: String

    /// The certificate, if it can be read.
    var own: Certificate? { try? Certificate.read(path: certificate).first }

    func load() throws(CommandError) -> CertifiedKey {
        let (chain, text) = (
            try Certificate.read(path: certificate), try Descriptor.readAll(path: key)
        )
        do throws(CertificateError) {
            return try CertifiedKey(chain: chain, keys: text.span)
        } catch {
            throw .failed("cannot use '\(key)': \(error)")
        }
    }

    /// The previous key stays in the file until `settle`, for a command that has just read its certificate.
    func replace(with new: CertifiedKey, trusting authorities: [Authority]) throws(CommandError) {
        try Descriptor.replace(ca, authorities.flatMap(\.pem), mode: 0o644)
        let old = try load()
        guard old.certificate.fingerprint != new.certificate.fingerprint else { return }
        try Descriptor.replace(key, old.key.pem + new.key.pem, mode: 0o600)
        try Descriptor.replace(certificate, new.certificate.pem, mode: 0o644)
        try Descriptor.replace(key, new.key.pem + old.key.pem, mode: 0o600)
    }

    func settle() throws(CommandError) {
        try Descriptor.replace(key, try load().key.pem, mode: 0o600)
    }
}

extension RootCredentials {
    /// Nil unless the config file names all three.
    init?(config path: String) {
        guard Descriptor.exists(path), let config = try? ClientConfig(path: path),
            let ca = config.ca,
            let certificate = config.certificate, let key = config.key
        else { return nil }
        self.init(ca: ca, certificate: certificate, key: key)
    }
}

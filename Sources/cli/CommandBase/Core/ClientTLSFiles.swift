internal import Daemon
package import TLS

/// The paths of the CA certificate, client certificate and key for TLS: from `--ca`, `--cert` and
/// `--key`, then the environment, then the config file.
package struct ClientTLSFiles: Equatable {
    package var caCertificate: String
    package var certificate: String?
    package var key: String?
    private let credential: PackedCredential?

    /// Whether other programs can open them.
    package var areFiles: Bool { credential == nil }

    /// Nil if no CA certificate is configured, which means no TLS.
    init?(_ reach: GlobalOptions, _ environment: [String: String], _ config: ClientConfig? = nil)
        throws(CommandError)
    {
        func setting(_ option: String?, _ variable: String) -> String? {
            if let option { return option }
            return environment[variable].flatMap { $0.isEmpty ? nil : $0 }
        }
        certificate = setting(reach.cert, "MARTLET_CERT")
        key = setting(reach.key, "MARTLET_KEY")
        if certificate == nil, key == nil, let config {
            (certificate, key) = (config.certificate, config.key)
            guard (certificate == nil) == (key == nil) else {
                throw .usage("\(config.path): 'cert-file' and 'key-file' must be set together")
            }
        }
        guard (certificate == nil) == (key == nil) else {
            throw .usage("--cert and --key (MARTLET_CERT, MARTLET_KEY) must be set together")
        }
        guard let authority = setting(reach.ca, "MARTLET_CA") ?? config?.ca else {
            guard certificate == nil else {
                throw .usage(
                    "--cert and --key also need --ca (MARTLET_CA) to verify the server")
            }
            return nil
        }
        (caCertificate, credential) = (authority, config?.credential)
    }

    /// `path` is one of the three.
    package func read(_ path: String) throws(CommandError) -> [UInt8] {
        if let part = credential?.part(at: path) { return part }
        return try Descriptor.readAll(path: path)
    }

    package func authorities() throws(CommandError) -> [Certificate] {
        try Certificate.all(in: read(caCertificate), from: caCertificate)
    }

    /// It follows the files, so a command outlasts a rotation of the CA or a renewal. While they are
    /// being replaced and do not fit together, it keeps what it has.
    func keyring() throws(CommandError) -> Keyring {
        let keyring = Keyring(try context())
        var loaded = stamps
        keyring.refresh = { [unowned keyring] in
            let current = stamps
            guard current != loaded, let context = try? context() else { return }
            keyring.context = context
            loaded = current
        }
        return keyring
    }

    private var stamps: [FileStamp?] {
        [caCertificate, certificate, key].map { $0.flatMap(FileStamp.init(of:)) }
    }

    private func context() throws(CommandError) -> TLSContext {
        let authorities = try authorities()
        var papers: CertifiedKey?
        if let certificate, let key {
            let chain = try Certificate.all(in: read(certificate), from: certificate)
            let text = try read(key)
            do throws(CertificateError) {
                papers = try CertifiedKey(chain: chain, keys: text.span)
            } catch {
                throw .failed("cannot use key '\(key)' with certificate '\(certificate)': \(error)")
            }
        }
        do throws(CertificateError) {
            return try TLSContext(certifiedKey: papers, authorities: authorities)
        } catch {
            throw .failed("cannot use certificate '\(certificate ?? caCertificate)': \(error)")
        }
    }
}

extension Certificate {
    /// Reads all certificates in a PEM file.
    package static func read(path: String) throws(CommandError) -> [Certificate] {
        try all(in: Descriptor.readAll(path: path), from: path)
    }

    fileprivate static func all(in text: [UInt8], from path: String) throws(CommandError)
        -> [Certificate]
    {
        do throws(CertificateError) {
            return try Certificate.all(pem: text.span)
        } catch {
            throw .failed("cannot use '\(path)': \(error)")
        }
    }
}

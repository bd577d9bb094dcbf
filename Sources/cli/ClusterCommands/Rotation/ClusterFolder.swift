internal import Base
internal import ClusterQueries
internal import CommandBase
internal import Daemon
internal import Join
internal import TLS

/// The directory of `martlet cluster init`, as a rotation changes it. Every change can be repeated.
///
/// pki/previous keeps the earlier CAs' keys, because the backups of their time are encrypted with them.
struct ClusterFolder {
    let path: String
    /// The config files among which `cluster init` may have installed one.
    let installedConfigs: [String]

    var config: String { "\(path)/config" }
    var pki: String { "\(path)/pki" }
    var root: RootCredentials {
        RootCredentials(
            ca: "\(pki)/ca.crt", certificate: "\(pki)/client-root.crt",
            key: "\(pki)/client-root.key")
    }
    var rotation: RotationFiles { RotationFiles(in: path) }
    private var caKey: String { "\(pki)/ca.key" }
    private var previous: String { "\(pki)/previous" }

    /// The CA that `martlet cert` issues with.
    func issuer() throws(CommandError) -> Issuer { try CADirectory(path: pki).issuer() }

    func check() throws(CommandError) {
        let needed = [config, caKey, root.ca, root.certificate, root.key]
        guard let missing = needed.first(where: { !Descriptor.exists($0) }) else { return }
        throw .failed(
            "'\(missing)' does not exist. Specify the directory that 'martlet cluster init' wrote")
    }

    /// Nil if the file does not exist.
    func next() throws(CommandError) -> PrivateKey? {
        guard Descriptor.exists(rotation.key) else { return nil }
        return try ClusterFolder.key(at: rotation.key)
    }

    /// The CA with its key, if the folder has that.
    func issuer(of authority: Authority) throws(CommandError) -> Issuer? {
        let (next, current) = (try next(), try ClusterFolder.key(at: caKey))
        return authority.issuer(with: next) ?? authority.issuer(with: current)
    }

    func save(next key: PrivateKey) throws(CommandError) {
        try Descriptor.replace(rotation.key, key.pem, mode: 0o600)
    }

    private static func key(at path: String) throws(CommandError) -> PrivateKey {
        let text = try Descriptor.readAll(path: path)
        do throws(CertificateError) {
            return try PrivateKey(pem: text.span)
        } catch {
            throw .failed("cannot use '\(path)': \(error)")
        }
    }

    // MARK: Credentials

    /// From now on the folder issues with the new CA, and root has a certificate of it.
    func switchCredentials(to new: Issuer, _ authorities: Authorities) throws(CommandError) {
        try save(next: new.key)
        try retire(try issuer(), for: new)
        let isIssued = root.own?.isSigned(by: new.certificate) == true
        let validity = Issuer.Validity(
            from: new.certificate.notBefore, to: new.certificate.notAfter)
        let own = isIssued ? try root.load() : new.issue(.client(Join.root), validity)
        let trusted = authorities.trusted.sorted { $0.generation > $1.generation }
        for files in credentials(authorities) { try files.replace(with: own, trusting: trusted) }
        try Descriptor.replace(caKey, new.key.pem, mode: 0o600)
    }

    /// Returns its path without the suffix.
    @discardableResult
    private func keep(_ old: Issuer) throws(CommandError) -> String {
        let authority = Authority(old.certificate)
        let name = "\(previous)/ca-\(authority.generation)-\(authority.fingerprint.prefix(8))"
        try Descriptor.makeFolder(previous)
        try Descriptor.replace(name + ".key", old.key.pem, mode: 0o600)
        return name
    }

    /// A revocation list cannot be continued with another CA.
    private func retire(_ old: Issuer, for new: Issuer) throws(CommandError) {
        guard old.certificate.fingerprint != new.certificate.fingerprint else { return }
        let name = try keep(old)
        let list = CADirectory(path: pki).crlPath
        guard Descriptor.exists(list) else { return }
        try Descriptor.replace(name + ".crl", try Descriptor.readAll(path: list), mode: 0o644)
        Descriptor.remove(list)
    }

    /// The folder's, and those of the config files if they are root's in this cluster.
    private func credentials(_ authorities: Authorities) -> [RootCredentials] {
        let others = ([config] + installedConfigs).compactMap(RootCredentials.init(config:))
        return [root]
            + others.filter {
                guard $0 != root, let own = $0.own else { return false }
                return own.commonName == Join.root && authorities.issuer(of: own) != nil
            }
    }

    // MARK: The end

    /// Returns the cloud-configs that have to be changed by hand.
    func rewrite(for new: Issuer, _ authorities: Authorities) throws(CommandError) -> [String] {
        try switchCredentials(to: new, authorities)
        for files in credentials(authorities) { try files.settle() }
        var unchanged: [String] = []
        for file in ["member", "worker"].map({ "\(path)/\($0).yaml" }) where Descriptor.exists(file)
        {
            if try !rewrite(cloudConfig: file, for: new, authorities) { unchanged.append(file) }
        }
        return unchanged
    }

    private func rewrite(cloudConfig file: String, for new: Issuer, _ authorities: Authorities)
        throws(CommandError) -> Bool
    {
        var text = CloudConfigText(try Descriptor.readAll(path: file))
        for old in text.issuers where old.certificate.fingerprint != new.certificate.fingerprint {
            try keep(old)
        }
        text.replaceCredentials(of: authorities.chain.dropLast(), with: new)
        try Descriptor.replace(file, text.bytes, mode: 0o600)
        return text.hasOnlyCredentials(of: new)
    }

    /// The users who have a certificate in the folder, and whether the CA has signed it.
    func users(of ca: Certificate) -> [String: Bool] {
        let files = ((try? SmallFile.names(in: pki)) ?? []).filter { $0.hasSuffix(".crt") }
        let certificates = files.compactMap { try? Certificate.read(path: "\(pki)/\($0)").first }
        let pairs = certificates.filter(\.callsServers).map {
            ($0.commonName ?? "", $0.isSigned(by: ca))
        }
        return Dictionary(pairs) { $0 || $1 }
    }
}

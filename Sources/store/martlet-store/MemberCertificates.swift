import Daemon
import EventLoop
import MemberConfig
import TLS

/// Loads a member's client and peer certificates, and reloads them when their files change.
final class MemberCertificates {
    /// Watches the files for changes.
    let reloader: CertificateReloader
    private(set) var clients: Keyring?
    private(set) var peers: Keyring?

    /// Loads all files and fails if any is invalid.
    init(_ options: Options, _ log: Daemon::Log) throws(StartupError) {
        reloader = CertificateReloader(log)
        if let files = options.clientTLSFiles {
            clients = try add(files, .clients(wantsCertificate: options.clientCertAuth))
        }
        var forMembers = options.peerTLSFiles
        if forMembers == nil { forMembers = try sharedPeerFiles(options) }
        if let files = forMembers { peers = try add(files, .members(name: options.name)) }
    }

    /// Uses the client-facing certificate for peers too if it is a member certificate. Otherwise
    /// peer traffic is unencrypted, which is allowed here only on a loopback address.
    private func sharedPeerFiles(_ options: Options) throws(StartupError) -> TLSFiles? {
        guard let files = options.clientTLSFiles else { return nil }
        if clients?.context.certifiedKey?.certificate.memberName != nil { return files }
        guard !options.peerListen.isLoopback else { return nil }
        throw .other(
            "certificate '\(files.certificate)' is not a member certificate, so peer traffic on "
                + "\(options.peerListen) would be unencrypted; set --peer-cert-file, "
                + "--peer-key-file and --peer-ca-file, or use a certificate from 'martlet cert "
                + "member \(options.name)'")
    }

    private func add(
        _ files: TLSFiles, _ use: TLSFiles.Use
    ) throws(StartupError) -> Keyring {
        do throws(TLSFiles.Fault) {
            return try reloader.add(files, use)
        } catch {
            throw .other(error.description)
        }
    }

    /// The TLS configuration for a join request.
    func keyringForJoin() throws(StartupError) -> Keyring? {
        guard let clients else { return nil }
        let own = peers?.context.certifiedKey ?? clients.context.certifiedKey
        do throws(CertificateError) {
            return Keyring(
                try TLSContext(
                    certifiedKey: own?.certificate.callsServers == true ? own : nil,
                    authorities: clients.context.authorities))
        } catch {
            throw .other("cannot join the cluster: \(error)")
        }
    }
}

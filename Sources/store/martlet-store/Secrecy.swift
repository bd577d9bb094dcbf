import Daemon
import EventLoop
import TLS

/// Loads a member's client and peer certificates, and reloads them when their files change.
final class Secrecy {
    private let log: Daemon::Log
    /// Watches the files for changes.
    let watch: PaperWatch
    private(set) var clients: Keyring?
    private(set) var members: Keyring?

    /// Loads all files and fails if any is invalid.
    init(_ options: Options, _ log: Daemon::Log) throws(StartRefusal) {
        self.log = log
        watch = PaperWatch(log)
        if let files = options.clientPapers {
            clients = try add(files, .clients(wantsCertificate: options.clientCertAuth))
        }
        var forMembers = options.peerPapers
        if forMembers == nil { forMembers = try shared(options) }
        if let files = forMembers { members = try add(files, .members(name: options.name)) }
        warnOfPlain(options)
    }

    /// Uses the client-facing certificate for peers too if it is a member certificate. Otherwise
    /// peer traffic is unencrypted, which is allowed here only on a loopback address.
    private func shared(_ options: Options) throws(StartRefusal) -> PaperFiles? {
        guard let files = options.clientPapers else { return nil }
        if clients?.context.papers?.certificate.memberName != nil { return files }
        guard !options.peerListen.isLoopback else { return nil }
        throw .other(
            "certificate '\(files.certificate)' is not a member certificate, so peer traffic on "
                + "\(options.peerListen) would be unencrypted; set --peer-cert-file, "
                + "--peer-key-file and --peer-ca-file, or use a certificate from 'martlet cert "
                + "member \(options.name)'")
    }

    private func add(
        _ files: PaperFiles, _ use: PaperFiles.Use
    ) throws(StartRefusal) -> Keyring {
        do throws(PaperFiles.Fault) {
            return try watch.add(files, use)
        } catch {
            throw .other(error.description)
        }
    }

    private func warnOfPlain(_ options: Options) {
        let open =
            (clients == nil ? options.listen.filter { !$0.isLoopback } : [])
            + (members == nil && !options.peerListen.isLoopback ? [options.peerListen] : [])
        guard !open.isEmpty else { return }
        let addresses = open.map(\.description).joined(separator: ", ")
        log.warning(
            "listening on \(addresses) without TLS: anyone on the network can read and write; "
                + "create certificates with 'martlet cert' and set --cert-file and "
                + "--peer-cert-file")
    }

    /// The TLS configuration for a join request.
    func joining() throws(StartRefusal) -> Keyring? {
        guard let clients else { return nil }
        let own = members?.context.papers ?? clients.context.papers
        do throws(PaperFault) {
            return Keyring(
                try Context(
                    papers: own?.certificate.callsServers == true ? own : nil,
                    authorities: clients.context.authorities))
        } catch {
            throw .other("cannot join the cluster: \(error)")
        }
    }
}

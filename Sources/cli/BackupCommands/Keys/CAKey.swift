internal import BackupOperations
internal import Base
internal import ClusterQueries
internal import CommandBase
internal import Daemon
internal import Disk
internal import TLS

/// Reads CA keys from files.
extension CAKey {
    init(path: String) throws(CommandError) {
        let text = try Descriptor.readAll(path: path)
        do throws(CertificateError) { self.init(try PrivateKey(pem: text.span)) } catch {
            throw .failed("cannot use '\(path)': \(error)")
        }
    }

    var backupKey: BackupKey { BackupKey(backupSecret) }

    /// The usable keys of a directory such as DIR/pki: the present one, that of a rotation in
    /// progress, and the earlier ones.
    static func all(in directory: String) -> [CAKey] {
        let earlier = ((try? SmallFile.names(in: "\(directory)/previous")) ?? [])
            .filter { $0.hasSuffix(".key") }.map { "previous/\($0)" }
        return (["ca.key", "next.key"] + earlier).compactMap {
            try? CAKey(path: "\(directory)/\($0)")
        }
    }

    /// Those of the operator's folder, or beside the CA certificate that the command is configured with.
    static func atHand(_ session: CommandContext) -> [CAKey] {
        all(in: directory(session) ?? machineDirectory)
    }

    static let machineDirectory = "/etc/martlet/pki"

    static func directory(_ session: CommandContext) -> String? {
        if let folder = OperatorFolder.find(session) { return folder.path + "/pki" }
        guard let files = try? session.tlsFiles(), files.areFiles else { return nil }
        return PrivateFile(path: files.caCertificate).directory
    }
}

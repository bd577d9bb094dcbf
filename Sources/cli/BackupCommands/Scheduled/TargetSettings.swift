internal import BackupOperations
internal import ClusterQueries
internal import CommandBase
internal import ObjectStorage
internal import TLS

extension BackupTarget {
    static func read(_ session: CommandContext) throws(CommandError) -> BackupTarget? {
        try job(BackupTarget(reading: JobSession(session)))
    }
}

extension StorageLocation {
    /// With the settings in the command's environment.
    init(_ address: String, _ session: CommandContext) throws(CommandError) {
        try self.init(address, trusting: nil, variable: session.variable)
        guard case .bucket(var bucket) = self, bucket.usesTLS,
            let path = session.variable("AWS_CA_BUNDLE")
        else { return }
        do throws(CommandError) {
            bucket.authorityPEM = String(
                decoding: try Certificate.read(path: path).flatMap(\.pem), as: UTF8.self)
        } catch {
            throw .failed(
                "AWS_CA_BUNDLE: \(error.message). Name a file with the server's CA, or unset it "
                    + "to trust the system's")
        }
        self = .bucket(bucket)
    }

    init(_ address: String, trusting pem: String?, variable: (String) -> String?)
        throws(CommandError)
    {
        do throws(StorageFailure) { try self.init(address, variable: variable) } catch {
            throw .usage("invalid backup target: \(error)")
        }
        guard case .bucket(var bucket) = self else { return }
        bucket.authorityPEM = pem
        self = .bucket(bucket)
    }
}

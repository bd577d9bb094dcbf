internal import Archive
internal import BackupOperations
internal import Backups
internal import CommandBase
internal import Join
internal import ObjectStorage
internal import Salvage
internal import Secrets
internal import Wire

/// The backup that a recovery restores: local, verified, and of the cluster of a `ClusterDirectory`.
struct RecoveryBackup {
    /// A complete full backup, as `store restore` takes it.
    var path: String
    /// The contents of a file for its `--decrypt`.
    var decryptKey: [UInt8]?
    /// The contents of a file for its `--secrets-key`; nil if the backup carries none.
    var secretsKey: [UInt8]?
    var clusterID: UInt64 = 0
    var revision: Int64 = 0
    /// Nanoseconds since 1970.
    var takenAt: UInt64 = 0
    var keys = 0
    /// How many of the keys are secrets.
    var secrets = 0
    /// Where it came from, for messages.
    var origin: String
    /// The temporary directory of a downloaded copy.
    private var download: String?

    /// `what` is a file, a directory or an s3:// address for its newest backup of this cluster, or
    /// `latest` or a backup's name for one in the target that is saved in `folder`.
    init(_ what: String, folder: String, context: CommandContext) throws(CommandError) {
        let directory = try ClusterDirectory(folder)
        (path, origin) = (what, what)
        do throws(CommandError) {
            if let found = try directory.locate(what, context) { try fetch(found.0, found.1) }
            try inspect(directory)
        } catch {
            discard()
            throw CommandError(error.kind, error.message.replacing(path, with: origin))
        }
    }

    /// Removes a downloaded copy.
    func discard() {
        guard let download else { return }
        Descriptor.remove(path)
        Descriptor.removeFolder(download)
    }

    private mutating func fetch(_ name: BackupName, _ location: StorageLocation)
        throws(CommandError)
    {
        origin = "\(location)/\(name)"
        path = origin
        guard case .bucket = location else { return }
        let folder = try Descriptor.makeTemporaryFolder()
        (download, path) = (folder, "\(folder)/\(name)")
        try BackupPlace(location).download(name, to: path)
    }

    private mutating func inspect(_ directory: ClusterDirectory) throws(CommandError) {
        guard let access = try BackupAccess(path, nil, directory.keys) else {
            throw refusal(
                "no CA key in '\(directory.path)' opens it. It is of another cluster, or was "
                    + "taken with --encrypt, which needs 'martlet store restore --decrypt'")
        }
        let header = try access.verify(path).header
        guard header.kind == .full else { throw refusal("it is incremental. Name a full backup") }
        (clusterID, revision, takenAt) = (header.cluster, header.revision, header.wallTime)
        decryptKey = access.caKey?.backupSecret
        secretsKey = access.secretsKeys.isEmpty ? nil : access.secretsKeys.file
        let hasToken = try count(access, findingOneOf: directory.tokens)
        guard decryptKey != nil || secretsKey != nil || hasToken else {
            throw refusal(
                "it is of another cluster than '\(directory.path)': no CA key there opens it, and "
                    + "it does not know the join token. If you are sure, use 'martlet store restore'"
            )
        }
        guard secretsKey != nil || !access.carriesKeys else {
            throw refusal("no CA key in '\(directory.path)' opens its secrets key")
        }
    }

    /// Counts the keys, and returns whether the record of one of the tokens is among them.
    private mutating func count(_ access: BackupAccess, findingOneOf tokens: [JoinToken])
        throws(CommandError) -> Bool
    {
        let (path, records) = (path, tokens.map { TokenRecord.key(of: $0.id) })
        var (keys, secrets, hasToken) = (0, 0, false)
        try attempt { () throws(Salvage.Failure) in
            try BackupContents.forEachKey(of: path, key: access.key) { key in
                keys += 1
                if key.starts(with: SystemKeys.secrets) { secrets += 1 }
                hasToken = hasToken || records.contains(key)
            }
        }
        (self.keys, self.secrets) = (keys, secrets)
        return hasToken
    }

    private func refusal(_ reason: String) -> CommandError {
        .failed("cannot use backup '\(path)': \(reason)")
    }
}

internal import BackupOperations
internal import Backups
internal import Base
internal import CommandBase
internal import Daemon
internal import Disk
internal import EventLoop
internal import Glibc
internal import Join
internal import ObjectStorage

/// The directory of `martlet cluster init`, as far as backups need it.
struct ClusterDirectory {
    let path: String
    /// The present CA key comes first.
    let keys: [CAKey]

    init(_ path: String) throws(CommandError) {
        guard Descriptor.exists("\(path)/pki/ca.key") else {
            throw .failed(
                "'\(path)' is not a directory from 'martlet cluster init': it has no pki/ca.key")
        }
        _ = try CAKey(path: "\(path)/pki/ca.key")
        (self.path, keys) = (path, CAKey.all(in: "\(path)/pki"))
    }

    /// The one at `path`, or else the one whose config file the command uses.
    static func find(_ path: String?, _ session: CommandContext) throws(CommandError) -> Self? {
        if let path { return try Self(path) }
        guard let pki = CAKey.directory(session) else { return nil }
        let parent = PrivateFile(path: pki).directory
        return Descriptor.exists("\(parent)/member.yaml") ? try? Self(parent) : nil
    }

    /// The join tokens of its cloud-configs.
    var tokens: [JoinToken] {
        ["member.yaml", "worker.yaml"].flatMap { name in
            let bytes = (try? Descriptor.readText(path: "\(path)/\(name)")) ?? []
            return String(decoding: bytes, as: UTF8.self)
                .split { $0.isWhitespace || "\"'".contains($0) }.compactMap {
                    JoinToken(String($0))
                }
        }
    }

    var targetFile: String { "\(path)/backup-target.json" }

    func savedTarget() throws(CommandError) -> BackupTarget? {
        guard Descriptor.exists(targetFile) else { return nil }
        return try job(BackupTarget(Descriptor.readText(path: targetFile), from: "'\(targetFile)'"))
    }

    func requiredTarget() throws(CommandError) -> BackupTarget {
        guard let target = try savedTarget() else {
            throw .failed(
                "'\(path)' knows no backup target. Name a backup file, a directory or an s3:// address. "
                    + "'martlet backup get NAME' fetches a backup that the members keep"
            )
        }
        return target
    }

    /// The backup that `what` stands for; nil if it is the path of a file.
    func locate(_ what: String, _ session: CommandContext) throws(CommandError)
        -> (BackupName, StorageLocation)?
    {
        let last = PrivateFile(path: what)
        let name = BackupName(last.name)
        let location: StorageLocation
        if what.hasPrefix(BucketLocation.scheme) {
            location = try bucket(name == nil ? what : last.directory, session)
        } else if what == "latest" || name != nil && last.name == what && !Descriptor.exists(what) {
            location = try requiredTarget().location
        } else {
            guard (try? FileDescriptor(opening: what, O_RDONLY | O_DIRECTORY)) != nil else {
                return nil
            }
            return (try newest(in: .directory(what)), .directory(what))
        }
        if let name { return (name, location) }
        return (try newest(in: location), location)
    }

    /// Without credentials in the environment, those that are saved here are used.
    private func bucket(_ address: String, _ session: CommandContext) throws(CommandError)
        -> StorageLocation
    {
        guard session.variable("AWS_ACCESS_KEY_ID") == nil,
            case .bucket(let saved)? = try savedTarget()?.location
        else { return try StorageLocation(address, session) }
        let variables = Dictionary(uniqueKeysWithValues: saved.variables.map { ($0, $1) })
        return try StorageLocation(address, trusting: saved.authorityPEM) { variables[$0] }
    }

    func newest(in location: StorageLocation) throws(CommandError) -> BackupName {
        let names = try BackupPlace(location).list().map(\.name)
        let reason: String
        switch BackupChoice(among: names, keyIDs: keys.map(\.id), now: Loop.wallSeconds) {
        case .newest(let name): return name
        case .none: reason = "it has no scheduled backup. Name a backup file"
        case .foreign: reason = "its backups are of another cluster than '\(path)'"
        case .onlyEmpty(let name):
            reason = "its backups are of an empty cluster. To use one, name it: '\(name)'"
        case .ambiguous(let names):
            reason =
                "it has backups of \(names.count) clusters that were set up from '\(path)'. Name "
                + "one; the newest of each are \(Formatting.names(names))"
        }
        throw .failed("cannot choose a backup in '\(location)': \(reason)")
    }
}

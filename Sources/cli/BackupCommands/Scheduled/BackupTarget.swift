internal import Backups
internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import ObjectStorage
internal import TLS
internal import Wire

/// Where members send their backups, and how many are kept there; see proto/health.proto.
struct BackupTarget: Equatable {
    let location: StorageLocation
    let retention: Retention

    init(_ location: StorageLocation, _ retention: Retention) {
        (self.location, self.retention) = (location, retention)
    }

    init(_ bytes: [UInt8], from source: String) throws(CommandError) {
        guard let json = try? JSON(parsing: bytes), json["version"]?.integer == 1,
            let location = try? StorageLocation(json["location"] ?? .null),
            let newest = json["keep"]?.integer, let days = json["keep_days"]?.integer
        else {
            throw .failed(
                "cannot read the backup target in \(source): it is damaged, or of a newer version")
        }
        self.init(location, Retention(newest: Int(newest), days: Int(days)))
    }

    /// The cluster's setting.
    static func read(_ session: CommandContext) throws(CommandError) -> BackupTarget? {
        guard let pair = try session.readKey(SystemKeys.backupTarget, "read the backup target")
        else { return nil }
        return try BackupTarget(pair.value, from: "the store")
    }

    /// It includes the credentials.
    var encoded: [UInt8] {
        let json = JSON([
            "version": .integer(1), "location": location.json, "keep": .count(retention.newest),
            "keep_days": .count(retention.days),
        ])
        return Array(json.line.utf8) + [0x0A]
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

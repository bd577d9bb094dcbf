package import Backups
internal import Base
internal import ClusterModel
package import ObjectStorage
internal import Wire

/// Where members send their backups, and how many are kept there; see proto/health.proto.
package struct BackupTarget: Equatable {
    package static let unset = "no backup target is set. See 'martlet backup target set'"

    package let location: StorageLocation
    package let retention: Retention

    package init(_ location: StorageLocation, _ retention: Retention) {
        (self.location, self.retention) = (location, retention)
    }

    package init(_ bytes: [UInt8], from source: String) throws {
        guard let json = try? JSON(parsing: bytes), json["version"]?.integer == 1,
            let location = try? StorageLocation(json["location"] ?? .null),
            let newest = json["keep"]?.integer, let days = json["keep_days"]?.integer
        else {
            throw BackupFailure(
                "cannot read the backup target in \(source): it is damaged, or of a newer version")
        }
        self.init(location, Retention(newest: Int(newest), days: Int(days)))
    }

    /// The cluster's setting, if it has one.
    package init?(reading session: any BackupSession) throws {
        guard let pair = try session.readKey(SystemKeys.backupTarget, "read the backup target")
        else { return nil }
        try self.init(pair.value, from: "the store")
    }

    /// It includes the credentials.
    package var encoded: [UInt8] {
        let json = JSON([
            "version": .integer(1), "location": location.json, "keep": .count(retention.newest),
            "keep_days": .count(retention.days),
        ])
        return Array(json.line.utf8) + [0x0A]
    }
}

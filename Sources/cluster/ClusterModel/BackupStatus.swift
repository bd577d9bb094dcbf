internal import Base
internal import Volumes
internal import Wire

/// What a member's last scheduled run found; see proto/health.proto. Times are seconds since 1970.
package struct BackupStatus: Equatable, Sendable {
    package struct File: Equatable, Sendable {
        package var name: String
        package var size: Int

        package init(name: String, size: Int) { (self.name, self.size) = (name, size) }
    }

    /// When this was written.
    package var checked: UInt64 = 0
    /// When the member's newest backup of this cluster was taken; 0 without one.
    package var newest: UInt64 = 0
    package var files: [File] = []
    /// Why no backup could be taken.
    package var failure = ""
    /// Why an earlier backup failed its verification.
    package var damage = ""
    package var sendFailure = ""
    /// Why old backups could not be deleted in the target.
    package var deleteFailure = ""
    /// The mod revision of the target that these two are about; 0 without a target.
    package var targetRevision: Int64 = 0

    package init() {}

    package init?(stored value: [UInt8]?) {
        guard let value, let json = try? JSON(parsing: value), json["version"]?.integer == 1
        else { return nil }
        checked = UInt64(clamping: json["checked"]?.integer ?? 0)
        newest = UInt64(clamping: json["newest"]?.integer ?? 0)
        files = (json["files"]?.items ?? []).map {
            File(name: $0["name"]?.text ?? "", size: Int($0["size"]?.integer ?? 0))
        }
        (failure, damage) = (json["failure"]?.text ?? "", json["damage"]?.text ?? "")
        sendFailure = json["send_failure"]?.text ?? ""
        deleteFailure = json["delete_failure"]?.text ?? ""
        targetRevision = json["target_revision"]?.integer ?? 0
    }

    package var encoded: [UInt8] {
        let json = JSON([
            "version": .integer(1), "checked": .count(checked), "newest": .count(newest),
            "files": .array(
                files.map { JSON(["name": .string($0.name), "size": .count($0.size)]) }),
            "failure": .string(failure), "damage": .string(damage),
            "send_failure": .string(sendFailure), "target_revision": .integer(targetRevision),
            "delete_failure": .string(deleteFailure),
        ])
        return Array(json.line.utf8)
    }
}

/// What a client has found in the backup target of its directory, beside an empty cluster.
package enum UnrestoredBackups: Equatable, Sendable {
    /// The newest backup of an earlier cluster with data is from `time`, in seconds since 1970.
    case found(directory: String, target: String, time: UInt64)
    case unreadable(directory: String, reason: String)
}

extension ClusterView {
    /// The last revision that changed which machine has a volume. Standby copies do not count.
    package var lastHandover: Int64 {
        let keys = (volumes ?? []).map(\.key) + [SystemKeys.volumeRevision]
        return keys.compactMap { volumeRevisions[$0] }.max() ?? 0
    }
}

internal import Base
internal import ClusterModel

extension ClusterView {
    /// Blank machines form a cluster that works, and has none of the applications.
    var recoveryFindings: [Finding] {
        let (cause, command): (String, String)
        switch unrestoredBackups {
        case nil: return []
        case .found(let directory, let target, let time)?:
            cause =
                "is empty, but '\(target)' has a backup with data from \(UTC.text(seconds: time))"
            command = "martlet cluster recover \(directory.shellWord) --backup latest"
        case .unreadable(let directory, let reason)?:
            cause = "is empty, and its backup target may have data: \(reason)"
            command = "martlet backup list --offline \(directory.shellWord)"
        }
        return [
            Finding(
                Problem(
                    "empty", .clusterEmpty, .warning, .init(.cluster, "cluster"), cause,
                    run: command))
        ]
    }
}

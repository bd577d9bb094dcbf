internal import UnitFiles
package import Wire

extension ProjectRecord {
    /// A deployment has two entries for each of a Compose file's services at most.
    package static let serviceCount = 512
    /// The old and the new value of each secret of a project, with those of an interrupted start.
    package static let secretCount = 8_192
    /// Counters and nanoseconds below this leave room for every sum.
    private static let largest: UInt64 = 1 << 62
    private static let latestSecond: UInt64 = 1 << 32

    /// Whether a deployment or its rollback is under way.
    package var isChangingUnits: Bool { phase == .deploying || phase == .rollingBack }

    /// The record without what leads out of the project's namespace, or beyond the range of a number.
    /// Its deployer may write any bytes, and the leader reads the units and logs that it names.
    func bounded(to project: String) -> ProjectRecord {
        let isOwn = { (unit: String) in UnitName(exactly: unit)?.namespace == project[...] }
        var (record, seen) = (self, Set<String>())
        record.services = services.prefix(Self.serviceCount)
            .filter { isOwn($0.unit) && seen.insert($0.unit).inserted }
            .map { service in
                var service = service
                service.replaces = service.replaces.prefix(Self.serviceCount).filter(isOwn)
                service.dependencies = Array(service.dependencies.prefix(Self.serviceCount))
                service.peers = Array(service.peers.prefix(Self.serviceCount))
                service.changedAt = min(service.changedAt, Self.largest)
                return service
            }
        if !isOwn(failedUnit) { record.failedUnit = "" }
        (record.version, record.since) = (min(version, Self.largest), min(since, Self.largest))
        record.secrets = Array(secrets.prefix(Self.secretCount))
        record.tags = tags.prefix(Self.serviceCount).map { tag in
            var tag = tag
            for time in [\FollowedTag.checked, \.failingSince, \.backupRequested, \.backedUp] {
                tag[keyPath: time] = min(tag[keyPath: time], Self.latestSecond)
            }
            return tag
        }
        return record
    }
}

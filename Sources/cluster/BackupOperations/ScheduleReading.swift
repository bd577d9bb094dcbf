package import Backups
internal import Base
internal import Client
internal import ClusterModel
internal import EventLoop
internal import TLS
internal import Wire

/// Reads from the store what a `BackupSchedule` needs to know of the cluster.
extension BackupSchedule {
    init(reading session: any BackupSession, keyID: String) throws {
        let known = try Self.series(session)
        let series = if let known { known } else { try Self.drawSeries(session) }
        self.init(
            series: series, keyID: keyID,
            isEmpty: try Self.isEmpty(session), now: Loop.wallSeconds)
    }

    /// Nil before the cluster's first scheduled backup.
    package static func series(_ session: any BackupSession) throws -> String? {
        let pair = try session.readKey(SystemKeys.backupSeries, "read the series of backups")
        return pair.map { String(decoding: $0.value, as: UTF8.self) }
    }

    /// The last revision that changed a unit, a project or the machine of a volume, or revoked an access.
    static func lastChange(_ session: any BackupSession) throws -> Int64 {
        var revision = try session.volumeView().lastHandover
        for prefix in [SystemKeys.units, SystemKeys.revocations, SystemKeys.joinTokens] {
            let request = RangeRequest(
                key: prefix, rangeEnd: SystemKeys.end(of: prefix), limit: 1, keysOnly: true,
                sortOrder: .descending, sortTarget: .byMod)
            let answer: RangeResponse = try session.call("read the store") {
                $0.range(request, session.retryPolicy, then: $1)
            }
            revision = max(revision, answer.kvs.first?.modRevision ?? 0)
        }
        let projects = RangeRequest(
            key: SystemKeys.projects, rangeEnd: SystemKeys.end(of: SystemKeys.projects))
        let _: RangeResponse = try session.call("read the projects") { client, then in
            client.scan(
                projects, session.retryPolicy,
                onPart: { revision = $0.kvs.map(\.lastChange).reduce(revision, max) }, then: then)
        }
        return revision
    }

    /// Of several members that draw at once, the first one wins.
    private static func drawSeries(_ session: any BackupSession) throws -> String {
        let drawn = Hex.text(Secret.random(count: BackupName.seriesDigits / 2))
        let put = PutRequest(key: SystemKeys.backupSeries, value: Array(drawn.utf8))
        let request = TxnRequest(
            compare: [Compare(target: .mod, key: put.key, number: 0)],
            success: [Operation(operation: .put(put))])
        let _: TxnResponse = try session.call("begin a series of backups") {
            $0.transact(request, session.retryPolicy, then: $1)
        }
        return try series(session) ?? drawn
    }

    package static func isEmpty(_ session: any BackupSession) throws -> Bool {
        for (start, end) in SystemKeys.userData {
            let request = RangeRequest(key: start, rangeEnd: end, limit: 1, keysOnly: true)
            let answer: RangeResponse = try session.call("read the store") {
                $0.range(request, session.retryPolicy, then: $1)
            }
            if !answer.kvs.isEmpty { return false }
        }
        let root: TreeResponse = try session.call("read the store") {
            $0.list(TreeRequest(action: .get, path: Array("/".utf8)), session.retryPolicy, then: $1)
        }
        if let failure = root.failure {
            throw BackupFailure("cannot read the store: \(failure.message)")
        }
        return root.nodes.isEmpty
    }
}

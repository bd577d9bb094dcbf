import Base
import Client
import ClusterModel
import ClusterOperations
import Dashboard
import EventLoop
import OmahaServer
import Timeline
import Wire

/// Keeps all that the dashboard shows current, and records the history of versions.
final class DashboardMirror {
    private(set) var history = VersionHistory()
    /// Counts the changes of what the dashboard shows. Problems also begin with time alone, so
    /// each survey of the store counts as one.
    private(set) var changes = 0
    private let client: Client
    private let omaha: StoreMirror
    private let cluster: ClusterMirror
    private var events: [[UInt8]: TimelineEvent] = [:]
    private var replicas: [Replica] = []
    private var timer: Timer?
    private var hasHistory = false

    init(_ client: Client, _ omaha: StoreMirror) {
        self.client = client
        self.omaha = omaha
        // A role that an earlier release granted may read only some kinds.
        let required = RecordKind.allCases.filter { Timeline.clusterState.contains($0.prefix) }
        cluster = ClusterMirror(client, required, optional: RecordKind.allCases)
        cluster.onNotice = { [unowned self] _ in changes += 1 }
        omaha.onChange = { [unowned self] in changes += 1 }
        replicas = [
            follow(Timeline.prefix) { [unowned self] in applyEvents($0) },
            follow(DashboardKeys.versions) { [unowned self] in applyHistory($0) },
        ]
        timer = Timer(on: client.loop) { [unowned self] _ in survey() }
        survey()
    }

    var view: DashboardView { DashboardView(cluster.view, events: events, at: Loop.wallClock) }
    var database: OmahaDatabase { omaha.database ?? OmahaDatabase() }

    /// Why the view may be out of date; nil if it is current.
    var staleness: String? {
        let isLeaderless = cluster.view.store.map { $0.leading == nil } == true
        return cluster.staleness ?? (isLeaderless ? "the store has no leader" : nil)
    }

    private func follow(_ prefix: [UInt8], _ apply: @escaping (Replica.Notice) -> Void) -> Replica {
        client.replica(prefix, to: SystemKeys.end(of: prefix)) { [unowned self] in
            changes += 1
            apply($0)
        }
    }

    private func applyEvents(_ notice: Replica.Notice) {
        notice.replay(
            reset: { events = [:] }, apply: { events[$0.key] = $1.flatMap(TimelineEvent.init) })
    }

    private func applyHistory(_ notice: Replica.Notice) {
        notice.replay(
            reset: { hasHistory = true },
            apply: { history = VersionHistory((try? JSON(parsing: $1 ?? [])) ?? .null) })
    }

    private func survey() {
        StoreSurvey.run(with: client) { [self] in
            cluster.view.store = $0.report
            changes += 1
            sampleVersions()
            timer?.start(after: Limits.memberInterval)
        }
    }

    private func sampleVersions() {
        guard staleness == nil, omaha.database != nil, hasHistory else { return }
        guard history.record(view.versions(database), at: Int64(StoreMirror.time)) else { return }
        client.put(PutRequest(key: DashboardKeys.versions, value: Array(history.json.line.utf8))) {
            _ in
        }
    }
}

import Base
import Client
import Dashboard
import EventLoop
import OmahaServer
import Timeline
import Wire

/// Keeps a `ClusterView` current, and records the history of versions.
final class ClusterMirror {
    private(set) var view = ClusterView()
    private(set) var history = VersionHistory()
    /// Counts the changes of what the dashboard shows.
    private(set) var changes = 0
    private let client: Client
    private let omaha: StoreMirror
    private var replicas: [Replica] = []
    private var timer: Timer?
    /// The prefixes that are not current, with the reason.
    private var stale: [[UInt8]: String] = [:]
    private var isAsking = false
    private var sampledChanges = -1

    init(_ client: Client, _ omaha: StoreMirror) {
        self.client = client
        self.omaha = omaha
        for prefix in ClusterView.prefixes + [DashboardKeys.versions] {
            stale[prefix] = "the store has not been read yet"
            replicas.append(
                client.replica(prefix, to: SystemKeys.end(of: prefix)) { [unowned self] in
                    handle($0, prefix)
                })
        }
        omaha.onChange = { [unowned self] in changes += 1 }
        timer = Timer(on: client.loop) { [unowned self] _ in
            askMembers()
            sampleVersions()
        }
        timer?.start(every: Limits.memberInterval)
        askMembers()
    }

    var database: OmahaDatabase { omaha.database ?? OmahaDatabase() }

    /// Why the view may be out of date; nil if it is current.
    var staleness: String? {
        stale.values.min() ?? (view.members.isEmpty || hasLeader ? nil : "the store has no leader")
    }

    private var hasLeader = true

    private func handle(_ notice: Replica.Notice, _ prefix: [UInt8]) {
        if case .stale(let reason) = notice { stale[prefix] = reason } else { stale[prefix] = nil }
        // A role that an earlier release granted may not read these, and the other pages still work.
        if prefix == SystemKeys.volumes { stale[prefix] = nil }
        changes += 1
        guard prefix != DashboardKeys.versions else {
            return notice.replay(
                reset: {},
                apply: { history = VersionHistory((try? JSON(parsing: $1 ?? [])) ?? .null) })
        }
        notice.replay(
            reset: { view.removeAll(under: prefix) }, apply: { view.apply($0, $1, under: prefix) })
    }

    private func askMembers() {
        guard !isAsking else { return }
        isAsking = true
        client.voters { [self] result in
            isAsking = false
            let voters = (try? result.get()) ?? []
            hasLeader = voters.contains { $0.status?.leaderID ?? 0 != 0 }
            let known = view.members.map(\.unreachable)
            let members =
                voters.isEmpty
                ? known : voters.map { ClusterView.StoreMember($0.member.name, $0.status) }
            if members != view.members { changes += 1 }
            view.members = members
        }
    }

    private func sampleVersions() {
        guard staleness == nil, omaha.database != nil, sampledChanges != changes else { return }
        sampledChanges = changes
        guard history.record(view.versions(database), at: Int64(StoreMirror.time)) else { return }
        client.put(PutRequest(key: DashboardKeys.versions, value: Array(history.json.line.utf8))) {
            _ in
        }
    }
}

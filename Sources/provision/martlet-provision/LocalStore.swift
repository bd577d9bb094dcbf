import Client
import ClusterModel
import Daemon
import DaemonMain
import EventLoop
import Join
import Wire

/// What this member's own store knows, with or without a quorum.
struct LocalStore {
    var status = StatusResponse()
    var members: [MemberInfo] = []
    var recovery: RecoveryRecord?
    var founding: Founding?
    var hasUserData = false

    static let socket = Address.unix("/run/martlet/store.sock")

    var clusterID: UInt64 { status.header?.clusterID ?? 0 }

    var isEmpty: Bool { !hasUserData && status.strandedEntries == 0 }

    /// `done` gets nil if the store does not respond.
    static func read(_ context: DaemonContext, then done: @escaping (LocalStore?) -> Void) {
        let client = Client(on: context.loop, [socket], software: context.software)
        var store = LocalStore()
        let searches = SystemKeys.userData.map { hasKey($0, client) { store.hasUserData = true } }
        let reads =
            [
                call({ client.status(of: nil, $0, then: $1) }, use: { store.status = $0 }),
                call({ client.members($0, then: $1) }, use: { store.members = $0.members }),
                call {
                    client.range(
                        RangeRequest(key: SystemKeys.recovery, serializable: true), $0, then: $1)
                } use: {
                    guard let value = $0.kvs.first?.value else { return }
                    store.recovery = try? RecoveryRecord(decoding: value.span)
                },
                call {
                    client.tree(
                        TreeRequest(action: .get, path: Array("/".utf8), serializable: true), $0,
                        then: $1)
                } use: {
                    if !$0.nodes.isEmpty { store.hasUserData = true }
                },
            ]
        let founding = call {
            client.range(RangeRequest(key: SystemKeys.founding, serializable: true), $0, then: $1)
        } use: {
            store.founding = Founding(cluster: store.clusterID, record: $0.kvs.first?.value)
        }
        inOrder(reads + [founding] + searches) { failure in
            context.loop.nextTurn { client.close() }
            done(failure == nil ? store : nil)
        }
    }

    private static func hasKey(
        _ range: (from: [UInt8], to: [UInt8]), _ client: Client, _ found: @escaping () -> Void
    ) -> Action {
        var request = RangeRequest(key: range.from, rangeEnd: range.to)
        (request.limit, request.keysOnly, request.serializable) = (1, true, true)
        return call(
            { client.range(request, $0, then: $1) }, use: { if !$0.kvs.isEmpty { found() } })
    }

    private static func call<Answer>(
        _ begin: @escaping (CallPolicy, @escaping Client.Then<Answer>) -> Any,
        use: @escaping (Answer) -> Void
    ) -> Action {
        storeCall({ begin(CallPolicy(timeout: Limits.probe, rounds: 1), $1) }, use: use)
    }
}

import Base
import ClusterModel
import Leading
import Scheduling
import Wire

/// A `LeaderLoop` whose calls stay open until the test answers them.
struct Candidate {
    static let election = Compare(target: .create, key: SystemKeys.scheduler, number: 7)

    private var loop: LeaderLoop
    private var now = Instant.zero + .seconds(100)
    private var revision: Int64 = 1
    private(set) var watches: [[UInt8]] = []
    private(set) var calls: [(call: LeaderLoop.Call, request: StoreRequest)] = []
    private(set) var lines: [String] = []
    /// The effects that are neither for the store nor for the log.
    var others: [LeaderLoop.Effect] = []

    init(_ controllers: ControllerKind..., hasQuorum: Bool = true, savedWebhook: String? = nil) {
        loop = LeaderLoop(machine: "m1", controllers: controllers, savedWebhook: savedWebhook) {
            [1]
        }
        send(.start)
        let status = StatusResponse(
            header: ResponseHeader(clusterID: 7, memberID: 1), name: "first",
            role: hasQuorum ? .leader : .follower, leaderID: hasQuorum ? 1 : 0)
        let member = StoreReport.Member(id: 1, name: "first", response: .status(status, at: ""))
        send(.surveyed(StoreReport([member])))
        for prefix in watches {
            update(prefix, hasQuorum ? .snapshot([]) : .interrupted("no leader"))
        }
    }

    private var time: Time { Time(now: now, wall: (now + .seconds(1_800_000_000)).nanoseconds) }

    var transactions: [TxnRequest] {
        calls.compactMap { if case .transact(let request) = $0.request { request } else { nil } }
    }

    mutating func send(_ event: LeaderLoop.Event) { take(loop.step(event, at: time)) }

    mutating func lead() {
        send(.leadership(Leadership(condition: Candidate.election, cluster: 7)))
        pass()
    }

    mutating func update(_ prefix: [UInt8], _ update: WatchUpdate) {
        send(.store(.update(prefix: prefix, update)))
    }

    mutating func put(_ key: [UInt8], _ value: [UInt8]) {
        revision += 1
        let event = Event(type: .put, kv: KeyValue(key: key, modRevision: revision, value: value))
        for prefix in watches where key.starts(with: prefix) { update(prefix, .changes([event])) }
    }

    /// Answers the oldest open call.
    mutating func reply(_ reply: StoreReply, thenPass span: Instant.Span = .seconds(2)) {
        send(.store(.reply(calls.removeFirst().call, reply)))
        pass(span)
    }

    mutating func pass(_ span: Instant.Span = .seconds(2)) {
        let end = now + span
        while loop.due <= end {
            now = max(now, loop.due)
            take(loop.tick(at: time))
        }
        now = end
    }

    private mutating func take(_ effects: [LeaderLoop.Effect]) {
        for effect in effects where effect != .survey {
            switch effect {
            case .store(.watch(let prefix)): watches.append(prefix)
            case .store(.unwatchAll): watches = []
            case .store(.call(let call, let request, _)): calls.append((call, request))
            case .log(let line): lines.append(line.text)
            default: others.append(effect)
            }
        }
    }
}

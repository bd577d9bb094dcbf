package import Base
internal import Raft
internal import Wire

/// What is counted and timed, from the start of this process on. Nothing is decided by it.
package struct Metrics {
    /// Calls that were answered well, by the method's number; those beyond the table share place 0.
    private(set) var answered = [UInt64](repeating: 0, count: methods)
    /// Commands that were carried out here, whoever asked, by method.
    private(set) var applied = [UInt64](repeating: 0, count: methods)
    private(set) var errors = ErrorCounts()
    private(set) var received: UInt64 = 0
    private(set) var sent: UInt64 = 0
    private(set) var peers: [PeerMeter] = []

    private(set) var leaderChanges: UInt64 = 0
    private var lastLeader: MemberID?
    var failedProposals: UInt64 = 0
    var slowReads: UInt64 = 0
    var slowTurns: UInt64 = 0
    var unansweredHeartbeats: UInt64 = 0

    var eventsMatched: UInt64 = 0
    var leasesExpired: UInt64 = 0
    var leaseTimes = Histogram()

    var checkpoints = Histogram()
    var checkpointBytes: UInt64 = 0
    var snapshotsSent: UInt64 = 0
    var snapshotsFailed: UInt64 = 0
    var snapshotsReceived: UInt64 = 0
    /// Went on where another transfer, or a start of the receiver, had come to; could not.
    var snapshotsResumed: UInt64 = 0
    var snapshotsRestarted: UInt64 = 0
    var restores = Histogram()

    /// From a command's arrival until its entry goes to the log's thread, or to the leader.
    var queue = Histogram()
    /// From there until it is durable here.
    var sync = Histogram()
    /// From there until it is known that it is durable on a majority.
    var replicate = Histogram()
    /// From the arrival of a command until it is carried out and answered.
    var writes = Histogram()
    var reads = Histogram()

    // What only the shell can measure, because a turn of the store has one time.

    /// Turns in which entries were carried out: from the turn's end until the store has decided all.
    package var apply = Histogram()
    var turns = Histogram()
    /// From there until its answers are with the kernel.
    package var reply = Histogram()
    /// The log's thread: writing and syncing a group.
    package var logSync = Histogram()
    /// The state's thread: committing a checkpoint.
    package var commit = Histogram()
    package var goodHealth: UInt64 = 0
    package var badHealth: UInt64 = 0

    private static let methods = 256

    /// Bytes of a frame before its body.
    static let frame = UInt64(FrameHeader.size)

    mutating func came(_ bytes: Int) { received &+= UInt64(bytes) + Metrics.frame }

    mutating func left(_ type: FrameType, _ method: UInt32, _ bytes: Int) {
        precondition(bytes >= 0, "a frame has a length")
        sent &+= UInt64(bytes) + Metrics.frame
        if type == .response { answered[Metrics.place(method)] += 1 }
    }

    mutating func carriedOut(_ method: UInt32) { applied[Metrics.place(method)] += 1 }

    mutating func countError(_ method: UInt32, _ code: ErrorCode) {
        errors.add(UInt32(Metrics.place(method)), code.rawValue)
    }

    mutating func saw(leader: MemberID?) {
        guard let leader, leader != lastLeader else { return }
        lastLeader = leader
        leaderChanges += 1
    }

    private static func place(_ method: UInt32) -> Int { method < methods ? Int(method) : 0 }

    func answered(_ method: Wire::Method) -> UInt64 { answered[Int(method.rawValue)] }
    func applied(_ method: Wire::Method) -> UInt64 { applied[Int(method.rawValue)] }
}

// MARK: - Refusals

extension Metrics {
    /// Counts of failed requests, sorted by method and error code. There are few distinct pairs.
    struct ErrorCounts {
        private(set) var rows: [Row] = []

        struct Row {
            var method: UInt32
            var code: Int32
            var count: UInt64 = 0
        }

        mutating func add(_ method: UInt32, _ code: Int32) {
            let place =
                rows.firstIndex { ($0.method, $0.code) >= (method, code) } ?? rows.count
            if place == rows.count || (rows[place].method, rows[place].code) != (method, code) {
                rows.insert(Row(method: method, code: code), at: place)
            }
            rows[place].count += 1
            precondition(
                place == 0 || (rows[place - 1].method, rows[place - 1].code) < (method, code),
                "refusals stay in order")
            precondition(
                place == rows.count - 1
                    || (rows[place].method, rows[place].code) < (
                        rows[place + 1].method, rows[place + 1].code
                    ), "refusals stay in order")
        }

        func count(of code: ErrorCode) -> UInt64 {
            rows.reduce(0) { $0 + ($1.code == code.rawValue ? $1.count : 0) }
        }
    }
}

// MARK: - Peers

/// What goes to and comes from one member.
struct PeerMeter {
    let id: MemberID
    var sent: UInt64 = 0
    var received: UInt64 = 0
    var roundTrip = Histogram()
    /// A heartbeat that was not answered yet.
    var beat: Instant?
}

extension Metrics {
    private mutating func peer(_ id: MemberID) -> Int {
        // Not the meters themselves, which are large.
        if let place = peers.indices.first(where: { peers[$0].id == id }) { return place }
        let place = peers.firstIndex { $0.id > id } ?? peers.count
        peers.insert(PeerMeter(id: id), at: place)
        precondition(place == peers.count - 1 || peers[place + 1].id > id, "members stay in order")
        precondition(place == 0 || peers[place - 1].id < id, "members stay in order")
        return place
    }

    /// Members that are none any more.
    mutating func forget(except members: [MemberID]) {
        peers.removeAll { !members.contains($0.id) }
    }

    mutating func sent(
        _ body: PeerMessage.Choice, _ bytes: Int, to member: MemberID, at now: Instant
    ) {
        let place = peer(member)
        precondition(peers[place].id == member, "every member has a meter of its own")
        peers[place].sent &+= UInt64(bytes) + Metrics.frame
        guard case .heartbeat = body else { return }
        if peers[place].beat != nil { unansweredHeartbeats += 1 }
        peers[place].beat = now
    }

    mutating func received(
        _ body: PeerMessage.Choice, _ bytes: Int, from member: MemberID, at now: Instant
    ) {
        let place = peer(member)
        precondition(peers[place].id == member, "every member has a meter of its own")
        peers[place].received &+= UInt64(bytes) + Metrics.frame
        guard case .heartbeatResponse = body, let beat = peers[place].beat.take() else { return }
        peers[place].roundTrip.observe(now.since(beat))
    }
}

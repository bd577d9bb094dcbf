import Base
import MVCC
import Raft
import Testing
import Wire

@testable import Store

@Suite struct QueueTests {
    /// Room for a hundred commands; nothing is ever durable, so that all of them wait.
    private static func node() -> TestMember {
        var settings = Store::Settings()
        settings.waitingCommands = 100
        settings.waitingReads = 100
        settings.proposalTimeout = .seconds(600)
        let node = TestMember(settings: settings)
        node.becomeLeader()
        for session in UInt64(2)..<60 { node.open(session) }
        return node
    }

    /// How many of so many are let in.
    private static func count(
        _ node: TestMember, _ tries: Int, _ method: Wire::Method, _ body: some WireMessage,
        session: UInt64 = 1
    ) -> Int {
        (0..<tries).count { _ in
            node.frames(node.sendRequest(method, body.encoded, session: session)).isEmpty
        }
    }

    @Test func theLastPlacesAreKept() throws {
        let node = Self.node()
        for session in UInt64(1)...50 {
            _ = Self.count(node, 2, .put, put("k"), session: session)
        }
        #expect(node.store.proposals.waiters.count == Store::Limits.writeShare)
        let write = node.sendRequest(.put, put("k").encoded, session: 51)
        #expect(try node.code(write) == .overloaded)
        for session in UInt64(1)...50 {
            _ = Self.count(node, 1, .deleteRange, delete("k"), session: session)
        }
        #expect(node.store.proposals.waiters.count == Store::Limits.reclaimShare)
        let deletion = node.sendRequest(.deleteRange, delete("k").encoded, session: 51)
        #expect(try node.code(deletion) == .overloaded)
        for session in UInt64(1)...50 {
            _ = Self.count(
                node, 1, .leaseRevoke, LeaseRevokeRequest(id: 1), session: session)
        }
        #expect(node.store.proposals.waiters.count == 100)
        let lease = node.sendRequest(.leaseRevoke, LeaseRevokeRequest(id: 1).encoded, session: 51)
        #expect(try node.code(lease) == .overloaded)
        // Reads stand in another line.
        let read = node.sendRequest(.range, get("k").encoded, session: 52)
        #expect(node.types(read) == [.response])
    }

    @Test func oneConnectionDoesNotKeepTheOthersOut() throws {
        let node = Self.node()
        // Alone it may have all that there is for writes.
        let greedy = Self.count(node, 100, .put, put("k"), session: 2)
        #expect(greedy == Store::Limits.writeShare)
        let other = Self.node()
        #expect(Self.count(other, 30, .put, put("k"), session: 3) == 30)
        // With two at the door its share is half of it.
        #expect(Self.count(other, 100, .put, put("k"), session: 2) == 40)
        #expect(Self.count(other, 100, .put, put("k"), session: 3) == 10)
    }

    @Test func theHintFollowsFromTheLine() throws {
        let node = Self.node()
        _ = Self.count(node, 100, .put, put("k"), session: 2)
        let call = node.sendRequest(.put, put("k").encoded, session: 2)
        let error = try node.last(call, as: WireError.self)
        #expect(error.retryAfterMs == Store::Limits.retryAfter)
        var pace = Throughput()
        pace.note(1, at: Instant(nanoseconds: 5_000_000_000))
        pace.note(20_000, at: Instant(nanoseconds: 6_000_000_000))
        #expect(pace.hint(waiting: 4_000) == 100)
        #expect(pace.hint(waiting: 10) == Store::Limits.shortestRetry)
        #expect(pace.hint(waiting: 10_000_000) == Store::Limits.longestRetry)
    }

    @Test func bytesCountToo() throws {
        var settings = Store::Settings()
        settings.waitingBytes = 1_000_000
        let node = TestMember(settings: settings)
        node.becomeLeader()
        for session in UInt64(2)..<20 { node.open(session) }
        let large = PutRequest(key: [97], value: .init(repeating: 0, count: 100_000))
        var taken = 0
        for session in UInt64(2)..<20 {
            taken += Self.count(node, 1, .put, large, session: session)
        }
        #expect(taken == 8)
        #expect(Self.count(node, 1, .deleteRange, delete("k"), session: 19) == 1)
    }

    @Test func whatIsCommittedAndNotCarriedOutHoldsNewWritesBack() throws {
        let node = Self.node()
        let entry = Entry(
            term: Term(rawValue: 1), index: LogIndex(rawValue: 99),
            body: .commands(.init(repeating: 0, count: Store::Limits.applyLag)))
        node.store.backlog.append([entry])
        #expect(node.store.pressure >= 100)
        #expect(throws: RequestError.self) {
            try node.store.admit(1, 10, ClientConnectionID(rawValue: 1))
        }
        #expect(throws: RequestError.self) {
            try node.store.admit(read: 10, ClientConnectionID(rawValue: 1))
        }
        node.store.backlog.removeAll()
        #expect(node.store.backlog.bytes == 0)
        try node.store.admit(1, 10, ClientConnectionID(rawValue: 1))
    }

    /// Reads that wait for a leader that there is not.
    @Test func readsHaveSharesToo() throws {
        var settings = Store::Settings()
        settings.waitingReads = 100
        let node = TestMember(of: [1, 2, 3], settings: settings)
        for session in UInt64(2)..<5 { node.open(session) }
        let read = RangeRequest(key: [97])
        #expect(Self.count(node, 30, .range, read, session: 3) == 30)
        #expect(Self.count(node, 100, .range, read, session: 2) == 50)
        #expect(Self.count(node, 100, .range, read, session: 3) == 20)
        #expect(node.store.reads.count == 100)
        #expect(node.store.reads.bytes > 0)
    }

    /// A line that is full delays no heartbeat.
    @Test func heartbeatsDoNotStandInLine() throws {
        var settings = Store::Settings()
        settings.waitingCommands = 100
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.elect()
        _ = Self.count(leader, 200, .put, put("k"))
        #expect(leader.store.proposals.waiters.count >= Store::Limits.writeShare)
        leader.outbox.removeAll()
        leader.advance(60)
        let beats = leader.outbox.filter {
            guard let message = try? PeerMessage(decoding: $0.bytes.span),
                case .heartbeat? = message.body
            else { return false }
            return true
        }
        #expect(Set(beats.map(\.to)).count == 2)
    }

    /// Shares go with those who have them, and counting stops when it is calm again.
    @Test func countingEndsWhenItIsCalm() throws {
        let node = Self.node()
        _ = Self.count(node, 60, .put, put("k"), session: 2)
        #expect(node.store.proposals.shares.isCounting)
        node.finishAll()
        #expect(Self.count(node, 1, .put, put("k"), session: 2) == 1)
        #expect(!node.store.proposals.shares.isCounting)
        var shares = Shares()
        shares.begin()
        shares.add(ClientConnectionID(rawValue: 1), 10)
        shares.add(ClientConnectionID(rawValue: 1), 10)
        shares.remove(ClientConnectionID(rawValue: 1), 10)
        shares.remove(ClientConnectionID(rawValue: 1), 10)
        var empty = Shares()
        empty.begin()
        #expect(shares == empty)
    }
}

import Base
import MVCC
import Raft
import Testing
import WAL

@testable import Store

/// A member begins with what a crash left on its disk.
@Suite struct StartTests {
    private let identity = WAL.Identity(cluster: 7, member: 1)

    /// A state as of entry 5 of term 3, and a log of eight entries of an earlier term.
    private func start(logTerm: UInt64) -> Store {
        let tables = MemoryTables()
        var state = MVCC(tables: tables)
        let members = [1, 2, 3].map {
            Member(id: MemberID($0), name: "m\($0)", peerAddress: "p\($0)")
        }
        state.membership = encodedMembership(members, cluster: 7)
        state.applied(Mark(index: 5, term: 3))
        state.freeze().write(into: tables)
        let records = (1...8).map { index in
            WAL.Record(
                kind: 0, term: index < 5 ? 1 : logTerm, index: UInt64(index), payload: [])
        }
        var journal = WAL(identity: identity)
        var writes: [WAL.Write] = []
        journal.append(records, into: &writes)
        return Store(
            identity: Identity(cluster: 7, member: MemberID(1), name: "m1", version: "0"),
            settings: Settings(),
            recovered: Recovered(
                wal: journal, records: records,
                hardState: HardState(term: Term(3), vote: nil), tables: tables),
            incarnation: 1, seed: 1, now: .zero)
    }

    /// Power failed when the snapshot was in place, and the log had not yet begun anew after it.
    @Test func aLogThatASnapshotMadeVoidIsForgotten() {
        var store = start(logTerm: 2)
        #expect(store.raft.lastIndex == LogIndex(5))
        #expect(store.raft.lastTerm == Term(3))
        store.endTurn(at: .zero)
        #expect(store.wal.lastIndex == 5)
        #expect(store.effects.log.count == 1)
    }

    @Test func aLogThatAgreesWithTheStateGoesOn() {
        var store = start(logTerm: 3)
        #expect(store.raft.lastIndex == LogIndex(8))
        #expect(store.raft.firstIndex == LogIndex(2))
        store.endTurn(at: .zero)
        #expect(store.effects.log.isEmpty)
    }
}

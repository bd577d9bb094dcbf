import Base
import ClusterModel
import Leading
import Scheduling
import Testing
import Wire

/// Two projects are being removed, so each pass of their controller yields two writes.
@Suite struct LoopTests {
    private var candidate = Candidate(.projects)

    init() {
        for name in ["a:", "b:"] {
            candidate.put(SystemKeys.projects + name.utf8, ProjectRecord(phase: .removing).encoded)
        }
    }

    @Test mutating func onlyALeaderWritesAndEachWriteComparesItsKey() {
        candidate.pass()
        #expect(candidate.calls.isEmpty)
        candidate.lead()
        for name in ["a:", "b:"] {
            let keys = candidate.transactions.map { $0.compare.map(\.key) }
            #expect(keys == [[SystemKeys.projects + name.utf8, Candidate.election.key]])
            candidate.reply(.committed(false))
        }
    }

    @Test(arguments: [
        LeaderLoop.Event.leadership(nil), .store(.clusterChanged),
        .store(.update(prefix: SystemKeys.reports, .interrupted("no leader"))),
    ])
    mutating func theWritesThatWaitAreDroppedAfter(event: LeaderLoop.Event) {
        candidate.lead()
        candidate.send(event)
        candidate.reply(.committed(true))
        #expect(candidate.calls.isEmpty)
    }

    @Test mutating func nothingIsDecidedUntilAWatchResumes() {
        candidate.update(SystemKeys.machines, .interrupted("no leader"))
        candidate.lead()
        #expect(candidate.calls.isEmpty)
        candidate.update(SystemKeys.machines, .changes([]))
        candidate.pass(.milliseconds(20))
        #expect(candidate.transactions.count == 1)
    }

    @Test mutating func theRecordsOfAnotherClusterAreNotUsed() {
        candidate.send(.store(.clusterChanged))
        candidate.lead()
        for prefix in candidate.watches {
            candidate.update(prefix, .snapshot([]))
            candidate.pass()
        }
        #expect(candidate.calls.isEmpty && candidate.watches.contains(SystemKeys.projects))
    }

    @Test mutating func anErrorIsLoggedOnceAndRetriedEachSecond() {
        candidate.lead()
        for _ in 1...3 {
            for _ in 1...2 { candidate.reply(.failed(nil, "full"), thenPass: .milliseconds(900)) }
            #expect(candidate.calls.isEmpty)
            candidate.pass(.milliseconds(100))
        }
        #expect(candidate.lines == ["cannot store the state of a project: full; retrying"])
    }

    @Test mutating func aSlowControllerRests() {
        candidate.lead()
        candidate.send(.tickTook(.seconds(1)))
        for _ in 1...2 { candidate.reply(.committed(false)) }
        #expect(candidate.calls.isEmpty)
        candidate.pass(.seconds(6))
        #expect(candidate.calls.count == 1)
    }
}

import Base
import Raft
import Testing
import Wire

@testable import Store

/// Three members, of whom the last majority did without one.
struct SpareTests {
    let cluster = TestCluster(3)
    let leader: TestMember
    let needed: TestMember
    let spare: TestMember

    init() {
        leader = cluster.elect()
        for _ in 0..<3 { cluster.advance(50) }
        let others = cluster.others(than: leader)
        (needed, spare) = (others[0], others[1])
    }

    /// A race that `spare` loses; afterwards all have everything.
    private func race(spareHasClients: Bool) {
        if !spareHasClients { spare.step(.closed(ClientConnectionID(rawValue: 1))) }
        cluster.stalled = [spare.id]
        #expect(isAnswered(put()))
        cluster.stalled = []
        cluster.advance(TestCluster.unhurried)
        #expect(durable(spare) == durable(leader))
    }

    private func put() -> UInt32 {
        defer { cluster.settle() }
        return leader.put("key", "value")
    }

    private func isAnswered(_ call: UInt32) -> Bool { leader.types(call) == [.response] }
    private func durable(_ node: TestMember) -> LogIndex { node.store.persistence.durable }
    private func syncs(_ node: TestMember) -> UInt64 { node.store.persistence.durableGroup }

    @Test(arguments: [true, false]) func itSyncsOnceForManyPuts(hasClients: Bool) {
        race(spareHasClients: hasClients)
        let before = [leader, needed, spare].map(syncs)
        for _ in 0..<TestCluster.unhurried {
            #expect(isAnswered(put()) && isAnswered(put()))
            #expect(durable(needed) == durable(leader) && syncs(spare) == before[2])
            cluster.advance(1)
        }
        let after = [leader, needed, spare].map(syncs)
        #expect(
            zip(after, before).map(-) == [2 * TestCluster.unhurried, 2 * TestCluster.unhurried, 1])
        #expect(durable(spare) == durable(leader))
    }

    @Test func itsClientsWaitForNothing() throws {
        race(spareHasClients: true)
        let call = spare.put("mine", "at once")
        cluster.settle()
        #expect(spare.types(call) == [.response] && durable(spare) < durable(leader))
        #expect(try spare.get("mine") == "at once")
    }

    @Test func withoutClientsItIsNotWoken() {
        race(spareHasClients: false)
        let last = spare.store.raft.lastIndex
        #expect(isAnswered(put()) && spare.store.raft.lastIndex == last)
    }

    /// What it has in its memory makes no majority.
    @Test(arguments: [true, false]) func itStandsInForOneThatFails(hasClients: Bool) {
        race(spareHasClients: hasClients)
        cluster.partitioned = [needed.id]
        let call = put()
        cluster.advance(TestCluster.unhurried - 1)
        #expect(!isAnswered(call))
        cluster.advance(1)
        #expect(isAnswered(call) && durable(spare) == durable(leader))
        #expect(isAnswered(put()), "it is needed from then on")
    }

    @Test(arguments: [true, false]) func allRaceAgainAfterAHeartbeat(hasClients: Bool) {
        race(spareHasClients: hasClients)
        cluster.advance(50)
        cluster.stalled = [needed.id]
        #expect(isAnswered(put()))
    }

    @Test(arguments: [true, false]) func itTakesTheLeadWhenAsked(hasClients: Bool) {
        race(spareHasClients: hasClients)
        #expect(isAnswered(put()) && durable(spare) < durable(leader))
        leader.sendRequest(.moveLeader, MoveLeaderRequest(targetID: spare.id).encoded)
        cluster.advance(TestCluster.unhurried)
        #expect(spare.store.role == .leader)
    }
}

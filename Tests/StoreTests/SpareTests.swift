import Base
import Raft
import Testing
import Wire

@testable import Store

/// Three members, of whom the last majority did without one.
struct SpareTests {
    let street = Street(3)
    let leader: Office
    let needed: Office
    let spare: Office

    init() {
        leader = street.elect()
        for _ in 0..<3 { street.pass(50) }
        let others = street.others(than: leader)
        (needed, spare) = (others[0], others[1])
    }

    /// A race that `spare` loses; afterwards all have everything.
    private func race(spareHasClients: Bool) {
        if !spareHasClients { spare.step(.closed(SessionID(rawValue: 1))) }
        street.stalled = [spare.id]
        #expect(isAnswered(put()))
        street.stalled = []
        street.pass(Street.unhurried)
        #expect(durable(spare) == durable(leader))
    }

    private func put() -> UInt32 {
        defer { street.settle() }
        return leader.put("key", "value")
    }

    private func isAnswered(_ call: UInt32) -> Bool { leader.types(call) == [.response] }
    private func durable(_ office: Office) -> LogIndex { office.store.persistence.durable }
    private func syncs(_ office: Office) -> UInt64 { office.store.persistence.durableGroup }

    @Test(arguments: [true, false]) func itSyncsOnceForManyPuts(hasClients: Bool) {
        race(spareHasClients: hasClients)
        let before = [leader, needed, spare].map(syncs)
        for _ in 0..<Street.unhurried {
            #expect(isAnswered(put()) && isAnswered(put()))
            #expect(durable(needed) == durable(leader) && syncs(spare) == before[2])
            street.pass(1)
        }
        let after = [leader, needed, spare].map(syncs)
        #expect(zip(after, before).map(-) == [2 * Street.unhurried, 2 * Street.unhurried, 1])
        #expect(durable(spare) == durable(leader))
    }

    @Test func itsClientsWaitForNothing() throws {
        race(spareHasClients: true)
        let call = spare.put("mine", "at once")
        street.settle()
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
        street.cutOff = [needed.id]
        let call = put()
        street.pass(Street.unhurried - 1)
        #expect(!isAnswered(call))
        street.pass(1)
        #expect(isAnswered(call) && durable(spare) == durable(leader))
        #expect(isAnswered(put()), "it is needed from then on")
    }

    @Test(arguments: [true, false]) func allRaceAgainAfterAHeartbeat(hasClients: Bool) {
        race(spareHasClients: hasClients)
        street.pass(50)
        street.stalled = [needed.id]
        #expect(isAnswered(put()))
    }

    @Test(arguments: [true, false]) func itTakesTheLeadWhenAsked(hasClients: Bool) {
        race(spareHasClients: hasClients)
        #expect(isAnswered(put()) && durable(spare) < durable(leader))
        leader.ask(.moveLeader, MoveLeaderRequest(targetID: spare.id).encoded)
        street.pass(Street.unhurried)
        #expect(spare.store.role == .leader)
    }
}

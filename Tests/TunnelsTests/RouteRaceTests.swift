import EventLoop
import Testing

@testable import Tunnels

private let first = Address.host("10.0.0.1", port: 2385)
private let second = Address.host("10.0.0.2", port: 2385)

private func effects(
    to target: Address = .host("10.0.0.4", port: 2385), isEndpoint: Bool = false,
    _ events: [RouteRace.Event]
) -> [RouteRace.Effect?] {
    var race = RouteRace(to: target, relays: [first, second], isEndpoint: isEndpoint)
    return events.map { race.step($0) }
}

private func failure(_ events: RouteRace.Event...) -> String? {
    if case .fail(let reason)?? = effects(events).last { reason } else { nil }
}

@Suite struct RouteRaceTests {
    private let refused = RouteRace.Event.directFailed(.refused)

    @Test func aRefusalOrSilenceStartsTheNextRelay() {
        let wanted: [RouteRace.Effect?] = [.tryRelay(first), .tryRelay(second), nil]
        #expect(effects([refused, .silence, .silence]) == wanted)
        #expect(effects([.silence, .relayFailed(first, .unsupported), refused]) == wanted)
    }

    @Test func aRelayIsNotReachedThroughItself() {
        #expect(effects(to: first, [refused]) == [.tryRelay(second)])
        #expect(effects(to: .host("10.0.0.1", port: 2387), [refused]) == [.tryRelay(first)])
    }

    @Test func aStoppedStoreDoesNotDelayFailover() {
        let store = Address.host("10.0.0.1", port: 2390)
        #expect(effects(to: store, isEndpoint: true, [refused]) == [.fail("connection refused")])
        #expect(effects(to: store, isEndpoint: true, [.silence]) == [.tryRelay(second)])
    }

    @Test func theMemberKnowsWhyAMachineIsDown() {
        let down = RouteRace.Event.relayFailed(first, .targetDown("connection refused"))
        #expect(failure(refused, down) == "connection refused")
        #expect(
            failure(.silence, down) == "connection refused, as seen from the relay 10.0.0.1:2385")
    }

    @Test func anOldClusterFailsAsWithoutRelays() {
        let old = [first, second].map { RouteRace.Event.relayFailed($0, .unsupported) }
        #expect(failure(refused, old[0], old[1]) == "connection refused")
        #expect(failure(refused, old[0], .silence) == "connection refused")
        #expect(failure(.silence, old[0], old[1], .silence) == nil)
        #expect(failure(.silence, old[0], old[1], .directFailed(.timedOut)) == "timed out")
    }

    @Test func aBrokenRelayIsNamed() {
        let busy = [first, second].map { RouteRace.Event.relayFailed($0, .unavailable("busy")) }
        let start = "connection refused, and no member relays: "
        #expect(failure(refused, busy[0], busy[1]) == start + "busy")
        #expect(failure(refused, .deadline) == start + "no response from 10.0.0.1:2385")
    }
}

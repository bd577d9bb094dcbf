import Ingress
import Testing

struct FloatingAddressTests {
    private static let listing = """
        1: lo    inet 127.0.0.1/8 scope host lo\\       valid_lft forever preferred_lft forever
        2: enp0s31f6long    inet 10.0.0.7/24 brd 10.0.0.255 scope global enp0s31f6long\\       valid_lft forever
        2: enp0s31f6long    inet 10.0.0.50/32 scope global dynamic enp0s31f6lo:vip\\       valid_lft 4sec
        """
    private let place: FloatingAddress.Placement
    private var core = FloatingAddress(machine: "m1")

    init() throws {
        place = try FloatingAddress.placement(of: "10.0.0.50", in: FloatingAddressTests.listing)
    }

    private mutating func tick(_ outcome: FloatingAddress.Outcome, holder: String? = nil)
        -> [FloatingAddress.Effect]
    {
        core.step(.tick(wanted: place, holder: holder)) + core.step(.claimed(outcome))
    }

    @Test func itNeedsALinkOnItsNetworkAndMustBeUnused() {
        #expect(place.link == "enp0s31f6long" && place.label == "enp0s31f6lo:vip")
        for address in ["10.0.0.7", "10.0.1.50", "127.0.0.2", "name"] {
            #expect(throws: FloatingAddress.Unplaceable.self) {
                try FloatingAddress.placement(of: address, in: FloatingAddressTests.listing)
            }
        }
    }

    @Test mutating func itIsTakenOnlyWithTheKeyAndAnnouncedThreeTimes() {
        #expect(core.step(.tick(wanted: place, holder: "m2")) == [])
        #expect(tick(.refused) == [.claim] && tick(.unknown) == [.claim])
        for _ in 1...3 { #expect(tick(.granted) == [.claim, .assign(place), .announce(place)]) }
        #expect(tick(.granted, holder: "m1") == [.claim, .assign(place)])
        #expect(tick(.refused, holder: "m2") == [.claim, .remove(place)])
    }

    @Test mutating func aMachineThatStopsServingGivesItUp() {
        _ = tick(.granted)
        #expect(core.step(.tick(wanted: place, holder: "m1")) == [.claim])
        #expect(core.step(.tick(wanted: nil, holder: "m1")) == [.remove(place), .resign])
        #expect(core.step(.claimed(.granted)) == [.resign])
    }

    @Test mutating func withoutTheStoreItIsKeptUntilAnotherMachineAnswers() {
        _ = tick(.granted)
        #expect(tick(.unknown) == [.claim, .assign(place), .probe(place)])
        #expect(core.step(.probed(isTaken: false)) == [])
        #expect(tick(.unknown) == [.claim, .assign(place), .probe(place)])
        #expect(core.step(.probed(isTaken: true)) == [.remove(place)])
        #expect(tick(.unknown) == [.claim])
    }
}

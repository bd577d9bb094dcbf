import Base
import Offers
import Testing
import Wire

/// A machine whose clock and units the test moves.
private struct Machine {
    var offers = LocalServices(
        Host(machine: "m1", address: "10.0.0.1", zone: "east"),
        generator: SeededGenerator(seed: 1, name: "test"))
    var now = Instant.zero
    var board: [String: Instance] = [:]

    mutating func unit(_ name: String, _ text: String, _ state: UnitState = .up) {
        let read = ServiceSections([("/etc/\(name)", Array(text.utf8))], unit: name)
        #expect(read.faults.isEmpty)
        offers.declare(name, read.services, at: now, wall: now)
        self.state(name, state)
    }

    mutating func state(_ name: String, _ state: UnitState) {
        offers.setState(name, state, at: now, wall: now)
        turn()
    }

    /// All that is due is looked at; who is named here is not well.
    mutating func look(_ sick: String...) {
        now = max(now, offers.nextDue)
        for probe in offers.takeDueProbes(at: now) {
            let isSick = sick.contains { probe.id.hasPrefix($0) }
            offers.recordProbe(probe.id, isSick ? "it is ill" : nil, at: now, wall: now)
        }
        turn()
    }

    mutating func turn() {
        for change in offers.takeChanges() { board[change.id] = change.instance }
    }

    func condition(_ id: String) -> ServiceCondition? { board[id]?.condition }
}

@Suite struct OffersTests {
    private var machine = Machine()
    private let id = "web/m1/web.service/80"

    @Test mutating func servicesFollowTheMachinesAddress() {
        machine.unit("web.service", "[X-Service]\nName=web\nPort=80\n")
        machine.unit("db.service", "[X-Service]\nName=db\nPort=81\nAddress=10.0.0.9\n")
        machine.look()
        machine.offers.move(to: "10.0.0.2", wall: machine.now)
        machine.turn()
        #expect(machine.board[id]?.address == "10.0.0.2" && machine.condition(id) == .healthy)
        #expect(machine.board["db/m1/db.service/81"]?.address == "10.0.0.9")
    }

    @Test func aDaemonKnowsItsOwnLeases() {
        let (one, other) = (LeaseOwner("m1 10.0.0.1"), LeaseOwner("m1 10.0.0.2"))
        for generator in [0, 1, UInt64.max] {
            let lease = one.lease(generator)
            #expect(lease > 0 && one.owns(lease) && !other.owns(lease))
        }
        #expect(one.owns(0) && one.lease(2) != one.lease(4))
    }

    @Test mutating func whoLeavesWaitsForItsCallersAndNotForLong() throws {
        machine.unit(
            "web.service", "[X-Service]\nPort=80\nDrain=3s\n[X-Service b]\nPort=81\nDrain=1s")
        #expect(machine.offers.connectionDrain(of: "other.service", at: machine.now) == nil)
        let early = try #require(machine.offers.connectionDrain(of: "web.service", at: machine.now))
        #expect(
            early.isFinished(
                at: machine.now + .milliseconds(500), isPublished: true, connections: nil))
        machine.look()
        let farewell = try #require(
            machine.offers.connectionDrain(of: "web.service", at: machine.now))
        #expect(farewell.ports == [80, 81])
        for (milliseconds, isKnown, callers, isOver) in [
            (0, true, 0, false), (500, true, 0, true), (500, false, 0, false),
            (2_999, true, 1, false), (2_999, true, nil, false), (3_000, false, nil, true),
        ] as [(UInt64, Bool, Int?, Bool)] {
            let now = machine.now + .milliseconds(milliseconds)
            #expect(
                farewell.isFinished(at: now, isPublished: isKnown, connections: callers) == isOver)
        }
        machine.state("web.service", .down)
        #expect(machine.offers.connectionDrain(of: "web.service", at: machine.now) == nil)
        machine.unit("dns.service", "[X-Service]\nPort=53\nProtocol=udp")
        #expect(machine.offers.connectionDrain(of: "dns.service", at: machine.now)?.ports == [])
    }

    @Test mutating func isOfferedWhileItsUnitIsUpAndWell() {
        machine.unit("web.service", "[X-Service]\nPort=80\nTags=a b", .down)
        #expect(machine.board.isEmpty)
        machine.state("web.service", .up)
        #expect(machine.condition(id) == .starting)
        machine.look()
        #expect(machine.condition(id) == .healthy)
        #expect(machine.board[id]?.tags == ["a", "b"])
        #expect(machine.board[id]?.zone == "east")
        machine.state("web.service", .leaving)
        #expect(machine.condition(id) == .draining)
        machine.state("web.service", .down)
        #expect(machine.board.isEmpty)
        #expect(machine.offers.nextDue == .never)
    }

    @Test mutating func itTakesSomeLooksToChangeOnesMind() {
        machine.unit("web.service", "[X-Service]\nPort=80\nRise=2\nFall=3")
        machine.look()
        for _ in 1...2 { machine.look("web") }
        #expect(machine.condition(id) == .healthy)
        machine.look()
        for _ in 1...3 { machine.look("web") }
        #expect(machine.condition(id) == .failing)
        #expect(machine.board[id]?.reason == "it is ill")
        machine.look()
        #expect(machine.condition(id) == .failing)
        machine.look()
        #expect(machine.condition(id) == .healthy)
        #expect(machine.board[id]?.reason == "")
    }

    @Test mutating func looksKeepTheirDistance() {
        machine.unit("web.service", "[X-Service]\nPort=80\nCheckInterval=10s")
        for _ in 1...2 { machine.look() }
        for _ in 1...20 {
            let before = machine.now
            machine.look()
            let pause = machine.now.since(before)
            #expect(pause >= .seconds(9) && pause <= .seconds(11))
        }
    }

    @Test mutating func whoStartsIsLookedAtSoon() {
        machine.unit("web.service", "[X-Service]\nPort=80\nFall=100")
        for _ in 1...4 { machine.look("web") }
        #expect(machine.now < Instant.zero + .seconds(1))
        #expect(machine.condition(id) == .starting)
    }

    @Test mutating func twoUnitsMayOfferTheSame() {
        machine.unit("a.service", "[X-Service]\nName=web\nPort=81\nCheck=none")
        machine.unit("b.service", "[X-Service]\nName=web\nPort=82\nCheck=none")
        #expect(machine.board.keys.sorted() == ["web/m1/a.service/81", "web/m1/b.service/82"])
        machine.state("a.service", .down)
        #expect(machine.board.keys.sorted() == ["web/m1/b.service/82"])
    }

    @Test mutating func drainsOverARestart() {
        machine.unit("web.service", "[X-Service]\nPort=80\nCheck=none")
        machine.offers.drain("web.service", true, wall: machine.now)
        machine.turn()
        #expect(machine.condition(id) == .draining)
        machine.state("web.service", .down)
        machine.state("web.service", .up)
        #expect(machine.condition(id) == .draining)
        machine.offers.drain("web.service", false, wall: machine.now)
        machine.turn()
        #expect(machine.condition(id) == .healthy)
    }

    @Test mutating func aFormerLifeIsBelievedUntilALookSaysOtherwise() {
        machine.offers.restore(
            id, Instance(service: "web", condition: .healthy, since: 7), wall: machine.now)
        machine.unit("web.service", "[X-Service]\nPort=80")
        #expect(machine.condition(id) == .healthy)
        #expect(machine.board[id]?.since == 7)
        // After a restart of the unit it is not.
        machine.state("web.service", .down)
        machine.state("web.service", .up)
        #expect(machine.condition(id) == .starting)
    }

    @Test mutating func aFormerLifeMayBeHeardOfLate() {
        machine.unit("web.service", "[X-Service]\nPort=80")
        #expect(machine.condition(id) == .starting)
        machine.offers.restore(id, Instance(service: "web"), wall: machine.now)
        machine.turn()
        #expect(machine.condition(id) == .healthy)
    }

    @Test mutating func anotherPortIsAnotherRecord() {
        machine.unit("web.service", "[X-Service]\nPort=80\nCheck=none")
        machine.unit("web.service", "[X-Service]\nPort=81\nCheck=none")
        #expect(machine.board.keys.sorted() == ["web/m1/web.service/81"])
    }

    @Test mutating func aProgramMaySpeakForItself() {
        machine.unit("web.service", "[X-Service]\nPort=80\nCheck=ttl\nCheckInterval=10s")
        #expect(machine.condition(id) == .starting)
        let now = machine.now
        let isKnown = machine.offers.recordReport(from: "web.service", nil, at: now, wall: now)
        let isOther = machine.offers.recordReport(from: "other.service", nil, at: now, wall: now)
        #expect(isKnown && !isOther)
        machine.turn()
        #expect(machine.condition(id) == .healthy)
        // Its time is not shortened by chance: who speaks in time is heard.
        #expect(machine.offers.nextDue == now + .seconds(10))
        for _ in 1...3 { machine.look("web") }
        #expect(machine.condition(id) == .failing)
    }
}

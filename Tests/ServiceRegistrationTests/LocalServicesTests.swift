import Base
import ServiceRegistration
import Testing
import Wire

/// A machine whose clock and units the test moves.
private struct Machine {
    var services = LocalServices(
        Host(machine: "m1", address: "10.0.0.1", zone: "east"),
        generator: SeededGenerator(seed: 1, name: "test"))
    var now = Instant.zero
    var catalog: [String: Instance] = [:]

    mutating func unit(_ name: String, _ text: String, _ state: UnitState = .up) {
        let read = ServiceSections([("/etc/\(name)", Array(text.utf8))], unit: name)
        #expect(read.faults.isEmpty)
        services.declare(name, read.services, at: now, wall: now)
        self.state(name, state)
    }

    mutating func state(_ name: String, _ state: UnitState) {
        services.setState(name, state, at: now, wall: now)
        publish()
    }

    /// Runs the probes that are due. Those of the named services fail.
    mutating func probe(_ failing: String...) {
        now = max(now, services.nextDue)
        for probe in services.takeDueProbes(at: now) {
            let isFailing = failing.contains { probe.id.hasPrefix($0) }
            services.recordProbe(probe.id, isFailing ? "it is ill" : nil, at: now, wall: now)
        }
        publish()
    }

    mutating func publish() {
        for change in services.takeChanges() { catalog[change.id] = change.instance }
    }

    func condition(_ id: String) -> ServiceCondition? { catalog[id]?.condition }
}

@Suite struct LocalServicesTests {
    private var machine = Machine()
    private let id = "web/m1/web.service/80"

    @Test mutating func servicesFollowTheMachinesAddress() {
        machine.unit("web.service", "[X-Service]\nName=web\nPort=80\n")
        machine.unit("db.service", "[X-Service]\nName=db\nPort=81\nAddress=10.0.0.9\n")
        machine.probe()
        machine.services.move(to: "10.0.0.2", wall: machine.now)
        machine.publish()
        #expect(machine.catalog[id]?.address == "10.0.0.2" && machine.condition(id) == .healthy)
        #expect(machine.catalog["db/m1/db.service/81"]?.address == "10.0.0.9")
    }

    @Test func aDaemonKnowsItsOwnLeases() {
        let (one, other) = (LeaseOwner("m1 10.0.0.1"), LeaseOwner("m1 10.0.0.2"))
        for generator in [0, 1, UInt64.max] {
            let lease = one.lease(generator)
            #expect(lease > 0 && one.owns(lease) && !other.owns(lease))
        }
        #expect(one.owns(0) && one.lease(2) != one.lease(4))
    }

    @Test mutating func drainingWaitsForConnectionsUntilItsTimeout() throws {
        machine.unit(
            "web.service", "[X-Service]\nPort=80\nDrain=3s\n[X-Service b]\nPort=81\nDrain=1s")
        #expect(machine.services.connectionDrain(of: "other.service", at: machine.now) == nil)
        let early = try #require(
            machine.services.connectionDrain(of: "web.service", at: machine.now))
        #expect(
            early.isFinished(
                at: machine.now + .milliseconds(500), isPublished: true, connections: nil))
        machine.probe()
        let drain = try #require(
            machine.services.connectionDrain(of: "web.service", at: machine.now))
        #expect(drain.ports == [80, 81])
        for (milliseconds, isPublished, connections, isOver) in [
            (0, true, 0, false), (500, true, 0, true), (500, false, 0, false),
            (2_999, true, 1, false), (2_999, true, nil, false), (3_000, false, nil, true),
        ] as [(UInt64, Bool, Int?, Bool)] {
            let now = machine.now + .milliseconds(milliseconds)
            #expect(
                drain.isFinished(at: now, isPublished: isPublished, connections: connections)
                    == isOver)
        }
        machine.state("web.service", .down)
        #expect(machine.services.connectionDrain(of: "web.service", at: machine.now) == nil)
        machine.unit("dns.service", "[X-Service]\nPort=53\nProtocol=udp")
        #expect(machine.services.connectionDrain(of: "dns.service", at: machine.now)?.ports == [])
    }

    @Test mutating func aServiceIsRegisteredWhileItsUnitIsUp() {
        machine.unit("web.service", "[X-Service]\nPort=80\nTags=a b", .down)
        #expect(machine.catalog.isEmpty)
        machine.state("web.service", .up)
        #expect(machine.condition(id) == .starting)
        machine.probe()
        #expect(machine.condition(id) == .healthy)
        #expect(machine.catalog[id]?.tags == ["a", "b"])
        #expect(machine.catalog[id]?.zone == "east")
        machine.state("web.service", .leaving)
        #expect(machine.condition(id) == .draining)
        machine.state("web.service", .down)
        #expect(machine.catalog.isEmpty)
        #expect(machine.services.nextDue == .never)
    }

    @Test mutating func healthChangesOnlyAtItsThresholds() {
        machine.unit("web.service", "[X-Service]\nPort=80\nRise=2\nFall=3")
        machine.probe()
        for _ in 1...2 { machine.probe("web") }
        #expect(machine.condition(id) == .healthy)
        machine.probe()
        for _ in 1...3 { machine.probe("web") }
        #expect(machine.condition(id) == .failing)
        #expect(machine.catalog[id]?.reason == "it is ill")
        machine.probe()
        #expect(machine.condition(id) == .failing)
        machine.probe()
        #expect(machine.condition(id) == .healthy)
        #expect(machine.catalog[id]?.reason == "")
    }

    @Test mutating func probesKeepTheirInterval() {
        machine.unit("web.service", "[X-Service]\nPort=80\nCheckInterval=10s")
        for _ in 1...2 { machine.probe() }
        for _ in 1...20 {
            let before = machine.now
            machine.probe()
            let pause = machine.now.since(before)
            #expect(pause >= .seconds(9) && pause <= .seconds(11))
        }
    }

    @Test mutating func aStartingInstanceIsProbedSooner() {
        machine.unit("web.service", "[X-Service]\nPort=80\nFall=100")
        for _ in 1...4 { machine.probe("web") }
        #expect(machine.now < Instant.zero + .seconds(1))
        #expect(machine.condition(id) == .starting)
    }

    @Test mutating func twoUnitsMayRegisterOneService() {
        machine.unit("a.service", "[X-Service]\nName=web\nPort=81\nCheck=none")
        machine.unit("b.service", "[X-Service]\nName=web\nPort=82\nCheck=none")
        #expect(machine.catalog.keys.sorted() == ["web/m1/a.service/81", "web/m1/b.service/82"])
        machine.state("a.service", .down)
        #expect(machine.catalog.keys.sorted() == ["web/m1/b.service/82"])
    }

    @Test mutating func drainsOverARestart() {
        machine.unit("web.service", "[X-Service]\nPort=80\nCheck=none")
        machine.services.drain("web.service", true, wall: machine.now)
        machine.publish()
        #expect(machine.condition(id) == .draining)
        machine.state("web.service", .down)
        machine.state("web.service", .up)
        #expect(machine.condition(id) == .draining)
        machine.services.drain("web.service", false, wall: machine.now)
        machine.publish()
        #expect(machine.condition(id) == .healthy)
    }

    @Test mutating func aPreviousRecordHoldsUntilAProbeContradictsIt() {
        machine.services.restore(
            id, Instance(service: "web", condition: .healthy, since: 7), wall: machine.now)
        machine.unit("web.service", "[X-Service]\nPort=80")
        #expect(machine.condition(id) == .healthy)
        #expect(machine.catalog[id]?.since == 7)
        // After a restart of the unit, the old record is no longer trusted.
        machine.state("web.service", .down)
        machine.state("web.service", .up)
        #expect(machine.condition(id) == .starting)
    }

    @Test mutating func aPreviousRecordMayBeRestoredLate() {
        machine.unit("web.service", "[X-Service]\nPort=80")
        #expect(machine.condition(id) == .starting)
        machine.services.restore(id, Instance(service: "web"), wall: machine.now)
        machine.publish()
        #expect(machine.condition(id) == .healthy)
    }

    @Test mutating func anotherPortIsAnotherRecord() {
        machine.unit("web.service", "[X-Service]\nPort=80\nCheck=none")
        machine.unit("web.service", "[X-Service]\nPort=81\nCheck=none")
        #expect(machine.catalog.keys.sorted() == ["web/m1/web.service/81"])
    }

    @Test mutating func aProgramMayReportItsOwnHealth() {
        machine.unit("web.service", "[X-Service]\nPort=80\nCheck=ttl\nCheckInterval=10s")
        #expect(machine.condition(id) == .starting)
        let now = machine.now
        let isPublished = machine.services.recordReport(
            from: "web.service", nil, at: now, wall: now)
        let isOther = machine.services.recordReport(from: "other.service", nil, at: now, wall: now)
        #expect(isPublished && !isOther)
        machine.publish()
        #expect(machine.condition(id) == .healthy)
        // Jitter does not shorten the interval, so a report that is on time counts.
        #expect(machine.services.nextDue == now + .seconds(10))
        for _ in 1...3 { machine.probe("web") }
        #expect(machine.condition(id) == .failing)
    }
}

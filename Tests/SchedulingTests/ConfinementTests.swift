import Base
import Placement
import Scheduling
import Testing
import Wire

private let unit = "blog:web.service"
private let plain = "[Container]\nImage=box\nPull=never\n"
private let withPort = plain + "PublishPort=25:25\n"

@Suite struct AgentConfinementTests {
    private func running(_ text: String, in confinement: Confinement?) -> AgentHarness {
        var harness = AgentHarness()
        harness.assign(unit, text, in: confinement)
        harness.run(unit)
        #expect(harness.takeJobs() == ["start \(unit)"])
        return harness
    }

    @Test func nothingOfARefusedUnitReachesTheMachine() {
        var harness = AgentHarness()
        harness.assign(unit, withPort, in: Confinement())
        harness.wait(60)
        #expect(harness.files.isEmpty && harness.pulls.isEmpty && harness.takeJobs().isEmpty)
        #expect(harness.report(unit)?.trouble.hasPrefix("line 4: PublishPort=") == true)
        harness.assign(unit, withPort, in: Confinement(grants: ["port=25"]))
        harness.run(unit)
        #expect(harness.report(unit)?.active == "active")
    }

    @Test func aUnitThatLosesItsGrantIsRemoved() {
        var harness = running(withPort, in: Confinement(grants: ["port=25"]))
        harness.assign(unit, withPort, in: Confinement())
        #expect(harness.takeJobs() == ["stop \(unit)"])
        harness.run(unit, through: ["deactivating", "inactive"])
        #expect(harness.files.isEmpty && harness.report(unit)?.sub == "refused")
        harness.reply(.deleteReport(unit), .committed(false))
        harness.assign(unit, "", .gone)
        #expect(harness.calls[.deleteReport(unit)] != nil && harness.report(unit) == nil)
    }

    @Test(arguments: [false, true]) func aUnitRestartsToEnterOrLeaveItsConfinement(enters: Bool) {
        var harness = running(plain, in: enters ? nil : Confinement())
        harness.assign(unit, plain, in: enters ? Confinement() : nil)
        #expect(harness.takeJobs() == ["restart \(unit)"])
        #expect((harness.confinements[unit] != nil) == enters)
    }

    @Test func aReplicaThatLeavesDuringAChangeTakesItsLimitsAlong() {
        var harness = running(plain, in: nil)
        let extra = "blog:extra.service"
        harness.assign(extra, plain, in: Confinement(change: ConfinementChange(id: 1)))
        harness.run(extra)
        harness.files[unit] = nil
        harness.assign(extra, "", .gone)
        harness.run(extra, through: ["deactivating", "inactive"])
        #expect(harness.files[unit] == plain && harness.confinements[unit] == nil)
        #expect(harness.takeJobs() == ["start \(extra)", "stop \(extra)"])
    }

    @Test func newLimitsRestartNothingAndOutlastTheStore() {
        var harness = running(plain, in: Confinement(memory: 1))
        harness.assign(unit, plain, in: Confinement(memory: 2))
        #expect(harness.confinements[unit]?.memory == 2)
        harness.restart(registers: false)
        harness.wait(60)
        #expect(harness.takeJobs().isEmpty)
        harness.reboot(registers: false)
        harness.wait(60)
        #expect(harness.takeJobs() == ["start \(unit)"] && harness.confinements[unit]?.memory == 2)
    }
}

@Suite struct LeaderConfinementTests {
    private static let key = SystemKeys.confinements + "blog:".utf8

    private func leader(_ confinement: Confinement, _ pairs: [KeyValue]) -> DispatcherHarness {
        DispatcherHarness(pairs + [KeyValue(key: Self.key, value: confinement.encoded)])
    }

    private func desired(_ name: String, _ text: String) -> KeyValue {
        let record = DesiredUnitRecord(text: text, target: .launched)
        return KeyValue(key: SystemKeys.units + name.utf8, value: record.encoded)
    }

    /// Commits all that it has decided, and returns the writes by key.
    private func writes(of harness: inout DispatcherHarness) -> [String: [UInt8]] {
        var found: [String: [UInt8]] = [:]
        while case .transact(let request)? = harness.calls[.commit] {
            for case .put(let put)? in request.success.map(\.operation) {
                found[String(decoding: put.key.dropFirst(), as: UTF8.self)] = put.value
            }
            harness.reply(.commit, .committed(true))
        }
        return found
    }

    @Test func onlyAllowedUnitsAreAssignedAndBound() throws {
        let thief = desired("blog:thief.service", plain + "Volume=shop_data:/data\n")
        var harness = leader(Confinement(memory: 5), [desired(unit, plain), thief])
        let found = writes(of: &harness)
        #expect(Array(found.keys) == ["work/m2/\(unit)"])
        let written = try #require(found.values.first)
        #expect(try Assignment(decoding: written.span).confinement?.memory == 5)
    }

    @Test func aUnitBeyondTheLimitWaitsForRoom() {
        let many = desired("blog:x@.service", plain + "[X-Martlet]\nCount=2\n")
        var harness = leader(Confinement(containers: 2), [desired(unit, plain), many])
        #expect(Array(writes(of: &harness).keys) == ["work/m2/\(unit)"])
        let removal = Event(type: .delete, kv: desired(unit, ""))
        harness.send(.store(.update(prefix: SystemKeys.units, .changes([removal]))))
        #expect(writes(of: &harness).keys.count { $0.hasPrefix("work/m2/blog:x@") } == 2)
    }

    @Test(arguments: [false, true])
    func duringAChangeOnlyARestartMovesAUnitInOrOut(isLeaving: Bool) throws {
        let version = Controller.Edition(plain, restarts: 0).version
        let change = ConfinementChange(
            isLeaving: isLeaving, earlier: [UnitVersion(unit: unit, version: version)], id: 1)
        let inside = Confinement(change: ConfinementChange(isLeaving: isLeaving, id: 1))
        let old = Assignment(text: plain, target: .running, confinement: isLeaving ? inside : nil)
        let assigned = KeyValue(key: SystemKeys.assignments + "m2/\(unit)".utf8, value: old.encoded)
        var harness = leader(Confinement(change: change), [desired(unit, plain), assigned])
        #expect(writes(of: &harness)["work/m2/\(unit)"] == nil)
        var restarted = desired(unit, plain)
        restarted.value = DesiredUnitRecord(text: plain, target: .launched, restarts: 1).encoded
        let put = Event(type: .put, kv: restarted)
        harness.send(.store(.update(prefix: SystemKeys.units, .changes([put]))))
        let written = try #require(writes(of: &harness)["work/m2/\(unit)"])
        #expect(try Assignment(decoding: written.span).confinement == (isLeaving ? nil : inside))
    }

    @Test func aChangeReachesTheAssignmentsThatExist() throws {
        let old = Assignment(
            text: withPort, target: .running, confinement: .init(grants: ["port=25"]))
        let assigned = KeyValue(key: SystemKeys.assignments + "m2/\(unit)".utf8, value: old.encoded)
        var harness = leader(Confinement(), [desired(unit, withPort), assigned])
        let written = try #require(writes(of: &harness)["work/m2/\(unit)"])
        #expect(
            try Assignment(decoding: written.span)
                == Assignment(text: withPort, target: .running, confinement: Confinement()))
        let change = Event(type: .delete, kv: KeyValue(key: Self.key))
        harness.send(.store(.update(prefix: SystemKeys.confinements, .changes([change]))))
        #expect(harness.watches == Dispatcher.prefixes.dropLast())
    }
}

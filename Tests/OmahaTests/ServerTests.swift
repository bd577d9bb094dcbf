import Omaha
import OmahaServer
import Testing
import Wire

@Suite struct ServerTests {
    private var database = OmahaDatabase()
    private var time: UInt64 = 1_000
    private var application = OmahaApplication(
        id: "app",
        packages: [
            OmahaPackage(version: "2", name: "full"),
            OmahaPackage(version: "2", baseVersion: "1", name: "delta"),
            OmahaPackage(version: "3", board: "arm", name: "arm"),
        ],
        channels: [OmahaChannel(name: "stable", version: "2")],
        groups: [
            OmahaGroup(
                name: "web", channel: "stable", stages: [OmahaStage(percent: 10, soakSeconds: 60)],
                maxFailurePercent: 10)
        ])

    /// Stores the application, and lets the stages advance.
    private mutating func tick(_ seconds: UInt64 = 0) {
        time += seconds
        database.apply(
            KeyValue(key: OmahaKeys.applications + Array("app".utf8)), application.encoded)
        store(database.takeWrites(limit: 1_000).request)
        for change in database.timeOutClients(at: time, listeningSince: 0) { store(change.request) }
        for change in database.advanceStages(at: time) { store(change.request) }
    }

    private mutating func store(_ request: TxnRequest) {
        for case .put(let put)? in request.success.map(\.operation) {
            database.apply(KeyValue(key: put.key), put.value)
        }
    }

    @discardableResult
    private mutating func checkIn(
        _ machine: Int, version: String = "1", track: String = "web", event: OmahaEvent? = nil,
        capacity: Int = 10_000
    ) -> OmahaResponse {
        let request = OmahaRequest(
            appID: "{APP}", machineID: "m\(machine)", version: version, track: track,
            acceptsDelta: true, checksForUpdate: event == nil, events: event.map { [$0] } ?? [])
        return database.checkIn(request, packages: "http://server/", capacity: capacity, at: time)
    }

    private mutating func offered() -> [Int] {
        (0..<500).filter { if case .update = checkIn($0) { true } else { false } }
    }

    private mutating func reason(_ machine: Int = 0, version: String = "1", track: String = "web")
        -> String
    {
        if case .noUpdate(let reason) = checkIn(machine, version: version, track: track) {
            reason
        } else {
            ""
        }
    }

    @Test mutating func aStageEndsAfterItsSoakTimeAndASuccess() {
        tick()
        let first = offered()
        #expect((30...70).contains(first.count))
        tick(61)
        #expect(offered() == first, "no machine has updated yet")
        checkIn(first[0], version: "2")
        tick()
        #expect(offered().count == 500)
    }

    @Test mutating func failuresHaltItUntilItIsResumed() {
        tick()
        let first = offered()
        for machine in first.prefix(first.count / 10) { checkIn(machine, event: .fellBack) }
        for machine in 0..<500 where !first.contains(machine) { checkIn(machine, event: .fellBack) }
        tick()
        #expect(
            offered() == Array(first.dropFirst(first.count / 10)),
            "a machine that was offered nothing cannot fail")
        checkIn(first.last!, event: .fellBack)
        tick()
        #expect(
            offered() == []
                && reason(first[0]).contains(
                    "has halted: \(first.count / 10 + 1) of \(first.count) machines failed")
        )
        application.groups[0].resumes += 1
        tick()
        #expect(offered() == first)
    }

    @Test mutating func aResumeDoesNotExcuseAFailureAfterTheInstallation() {
        tick()
        let first = offered()
        for machine in first { checkIn(machine, event: .downloadFailed) }
        tick()
        application.groups[0].resumes += 1
        tick()
        for machine in first { checkIn(machine, event: .installed) }
        tick()
        for machine in first { checkIn(machine, event: .fellBack) }
        tick()
        #expect(reason(first[0]).contains("has halted"))
    }

    @Test(arguments: [OmahaEvent.installed, .applied])
    mutating func silentMachinesHoldTheStageAndThenFail(event: OmahaEvent) {
        tick()
        let first = offered()
        tick(61)
        for machine in first { checkIn(machine, event: event) }
        checkIn(first[0], version: "2")
        tick(7_200)
        #expect(database.stage("app", "web", "2") == OmahaStageRecord(version: "2", since: 1_000))
        tick(1)
        #expect(reason(999).contains("\(first.count - 1) of \(first.count) machines failed"))
        checkIn(first[1], version: "2")
        checkIn(first[2])
        let tally = database.tally("app", "web", "2")
        #expect([tally.updated, tally.installed, tally.failed] == [2, 1, first.count - 3])
    }

    @Test mutating func aMachineThatWaitsForItsRebootNeitherFailsNorHoldsTheStage() {
        application.groups[0].timeoutSeconds = 100
        tick()
        let first = offered()
        checkIn(first[0], version: "2")
        checkIn(first[1], event: .installed)
        for stage: UInt32 in [0, 1, 1] {
            checkIn(first[1])
            tick(90)
            #expect(database.stage("app", "web", "2")?.stage == stage)
            #expect(database.tally("app", "web", "2").failed == 0)
        }
        tick(11)
        #expect(database.tally("app", "web", "2").failed == 1)
    }

    @Test mutating func aServerThatWasDownOrIsBehindFailsNobody() {
        tick()
        var pair = KeyValue(key: OmahaKeys.instances + Array("app/m".utf8))
        pair.modRevision = 7
        database.apply(pair, OmahaInstance(group: "web", target: "2", state: .installed).encoded)
        #expect(database.timeOutClients(at: 9_000, listeningSince: 8_000).isEmpty)
        let guards = database.timeOutClients(at: 9_000, listeningSince: 0).flatMap(
            \.request.compare)
        #expect(guards == [Compare(target: .mod, key: pair.key, number: 7)])
    }

    @Test mutating func aMachineThatFellBackWaitsForAResumeOrAnotherVersion() {
        application.groups[0].stages = []
        for _ in 0..<2 {
            application.groups[0].resumes += 1
            tick()
            checkIn(0, event: .fellBack)
            #expect(offered().count == 500)
            checkIn(0, event: .fellBack)
            checkIn(1, event: .downloadFailed)
            #expect(offered() == Array(1..<500) && reason().contains("fell back from version 2"))
        }
        application.packages.append(OmahaPackage(version: "4", name: "next"))
        application.channels[0].version = "4"
        tick()
        #expect(offered().count == 500)
    }

    @Test mutating func noUpdateHasItsReason() {
        application.groups[0].stages = []
        tick()
        #expect(reason(track: "db") == "the server has no group 'db'")
        #expect(
            reason(version: "2") == "channel 'stable' is at version 2"
                && reason(version: "10") == reason(version: "2"))
        application.groups[0].pin = "3"
        tick()
        #expect(
            reason() == "version 3 has no package for ''"
                && reason(version: "3").contains("pinned to version 3"))
        application.groups[0].paused = true
        tick()
        #expect(reason() == "group 'web' is paused")
    }

    @Test mutating func aDeltaIsOfferedOnlyFromItsBase() {
        application.groups[0].stages = []
        tick()
        let names = ["1", "0"].map {
            if case .update(let offer) = checkIn(0, version: $0) {
                offer.packages.map(\.name)
            } else {
                [String]()
            }
        }
        #expect(names == [["full", "delta"], ["full"]])
    }

    @Test mutating func onlyChangesAreWrittenAndTheirEchoUndoesNothing() {
        application.groups[0].stages = []
        tick()
        checkIn(0)
        let write = database.takeWrites(limit: 10)
        checkIn(0)
        #expect(write.ids == ["app/m0"] && database.takeWrites(limit: 10).ids == [])
        checkIn(0, event: .installed)
        store(write.request)
        #expect(database.instances["app/m0"]?.state == .installed)
    }

    @Test mutating func clientsAreLimitedAndForgotten() {
        tick()
        for machine in 0..<5 { checkIn(machine, capacity: 3) }
        #expect(database.instances.count == 3)
        database.expire(at: time + 31 * 86_400)
        #expect(database.instances.isEmpty && database.tally("app", "web", "2").offered == 0)
    }
}

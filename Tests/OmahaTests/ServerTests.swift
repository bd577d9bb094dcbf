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
        for (_, request) in database.advanceStages(at: time) { store(request) }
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
        #expect(offered() == first, "a machine that was offered nothing cannot fail")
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

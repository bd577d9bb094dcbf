import Base
import Dashboard
import Testing
import Timeline
import Wire

@Suite struct TimelineTests {
    private var recorder = TimelineRecorder()
    private var events: [TimelineEvent] = []
    private var revision: Int64 = 0

    private mutating func change(_ path: String, _ value: [UInt8]?) {
        revision += 1
        let pair = KeyValue(key: SystemKeys.key(path), modRevision: revision)
        events += recorder.observe(pair, value, at: .zero + .seconds(UInt64(revision))).map(\.event)
    }

    @Test mutating func aUnitHasTheEventsOfItsMachineWhileItIsThere() {
        change("machines/m1", MachineRecord(boot: "1").encoded)
        change("work/m1/web@1.service", Assignment(text: "a", target: .running).encoded)
        change("machines/m1", MachineRecord(boot: "1", load: MachineLoad(cpu: 5)).encoded)
        change("machines/m1", nil)
        change("work/m1/web@1.service", nil)
        change("machines/m1", MachineRecord(boot: "2").encoded)
        change("work/m2/other.service", Assignment(text: "a", target: .running).encoded)
        for unit in ["web@1.service", "web@.service"] {
            #expect(
                Timeline.select(events, machine: nil, unit: unit).map(\.text) == [
                    "was assigned to the machine", "went offline", "was removed from the machine",
                ])
        }
        #expect(events.compactMap { TimelineEvent(decoding: $0.encoded) } == events)
    }

    @Test mutating func aDeploymentIsAFewLinesInTheProjectsWords() {
        var record = ProjectRecord(
            version: 4, phase: .deploying,
            services: [
                ProjectService(name: "web", unit: "shop:web@.service", change: .update),
                ProjectService(name: "db", unit: "shop:db.service"),
            ], origin: DeploymentOrigin(user: "ann", commit: "abc"))
        change("projects/shop:", record.encoded)
        change("units/shop:web@.service", DesiredUnitRecord(target: .launched).encoded)
        for state in ["active", "failed", "active", "failed"] {
            change("reports/shop:web@3.service/m1", UnitReport(active: state).encoded)
        }
        change("reports/shop:db.service/m1", UnitReport(active: "failed").encoded)
        (record.phase, record.cause) = (.rollingBack, "it crashes")
        change("projects/shop:", record.encoded)
        record.phase = .rolledBack
        record.services = [ProjectService(name: "web", unit: "shop:web@.service")]
        change("projects/shop:", record.encoded)
        change("work/m1/shop:web@3.service", nil)
        for state in ["failed", "active"] {
            change("reports/shop:web@1.service/m1", UnitReport(active: state).encoded)
        }
        #expect(
            Timeline.withoutSteps(events).map {
                $0.stage == nil ? "\($0.units[0]) \($0.text)" : $0.text
            } == [
                "project 'shop' is being deployed as version 4 by ann from commit abc: update 'web'",
                "shop:web@3.service has failed", "shop:db.service has failed",
                "project 'shop' is being rolled back: it crashes",
                "project 'shop' is back at its previous version",
                "shop:web@1.service has failed", "shop:web@1.service is running",
            ])
        #expect(events.compactMap { TimelineEvent(decoding: $0.encoded) } == events)
    }

    @Test mutating func repeatsAreFoldedUntilTheUnitIsChanged() {
        change("units/a.service", DesiredUnitRecord(target: .launched).encoded)
        for state in ["active", "failed", "active", "failed", "active"] {
            change("reports/a.service/m1", UnitReport(active: state).encoded)
        }
        change("units/a.service", DesiredUnitRecord(target: .loaded).encoded)
        change("reports/a.service/m1", UnitReport(active: "failed").encoded)
        let entries = Timeline.entries(events, isFolded: true).dropFirst()
        #expect(
            entries.map { "\($0.count) \($0.event.text)" } == [
                "2 has failed", "3 is running", "1 is being stopped", "1 has failed",
            ])
    }

    @Test func theHistoryOfVersionsIsBounded() throws {
        var history = VersionHistory()
        for time in 1...2_000 {
            let counts = Dictionary(uniqueKeysWithValues: (1...20).map { ("v\($0)", time) })
            let isNew = history.record(counts, at: Int64(time))
            #expect(isNew)
        }
        let samples = try #require(history.json.items)
        #expect(samples.count <= 300 && samples.last?["counts"]?.members?.count == 9)
        #expect(VersionHistory(history.json) == history)
    }

    @Test(arguments: ["127.0.0.1.example.com", "localhost.example.com:2389", "", "10.0.0.1"])
    func withoutTLSOnlyTheLoopbackIsAHost(host: String) {
        #expect(throws: Refusal.self) {
            try RequestOrigin.check(host: host, origin: nil, isSecure: false)
        }
    }
}

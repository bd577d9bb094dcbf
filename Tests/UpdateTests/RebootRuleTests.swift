import Base
import ClusterModel
import Testing
import UpdateEngine
import Wire

@Suite struct RebootRuleTests {
    /// The first member reboots; '+' is healthy.
    @Test(arguments: [
        ("+", true), ("++", false), ("+++", true), ("++-", false), ("-++", true), ("++++-", true),
        ("+++--", false),
    ])
    func theQuorumIsKept(members: String, mayReboot: Bool) {
        var survey = RebootSurvey()
        survey.voters = members.enumerated().map {
            .init(machine: "m\($0)", fault: $1 == "+" ? nil : "is down")
        }
        #expect((survey.obstacle(for: "m0") == nil) == mayReboot)
        #expect(survey.obstacle(for: "worker") == nil)
    }

    @Test(
        arguments: [
            ("+", 0, true), ("+", 1, false), ("+-", 0, false), ("++", 0, true), ("++", 2, false),
            ("+++", 2, true), ("--", 2, true),
        ] as [(String, UInt32, Bool)])
    func aServiceKeepsItsMinimum(instances: String, minimum: UInt32, mayReboot: Bool) {
        var survey = RebootSurvey()
        survey.lock = RebootRecord()
        survey.instances = instances.enumerated().map {
            Instance(
                service: "web", machine: "m\($0)", condition: $1 == "+" ? .healthy : .failing,
                minimum: minimum)
        }
        #expect((survey.obstacle(for: "m0") == nil) == mayReboot)
    }

    @Test(arguments: [("+", true), ("++", true), ("+-", false)])
    func aUnitWithDataWaitsOnlyForInstancesThatExist(instances: String, mayReboot: Bool) {
        var survey = RebootSurvey()
        survey.lock = RebootRecord()
        survey.instances = instances.enumerated().map {
            var instance = Instance(
                service: "db", machine: "m\($0)", condition: $1 == "+" ? .healthy : .failing,
                minimum: 2)
            instance.unit = "db@\($0)"
            return instance
        }
        survey.unitsWithData = ["db@0"]
        #expect((survey.obstacle(for: "m0") == nil) == mayReboot)
    }

    @Test func instancesThatGoDownInTheSameWaveDoNotCount() {
        var survey = RebootSurvey()
        survey.instances = (0..<3).map {
            Instance(service: "web", machine: "m\($0)", condition: .healthy, minimum: 2)
        }
        #expect(survey.serviceObstacle(for: "m0") == nil)
        survey.goingDown = ["m1"]
        #expect(
            survey.serviceObstacle(for: "m0")
                == "service 'web' would have 1 healthy instance, and needs 2")
    }

    @Test func onlyWhatPeersReachedBeforeMustComeBack() {
        var survey = RebootSurvey()
        survey.assignments = ["moved": .running, "global": .running]
        survey.probe =
            ["moved", "global", "local"].map { ProbedService(service: $0, unit: $0) } + [
                ProbedService(service: "walled", failure: "refused")
            ]
        let baseline = survey.baseline
        #expect(survey.regressions(from: baseline) == [])
        (survey.assignments["moved"], survey.probe) = (
            nil, [ProbedService(service: "global", unit: "global", failure: "refused")]
        )
        #expect(
            survey.regressions(from: baseline) == [
                "its peers cannot use 'global' (refused)",
                "its peers cannot use 'local' (not registered)",
            ])
    }

    @Test(arguments: [
        ("Thu 23:00 1h30m", "2026-01-02T00:29:59Z", true),
        ("Thu 23:00 1h30m", "2026-01-02T00:30:00Z", false),
        ("sun 23:00 2h", "2026-01-05T00:59:00Z", true),
        ("Fri-Mon 02:00 1h", "2026-01-04T02:00:00Z", true),
        ("Fri-Mon 02:00 1h", "2026-01-06T02:00:00Z", false),
        ("Monday,WED 2:00 45m", "2026-01-07T02:44:00Z", true),
        ("02:00 1h", "2026-01-06T01:59:59Z", false),
    ])
    func windows(text: String, time: String, isOpen: Bool) {
        #expect(MaintenanceWindow(text)?.contains(localTime: Int(UTC.seconds(time)!)) == isOpen)
    }

    @Test(arguments: [
        "", "02:00", "24:00 1h", "Mo 02:00 1h", "Mon- 02:00 1h", "02:00 0m", "02:00 1d",
        "02:00 30m1h", "02:00 169h",
    ])
    func invalidWindows(text: String) { #expect(MaintenanceWindow(text) == nil) }

    @Test func pacing() {
        #expect(
            Pacing.pause(after: 1_000, in: .milliseconds(300), rate: 1_000) == .milliseconds(700))
        #expect(Pacing.pause(after: 1_000, in: .seconds(2), rate: 1_000) == .seconds(0))
        let pressures = ["1.99", "2.50", "100.00"].map {
            Pacing.pressure(in: "some avg10=\($0) avg60=0.00\nfull avg10=0.00")
        }
        #expect(
            pressures.map { Pacing.pause(afterWorking: .seconds(1), pressure: $0) } == [
                .seconds(1), .seconds(2), .seconds(3),
            ])
    }

    @Test func theCacheKeepsTheNewestOtherVersion() {
        let bundles = ["9", "10", "11"].map { CachedBundle(version: $0) }
        #expect(CachedBundle.outdated(bundles, adding: "11").map(\.version) == ["9"])
    }
}

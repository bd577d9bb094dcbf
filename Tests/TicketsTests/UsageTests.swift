import Base
import ClusterModel
import Prometheus
import Testing
import Usage
import Wire

@Suite struct UsageTests {
    private static let devices = """
        Inter-|   Receive                                                |  Transmit
         face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop
            lo:     900       9    0    0    0     0          0         0      900       9    0    0
          eth0:    4000      12    0    0    0     0          0         0     2000      11    0    0

        """

    private func counters(cpu: Int, isCounted: Bool = true) -> UsageCounters {
        let files = [
            "memory.current": "3072\n",
            "memory.stat": "anon 1\nactive_file 5\ninactive_file 1024\n",
            "io.stat": "8:0 rbytes=100 wbytes=600 rios=1\n253:0 rbytes=100 wbytes=600 rios=1\n",
        ]
        return UsageCounters(devices: isCounted ? UsageTests.devices : nil) {
            $0 == "cpu.stat" ? "usage_usec \(cpu)\nuser_usec 1\n" : isCounted ? files[$0] : nil
        }!
    }

    private func point(_ minute: UInt32, cpu: UInt32 = 0, memory: UInt32 = 0) -> UsagePoint {
        UsagePoint([minute, cpu, memory, 0, 0, 0, 0])
    }

    @Test func ratesComeFromTwoReadingsAndSurviveARestart() {
        var meter = UsageMeter()
        #expect(meter.read(["a": counters(cpu: 9_000)], at: .zero, minute: 1) == [:])
        let second = meter.read(
            ["a": counters(cpu: 11_000), "new": counters(cpu: 400)], at: .zero + .seconds(2),
            minute: 1)
        #expect(second["a"] == UsagePoint([1, 1_000, 2, 0, 0, 0, 0]))
        #expect(second["new"] == UsagePoint([1, 200, 2, 2_000, 1_000, 50, 300]))
        #expect(
            meter.read(["a": counters(cpu: 50)], at: .zero + .seconds(3), minute: 1)["a"]?.cpu == 50
        )
        #expect(UsageCounters(devices: nil) { _ in nil } == nil)
    }

    @Test func theRingKeepsADayAlsoOfWhatIsGone() {
        var ring = UsageRing()
        for minute: UInt32 in 2_000..<3_500 {
            let own = point(minute, cpu: minute % 2 * 100, memory: minute)
            ring.add(minute < 2_100 ? ["a": own, "gone": own] : ["a": own], [:], at: minute)
        }
        #expect(UsageRing(saved: ring.saved) == ring)
        #expect(ring.saved.units.map { UsagePoint.decode($0.history).count } == [1_440, 40])
        let day = ring.history(UsageRequest(prefix: "a", minutes: .max, stepMinutes: 1), at: 3_499)
        #expect(day.map { UsagePoint.decode($0.history).count } == [144])
        let last = ring.history(UsageRequest(minutes: 20, stepMinutes: 20), at: 3_499)
        #expect(
            last.map { UsagePoint.decode($0.history) } == [[point(3_480, cpu: 50, memory: 3_499)]])
        ring.add(["a": point(3_000)], [:], at: 3_000)
        #expect(UsagePoint.decode(ring.saved.units[0].history).last == point(3_000))
    }

    @Test func theRingIsBoundedAndTakesAnyFile() {
        var ring = UsageRing(
            saved: MachineUsage(units: [
                UnitUsage(unit: "cut", history: [UInt8](repeating: 255, count: 61))
            ]))
        #expect(ring.history(UsageRequest(minutes: 5, stepMinutes: .max), at: 9).count == 1)
        for minute: UInt32 in 1...300 { ring.add(["u\(minute)": point(minute)], [:], at: minute) }
        #expect(ring.saved.units.count == 256 && !ring.saved.units.contains { $0.unit == "u44" })
    }

    /// These bytes are a released format.
    @Test func aSavedRingKeepsOpening() throws {
        let bytes = Base64.decode("CiMKAWEaHAEAAAACAAAAAwAAAAQAAAAFAAAABgAAAAcAAAAwAQ==")!
        let unit = UsageRing(saved: try MachineUsage(decoding: bytes.span)).saved.units[0]
        #expect(
            UsagePoint.decode(unit.history) == [UsagePoint([1, 2, 3, 4, 5, 6, 7])]
                && unit.hasNetwork)
    }

    @Test func aServiceIsTheSumOfItsReplicas() {
        let unit = { (name: String, memory: UInt32, limit: UInt64) in
            UnitUsage(
                unit: "shop:\(name).service",
                current: memory == 0
                    ? [] : UsagePoint.encode([point(9, cpu: 250_000, memory: memory)]),
                history: UsagePoint.encode([point(8, memory: 1)]), memoryLimit: limit)
        }
        let report = UsageReport(
            [
                "m1": .success(
                    MachineUsage(units: [
                        unit("web@10", 1, 4_096), unit("db", 2, 0), unit("web@3", 0, 0),
                    ])),
                "m2": .success(MachineUsage(units: [unit("web@2", 2, 4_096)])),
                "m3": .failure(.init("it is offline")),
            ], ClusterView())
        let web = report.services[0]
        #expect(
            report.services.map(\.name) == ["shop:web", "shop:db"]
                && report.missing.map(\.machine) == ["m3"])
        #expect(
            web.replicas.map(\.name) == ["shop:web@2", "shop:web@10"]
                && web.history == [point(8, memory: 3)])
        #expect(
            web.total.memory == 3_072 && web.total.memoryLimit == 8_192 && web.total.cpuLimit == nil
        )
        #expect(
            report.json.line.contains(#""cpu":0.500000,"cpu_limit":null"#) && web.total.disk == nil)
    }

    @Test func aConfinedProjectLimitsItsServicesOnEachMachine() {
        func unit(_ name: String, cpu: UInt64 = 0) -> UnitUsage {
            UnitUsage(
                unit: "\(name).service", current: UsagePoint.encode([point(9, memory: 1)]),
                cpuLimit: cpu)
        }
        var view = ClusterView()
        view.confinements = ["shop": Confinement(cpu: 500, disk: 9), "blog": Confinement(cpu: 1)]
        let first = [unit("other"), unit("shop:db", cpu: 200_000), unit("shop:web@1")]
        let report = UsageReport(
            [
                "m1": .success(MachineUsage(units: first + [unit("shop:web@2", cpu: 900_000)])),
                "m2": .success(MachineUsage(units: [unit("shop:web@3")])),
            ], view)
        #expect(report.services.map(\.total.cpuLimit) == [1_000_000, nil, 200_000])
        #expect(report.services[0].replicas.map(\.figures.cpuLimit) == [500_000, 500_000, 500_000])
        #expect(report.services.allSatisfy { $0.total.memoryLimit == nil })
        let limits =
            #""cpu_limit":0.500000,"memory_limit":null,"disk_limit":9,"process_limit":null"#
        #expect(report.json.line.hasSuffix(#""projects":[{"project":"shop","# + limits + "}]}"))
    }

    @Test func averagesLeaveOutTheTimeInWhichNothingRan() {
        let units = [
            UnitUsage(
                unit: "a@1.service", history: UsagePoint.encode([point(7, cpu: 100, memory: 9)])),
            UnitUsage(
                unit: "a@2.service", history: UsagePoint.encode([point(900, cpu: 300, memory: 2)])),
            UnitUsage(
                unit: "a@3.service", current: UsagePoint.encode([point(901, cpu: 7, memory: 1)])),
        ]
        var report = UsageReport(["m1": .success(MachineUsage(units: units))], ClusterView())
        report.keep({ _ in true }, asAverages: true)
        let service = report.services[0]
        #expect(service.total.cpu == 200 && service.total.memory == 9 << 10)
        #expect(service.replicas.map(\.figures.cpu) == [100, 300, 7])
    }

    @Test func metricsLeaveOutWhatIsNotCounted() {
        var page = Exposition()
        let units = [UnitUsage(unit: "shop:web@1.service", cpuLimit: 500_000, oomKills: 2)]
        UsageMetrics.collect(
            units, [units[0].unit: counters(cpu: 1_500_000, isCounted: false)], into: &page)
        let samples = String(decoding: page.bytes, as: UTF8.self).split(separator: "\n").filter {
            !$0.hasPrefix("#")
        }
        let labels = #"{project="shop",service="web",unit="shop:web@1.service"}"#
        #expect(
            samples.map { $0.replacing(labels, with: "") } == [
                "martlet_unit_cpu_seconds_total 1.5", "martlet_unit_cpu_limit_cores 0.5",
                "martlet_unit_oom_kills_total 2",
            ])
    }

    @Test func onlyAKillThatTheKernelHasCountedIsALackOfMemory() {
        let (killed, lack) = (
            "exited with status 137 (result 'exit-code')", "killed: out of memory"
        )
        var kills = MemoryKills()
        kills.beginRun(slice: 4)
        #expect(kills.explain(killed, count: 0, slice: 5) == killed)
        #expect(kills.explain("exited with status 1", count: 1, slice: 5) == "exited with status 1")
        #expect(
            kills.explain(killed, count: 1, slice: 5) == lack
                && kills.explain(killed, count: nil, slice: 5) == lack)
        kills.beginRun(slice: 5)
        #expect(
            kills.explain(killed, count: nil, slice: 5) == killed
                && kills.explain(killed, count: nil, slice: 6) == lack)
        kills.beginRun(slice: nil)
        #expect(
            kills.explain("result 'oom-kill'", count: nil, slice: nil) == lack && kills.total == 3)
    }
}

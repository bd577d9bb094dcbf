import Base
import Testing
import UnitFiles
import Usage
import Wire

@Suite struct LimitTests {
    private var watch = LimitWatch()
    private var reading = LimitWatch.Reading()
    private var limits = Confinement(memory: 64 << 20, disk: 100 << 20, processes: 50)

    private mutating func reached(second: UInt64) -> [String] {
        watch.observe(reading, of: "blog", limits, at: .zero + .seconds(second)).map {
            ($0.unenforced ? "no " : "") + $0.resource
        }
    }

    @Test(arguments: [
        ("web.service", "system-units.slice"), ("shop:db.service", "system-units-shop.slice"),
        ("shop@1.service", #"system-units-shop\x40.slice"#),
        ("my-shop:web-1@2.service", #"system-units-my\x2dshop-web\x2d1\x40.slice"#),
        ("a:\(String(repeating: "-", count: 80))@1.service", "system-units-a.slice"),
    ])
    func aUnitIsInTheSliceOfItsNamespace(unit: String, slice: String) throws {
        #expect(try UnitSlices.name(for: UnitName(unit)) == slice)
    }

    @Test(
        arguments: [(300, 200), (1_024, 704), (8_192, 7_424), (65_536, 64_512)]
            as [(UInt64, UInt64)])
    func unitsLeaveMemoryToTheMachine(mebibytes: UInt64, left: UInt64) {
        #expect(UnitSlices.file(memory: mebibytes << 20).contains("MemoryMax=\(left << 20)\n"))
    }

    @Test func aSliceHasOnlyTheLimitsThatAreSet() {
        #expect(UnitSlices.limits(in: UnitSlices.file(limits)) == limits)
        #expect(
            UnitSlices.file(Confinement(cpu: 1_255))
                == "[Slice]\nCPUQuota=125.5%\n[X-Martlet]\nDisk=0\n")
    }

    @Test mutating func aRefusalIsReportedForFiveMinutesOrUntilTheLimitChanges() {
        reading.memoryRefusals = 7
        #expect(reached(second: 0) == [])
        (reading.memoryRefusals, reading.processRefusals) = (8, 1)
        #expect(reached(second: 2) == ["memory", "processes"])
        limits.processes = 60
        #expect(reached(second: 301) == ["memory"])
        #expect(reached(second: 302) == [])
    }

    @Test mutating func aQuotaIsReportedWhileItIsNearlyUsedUp() {
        (reading.freeBytes, reading.freeFiles) = (2 << 20, 129)
        #expect(reached(second: 0) == ["disk"])
        (reading.freeBytes, reading.freeFiles) = (3 << 20, 0)
        #expect(reached(second: 1) == ["files"])
        (reading.freeFiles, reading.lacksQuota) = (nil, true)
        #expect(reached(second: 2) == ["no disk"])
        limits.disk = 0
        #expect(reached(second: 3) == [])
    }
}

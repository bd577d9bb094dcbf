import Base
import Testing
import UnitFiles

@testable import Placement

/// A job is neither stopped halfway nor run twice.
@Suite struct JobDrainTests {
    private var town = ControllerHarness()

    private mutating func start(_ options: String) throws {
        town.add("m1")
        try town.want("once.service", "v1", "Job=yes\n" + options)
        try town.settle()
    }

    private mutating func requestReboot(_ request: RebootLocks.Request) throws {
        town.reboots["m1"] = request
        town.controller.set(reboot: request, of: "m1", at: town.now)
        try town.settle()
    }

    @Test(arguments: [("", false), ("[Service]\nStateDirectory=a", false), ("", true)])
    mutating func aRebootWaitsForItsEnd(options: String, isAlone: Bool) throws {
        try start(options)
        if !isAlone { town.add("m2") }
        try requestReboot(RebootLocks.Request(asked: 1, isAlone: isAlone))
        try town.wait(3_600)
        #expect(town.reboots["m1"]?.reason == "waiting for the end of the job 'once.service'")
        #expect(town.reboots["m1"]?.granted == 0 && town.work.map(\.key) == ["m1/once.service"])
        try town.report("once", .ended)
        try town.settle()
        #expect(town.reboots["m1"]?.granted != 0 && town.starts == ["once v1"])
    }

    @Test mutating func theTimeoutOfTheDrainEndsTheWait() throws {
        try start("")
        try requestReboot(RebootLocks.Request(asked: 1, drainSeconds: 60))
        #expect(town.reboots["m1"]?.granted == 0)
        try town.wait(60)
        #expect(town.reboots["m1"]?.granted != 0)
    }

    @Test mutating func theOnlyMachineWaitsForNoService() throws {
        town.add("m1")
        try town.want("web.service", "v1", "")
        try town.settle()
        try requestReboot(RebootLocks.Request(asked: 1, isAlone: true))
        #expect(town.reboots["m1"]?.granted != 0)
    }

    @Test(arguments: [("Retry=0", false), ("Retry=2", true)])
    mutating func theLossOfItsMachineRepeatsOnlyAJobThatMayBeRepeated(
        retry: String, isRepeated: Bool
    ) throws {
        try start(retry)
        town.add("m2")
        town.controller.set(machine: "m1", nil, at: town.now)
        try town.wait(60)
        #expect(town.starts.count == (isRepeated ? 2 : 1))
        #expect(town.runs["once.service"]?.failed == (isRepeated ? [] : [1]))
    }
}

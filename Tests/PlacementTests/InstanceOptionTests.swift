import Placement
import Testing

@Suite struct InstanceOptionTests {
    @Test func eachCountedInstanceGetsItsOwnOptions() throws {
        var harness = PlacementHarness()
        for number in 1...3 { harness.machine("m\(number)", labels: ["rack=\(4 - number)"]) }
        try harness.want("shelf@", "Count=3\nMachineMetadata=rack=%i")
        try harness.want("scale@", "Count=2\nMachineOf=shelf@%i.service")
        try harness.settle()
        #expect((1...3).map { harness["shelf@\($0)"] } == [["m3"], ["m2"], ["m1"]])
        #expect((1...2).map { harness["scale@\($0)"] } == [["m3"], ["m2"]])
    }

    @Test func secretVariablesNeedAMachineThatTakesThem() throws {
        var harness = PlacementHarness()
        for name in ["m1", "m2"] { harness.machine(name) }
        try harness.want("web@", "Count=2\nSecret=web.env.1:martlet-environment")
        try harness.settle()
        #expect(harness.reasons.values.contains { $0.contains("2 with an earlier release") })
        harness.machine("m2", takesSecretVariables: true)
        try harness.settle()
        #expect((1...2).map { harness["web@\($0)"] } == [["m2"], ["m2"]])
    }
}

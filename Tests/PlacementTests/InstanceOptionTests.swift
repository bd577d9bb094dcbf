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
}

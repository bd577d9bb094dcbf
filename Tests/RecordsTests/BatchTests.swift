import Placement
import Records
import Testing
import UnitFiles
import Wire

/// Plans as the store takes them.
@Suite struct BatchTests {
    static let edition = Controller.Edition("[Service]\nExecStart=/bin/true\n", restarts: 0)

    static func assign(_ unit: String, to machine: String) -> Controller.Decision {
        .assign(unit, to: machine, edition, .running)
    }

    @Test func aPlanIsOneTransactionUpToItsLimits() {
        let plan = (0..<5_000).map { Self.assign("w@\($0).service", to: "m\($0 % 3)") }
        let batches = Batch.batches(plan, at: 0)
        #expect(batches.map(\.operations.count) == [4_096, 904])
        #expect(batches.map(\.machines) == [["m0", "m1", "m2"], ["m1", "m2", "m0"]])
        let long = Controller.Edition(String(repeating: "#", count: 1_000_000), restarts: 0)
        let large =
            (0..<3).map { .assign("w@\($0).service", to: "m", long, .running) }
            as [Controller.Decision]
        #expect(Batch.batches(large, at: 0).map(\.operations.count) == [1, 1, 1])
        #expect(Batch.batches([], at: 0).isEmpty)
    }

    /// The store refuses a transaction that puts a key twice.
    @Test func aKeyIsPutOnceInATransaction() {
        let plan = [
            Self.assign("a.service", to: "m"), Self.assign("b.service", to: "m"),
            .release("a.service", from: "m"),
        ]
        let batches = Batch.batches(plan, at: 0)
        #expect(batches.map(\.operations.count) == [2, 1])
        #expect(batches[1].machines.isEmpty)
    }

    @Test func whoGetsSomethingIsAsItWasKnown() {
        let plan = [
            Self.assign("a.service", to: "m1"), .release("b.service", from: "m2"),
            Self.assign("c.service", to: "m3"),
        ]
        let isLeader = Compare(target: .create, key: [1], number: 7)
        let request = Batch.batches(plan, at: 0)[0].request([isLeader], marks: ["m1": 5, "m2": 6])
        #expect(request.compare.map(\.number) == [7, 5, 0])
        #expect(request.compare.map(\.target) == [.create, .mod, .mod])
        #expect(request.compare[2].key == SystemKeys.machineMarks + Array("m3".utf8))
    }

    /// Otherwise a request that was withdrawn would come back.
    @Test func whoIsToldOfItsTurnStillWantsToGoDown() {
        let plan = [Controller.Decision.noteReboot("m1", .init(asked: 1, granted: 2))]
        let request = Batch.batches(plan, at: 0)[0].request([], marks: [:])
        let key = SystemKeys.reboots + Array("m1".utf8)
        #expect(
            request.compare == [Compare(result: .greater, target: .version, key: key, number: 0)])
    }
}

import Base
import Testing
import Wire

@testable import Simulation

/// Full disks, with no other fault.
@Suite struct FullDiskTests {
    /// The outcomes of the writes that were sent once the alarms stood. The run fails unless every
    /// member catches up, and the alarms clear, when there is space again.
    private func writes(withFull nodes: [Int]) throws -> [Simulation::Operation.Outcome] {
        var options = Simulation.Options(seed: 1, members: 3, clients: 3, duration: .seconds(5))
        options.isScript = true
        let world = World(options)
        for node in nodes { world.schedule.add(.fillDisk(node: node), at: .zero + .seconds(1)) }
        try world.run()
        let period = Moment.zero + .seconds(3)..<Moment.zero + .seconds(5)
        return world.history.operations
            .filter { $0.request.isCommand && period.contains($0.invoked) }.map(\.outcome)
    }

    /// One of the three is the leader.
    @Test(arguments: 0..<3) func aQuorumWithSpaceGoesOn(full: Int) throws {
        let outcomes = try writes(withFull: [full])
        #expect(!outcomes.contains(.refused(.noSpace)))
        #expect(outcomes.contains { if case .answered = $0 { true } else { false } })
    }

    /// The run fails if the follower cannot catch up, or if deleting and compacting frees no space.
    @Test(arguments: [1, 3], 1...4 as ClosedRange<UInt64>)
    func finiteDisksAreFilledAndFreed(members: Int, seed: UInt64) throws {
        var options = Simulation.Options(seed: seed, members: members)
        options.fillsDisks = true
        let world = World(options)
        try world.run()
        #expect(world.spaceScript?.phase == .refill)
        #expect(world.statistics.snapshots >= (members > 1 ? 1 : 0))
    }

    @Test func writesAreRefusedWithoutOne() throws {
        #expect(try writes(withFull: [0, 1]).contains(.refused(.noSpace)))
    }
}

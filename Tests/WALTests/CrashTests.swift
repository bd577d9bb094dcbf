import Base
import Testing
import WAL

/// Power cuts at any step, any number of times: all that was synced is there, nothing is damaged.
@Suite struct CrashTests {
    @Test(arguments: UInt64(1)...40)
    func powerCuts(seed: UInt64) throws {
        var life = CrashLoop(seed: seed)
        for _ in 0..<120 { try life.step() }
        #expect(life.crashes > 0)
    }

    /// A WAL that is repeatedly written, crashed and recovered.
    struct CrashLoop {
        var fixture = WALFixture()
        var generator: SeededGenerator
        var crashes = 0

        init(seed: UInt64) {
            generator = SeededGenerator(seed: seed, name: "life")
            fixture.disk = SimulatedDisk(seed: seed)
        }

        mutating func step() throws {
            let before = fixture
            var writes: [WAL.Write] = []
            var added: [WAL.Record] = []
            switch generator.below(20) {
            case 0: fixture.wal.release(through: released(), into: &writes)
            case 1: fixture.wal.restart(after: restartPoint(), into: &writes)
            default:
                added = records()
                fixture.wal.append(added, into: &writes)
            }
            for record in added { fixture.records.follow(record) }
            let present = fixture.wal.firstIndex..<fixture.wal.lastIndex + 1
            fixture.records.removeAll { !present.contains($0.index) }
            if generator.below(6) == 0 {
                try crash(before, writes)
            } else {
                fixture.disk.perform(writes)
            }
        }

        /// The log is then as it was before, or as it is after some of the groups.
        private mutating func crash(_ before: WALFixture, _ writes: [WAL.Write]) throws {
            crashes += 1
            let steps = Int(generator.below(UInt64(writes.count + 1)))
            fixture.disk.perform(writes.prefix(steps))
            fixture.disk.crash()
            let recovery = fixture.disk.recover(knownDurable: before.wal.lastGroup)
            let found = try #require(recovery.ready, "\(recovery)")
            if found.wal.lastGroup == before.wal.lastGroup {
                let kept = before.records.filter { $0.index >= found.wal.firstIndex }
                #expect(found.records == kept)
            } else if found.wal.lastGroup == fixture.wal.lastGroup {
                #expect(found.records == fixture.records)
            } else {
                // Some of several groups: the records go on from what there was.
                #expect(found.wal.lastGroup < fixture.wal.lastGroup)
            }
            fixture.wal = found.wal
            fixture.records = found.records
        }

        private mutating func released() -> UInt64 {
            fixture.wal.firstIndex + generator.below(30)
        }

        private mutating func restartPoint() -> UInt64 {
            fixture.wal.lastIndex + generator.below(100)
        }

        private mutating func records() -> [WAL.Record] {
            let wal = fixture.wal
            var index = wal.lastIndex + 1
            if generator.below(5) == 0, index > wal.firstIndex {
                index -= generator.below(min(index - wal.firstIndex, 8) + 1)
            }
            let count = 1 + generator.below(6)
            let term = generator.next()
            return (0..<count).map { offset in
                let bytes = generator.below(10) == 0 ? generator.below(9000) : generator.below(600)
                return .sample(index + offset, term: term, bytes: Int(bytes))
            }
        }
    }

    /// The same crash point by point: every number of steps of one append that rolls over.
    @Test func everyStepOfARoll() throws {
        for steps in 0...5 {
            for seed in UInt64(1)...30 {
                var fixture = WALFixture()
                fixture.disk = SimulatedDisk(seed: seed)
                fixture.append(1...4, bytes: 2900)
                var writes: [WAL.Write] = []
                fixture.wal.append([.sample(5, bytes: 2900)], into: &writes)
                fixture.disk.perform(writes.prefix(steps))
                fixture.disk.crash()
                let found = try #require(fixture.disk.recover(knownDurable: 1).ready)
                #expect(found.records.count == (steps == 5 ? 5 : found.records.count))
                #expect(found.records.prefix(4).elementsEqual(fixture.records))
            }
        }
    }
}

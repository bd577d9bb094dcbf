import Base
import Testing

@testable import WAL

/// What is made of a log that is damaged.
@Suite struct SalvageTests {
    /// Twelve groups in three full segments and a thirteenth in the fourth.
    func sampleLog() -> WALFixture {
        var fixture = WALFixture()
        for index in UInt64(1)...13 { fixture.append(index...index, bytes: 2900) }
        return fixture
    }

    func salvage(
        _ fixture: WALFixture, knownDurable: UInt64 = 0, covered: UInt64 = 0
    ) -> WAL.Salvage {
        WAL.salvage(
            identity: .mine, segmentBytes: WAL.small, segments: fixture.disk.segments,
            knownDurable: knownDurable, covered: covered
        ) { fixture.disk.files[$0]!.seen }
    }

    @Test func damageBelowTheCheckpointIsDropped() throws {
        var fixture = sampleLog()
        fixture.disk.change(2) { $0[4096 + 64 + 1000] ^= 0x10 }
        guard case .whole(let wal, let records, let drops, _) = salvage(fixture, covered: 8)
        else { return #expect(Bool(false), "it is whole above the checkpoint") }
        #expect(records.map(\.index) == Array(9...13))
        #expect(drops == [.drop(segment: 1), .drop(segment: 2)])
        fixture.disk.perform(drops)
        let again = try #require(fixture.disk.recover(knownDurable: 13).ready)
        #expect(again.wal == wal && again.records == records)
        #expect(wal.life > 0 && wal.abandoned.isEmpty)
    }

    @Test func damageAboveTheCheckpointIsNot() {
        var fixture = sampleLog()
        fixture.disk.change(2) { $0[4096 + 64 + 1000] ^= 0x10 }
        guard case .part(_, let records, _) = salvage(fixture, covered: 7) else {
            return #expect(Bool(false), "entry 8 is lost")
        }
        #expect(records.isEmpty)
        guard case .part(_, let more, _) = salvage(fixture, covered: 3) else {
            return #expect(Bool(false), "entry 8 is lost")
        }
        #expect(more.map(\.index) == Array(1...4))
    }

    /// Until it has everything, the new log lies beside the damaged one, and a member that starts
    /// again sees the damage again.
    @Test func theDamagedLogStaysUntilTheNewOneIsComplete() throws {
        var fixture = sampleLog()
        fixture.disk.change(2) { $0[4096 + 64 + 1000] ^= 0x10 }
        guard case .part(var wal, let records, let writes) = salvage(fixture, knownDurable: 13)
        else { return #expect(Bool(false), "entries are lost") }
        #expect(records.map(\.index) == Array(1...4))
        #expect(wal.abandoned == [1, 2, 3, 4] && wal.segments.first == 5)
        #expect(wal.life >= WAL.Limits.leap && wal.lastIndex == 4)
        // However far the writes came.
        for count in 0...writes.count {
            var disk = fixture.disk
            disk.perform(writes.prefix(count))
            #expect(disk.recover(knownDurable: 13).damage?.segment == 2)
        }
        fixture.disk.perform(writes)
        var more: [WAL.Write] = []
        wal.append((5...13).map { .sample($0, term: 2, bytes: 2000) }, into: &more)
        fixture.disk.perform(more)
        #expect(fixture.disk.recover(knownDurable: wal.lastGroup).damage?.segment == 2)
        // A second attempt is of a later life than the first.
        guard
            case .part(let second, let kept, _) = salvage(fixture, knownDurable: wal.lastGroup)
        else { return #expect(Bool(false), "entries are lost still") }
        #expect(kept.map(\.index) == Array(1...4) && second.life > wal.life)
        // Complete: the damaged one goes, in whatever part it is gone when power is cut.
        var drops: [WAL.Write] = []
        wal.abandon(into: &drops)
        #expect(drops.count == 4 && wal.abandoned.isEmpty)
        for count in 1..<drops.count {
            var disk = fixture.disk
            disk.perform(drops.prefix(count))
            #expect(disk.recover(knownDurable: wal.lastGroup).damage != nil)
        }
        fixture.disk.perform(drops)
        let found = try #require(fixture.disk.recover(knownDurable: wal.lastGroup).ready)
        #expect(found.wal == wal)
        #expect(found.records.map(\.index) == Array(1...13))
        #expect(
            found.records.map(\.term) == Array(repeating: 1, count: 4)
                + Array(repeating: 2, count: 9))
    }

    /// Only the groups behind it tell of this damage, and the new log's first file comes after them.
    @Test func aMendingThatIsCutShortHidesNothing() {
        var fixture = WALFixture()
        for index in UInt64(1)...3 { fixture.append(index...index) }
        fixture.disk.change(1) { $0[4096 + 64 + 24] ^= 1 }
        guard case .part(_, _, let writes) = salvage(fixture) else {
            return #expect(Bool(false), "entry 1 is lost")
        }
        for count in 0...writes.count {
            var broken = fixture
            broken.disk.perform(writes.prefix(count))
            #expect(broken.disk.recover(knownDurable: 0).damage?.segment == 1)
            guard case .part = salvage(broken) else {
                return #expect(Bool(false), "entry 1 is lost still after \(count) writes")
            }
        }
    }

    /// The half-made log of an earlier attempt is not taken for what follows the damage.
    @Test func anEarlierAttemptIsNotTakenForTheRest() {
        var fixture = sampleLog()
        fixture.disk.change(4) { $0[4096 + 64 + 1000] ^= 0x10 }
        guard case .part(_, _, let writes) = salvage(fixture, knownDurable: 13, covered: 4) else {
            return #expect(Bool(false), "entry 13 is lost")
        }
        fixture.disk.perform(writes)
        guard case .part = salvage(fixture, knownDurable: 13 + WAL.Limits.leap, covered: 4)
        else { return #expect(Bool(false), "entry 13 is lost still") }
    }

    @Test func allFilesMissing() throws {
        let fixture = WALFixture()
        guard
            case .part(let wal, let records, let writes) = salvage(
                fixture, knownDurable: 9, covered: 5)
        else { return #expect(Bool(false), "all is lost") }
        #expect(records.isEmpty && wal.lastIndex == 5 && !writes.isEmpty)
        #expect(wal.life > 9)
    }

    /// Every file is gone: what begins anew must not pass for a whole log, at later starts either.
    @Test func aLogWithoutFilesIsNotWhole() throws {
        var fixture = WALFixture()
        fixture.append(1...3)
        fixture.disk.lose(1)
        for _ in 0..<2 {
            guard
                case .part(let wal, let records, let writes) = salvage(
                    fixture, knownDurable: 3, covered: 2)
            else {
                Issue.record("it passes for whole")
                return
            }
            #expect(records.isEmpty && !wal.abandoned.isEmpty)
            fixture.disk.perform(writes[...])
            #expect(fixture.disk.recover(knownDurable: 3).damage != nil)
        }
    }

    /// One wrong bit anywhere, and any checkpoint: what is called whole is, and what is kept in part
    /// was written so.
    @Test(arguments: UInt64(1)...4) func flippedBits(seed: UInt64) {
        var generator = SeededGenerator(seed: seed, name: "salvage")
        let fixture = sampleLog()
        for _ in 0..<150 {
            var broken = fixture
            let segment = 1 + generator.below(4)
            let place = Int(generator.below(UInt64(WAL.small)))
            let covered = generator.below(14)
            broken.disk.change(segment) { $0[place] ^= 1 << UInt8(generator.below(8)) }
            guard broken.disk.recover(knownDurable: 13).damage != nil else { continue }
            switch salvage(broken, knownDurable: 13, covered: covered) {
            case .whole(let wal, let records, _, _):
                #expect(wal.lastIndex == 13)
                #expect(records == Array(fixture.records[Int(records[0].index - 1)...]))
                #expect(records[0].index <= covered + 1)
            case .part(let wal, let records, let writes):
                #expect(records == Array(fixture.records.prefix(records.count)))
                #expect(
                    wal.lastIndex == max(UInt64(records.count), records.isEmpty ? covered : 0))
                broken.disk.perform(writes)
                #expect(broken.disk.recover(knownDurable: 13).damage != nil)
            }
        }
    }
}

/// The rule of facts: torn only if nothing valid follows, and beyond what is known to be durable.
@Suite struct TornTailTests {
    func torn(after groups: Int = 2, records: Int = 5) -> (WALFixture, Int) {
        var fixture = WALFixture()
        for index in 1...UInt64(groups) { fixture.append(index...index) }
        let start = fixture.wal.offset
        let first = UInt64(groups) + 1
        fixture.append(first...first + UInt64(records) - 1)
        return (fixture, start)
    }

    @Test(arguments: [1, 2, 40]) func aGroupOfSeveralRecordsIsCutAsOne(records: Int) throws {
        var (fixture, start) = torn(records: records)
        fixture.disk.change(1) { $0[start + 64 + 24] ^= 1 }
        let found = try #require(fixture.disk.recover(knownDurable: 2).ready)
        #expect(found.records.map(\.index) == [1, 2])
        #expect(
            found.cut == WAL.TornTail(segment: 1, offset: start, lastIndex: UInt64(2 + records)))
    }

    @Test func noFlippedBitHidesTheLastGroup() throws {
        let (fixture, start) = torn(records: 1)
        for offset in start..<fixture.wal.offset {
            var disk = fixture.disk
            disk.change(1) { $0[offset] ^= 1 << (offset % 8) }
            let cut = try #require(disk.recover(knownDurable: 2).ready?.cut)
            #expect(cut.lastIndex == (offset < start + 64 ? .max : 3))
            disk.perform(cut.erasure)
            let again = try #require(disk.recover(knownDurable: 2).ready)
            #expect(again.cut == nil && again.records.count == 2)
        }
    }

    @Test func twoDamagedGroupsHaveNoKnownEnd() {
        var (fixture, start) = torn()
        let next = fixture.wal.offset
        fixture.append(8...8)
        fixture.disk.change(1) { for group in [start, next] { $0[group + 64 + 24] ^= 1 } }
        #expect(fixture.disk.recover(knownDurable: 2).ready?.cut?.lastIndex == .max)
    }

    @Test func theHighWaterMarkFollowsTheLastRecordAndNeverFalls() {
        var wal = WAL(identity: .mine, segmentBytes: WAL.small)
        var writes: [WAL.Write] = []
        wal.append([.sample(1, bytes: 9_000), .sample(2, term: 3, bytes: 9_000)], into: &writes)
        #expect(WAL.HighWaterMark().raised(by: writes) == WAL.HighWaterMark(term: 3, index: 2))
        #expect(WAL.HighWaterMark(term: 4, index: 1).raised(by: writes) == nil)
        wal.restart(after: 9, into: &writes)
        #expect(WAL.HighWaterMark().raised(by: writes) == nil)
    }

    @Test func aValidGroupLaterMakesItDamage() {
        var (fixture, start) = torn()
        fixture.append(8...8)
        fixture.disk.change(1) { $0[start + 64 + 24] ^= 1 }
        #expect(fixture.disk.recover(knownDurable: 2).damage?.reason == .badGroup)
    }

    @Test func aValidSegmentLaterMakesItDamage() {
        var (fixture, start) = torn()
        fixture.append((8...9).map { .sample($0, bytes: 10_000) })
        #expect(fixture.wal.segments.count > 1)
        fixture.disk.change(1) { $0[start + 64 + 24] ^= 1 }
        #expect(fixture.disk.recover(knownDurable: 2).damage != nil)
    }

    @Test func belowTheKnownDurableItIsDamage() {
        var (fixture, start) = torn()
        fixture.disk.change(1) { $0[start + 64 + 24] ^= 1 }
        #expect(fixture.disk.recover(knownDurable: 3).damage?.groups == 3...3)
        #expect(fixture.disk.recover(knownDurable: 2).damage == nil)
    }

    /// What is cut does not come back: the next groups go over it.
    @Test func whatWasCutStaysCut() throws {
        var (fixture, start) = torn()
        fixture.disk.change(1) { $0[start + 64 + 24] ^= 1 }
        let found = try #require(fixture.disk.recover(knownDurable: 2).ready)
        var again = WALFixture(wal: found.wal, disk: fixture.disk, records: found.records)
        again.append(3...3, term: 2)
        #expect(again.disk.recover(knownDurable: 3).ready?.records == again.records)
    }
}

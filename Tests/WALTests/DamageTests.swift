import Base
import Testing
import WAL

/// What recovery makes of files that are not as they were left.
@Suite struct DamageTests {
    /// Twelve groups in three full segments and a fourth.
    func sampleLog() -> WALFixture {
        var fixture = WALFixture()
        for index in UInt64(1)...13 { fixture.append(index...index, bytes: 2900) }
        return fixture
    }

    func check(
        _ fixture: WALFixture, _ reason: WAL.Damage.Reason, segment: UInt64,
        groups: ClosedRange<UInt64>, knownDurable: UInt64 = 0,
        sourceLocation: SourceLocation = #_sourceLocation
    ) {
        let damage = fixture.disk.recover(knownDurable: knownDurable).damage
        #expect(damage?.reason == reason, sourceLocation: sourceLocation)
        #expect(damage?.segment == segment, sourceLocation: sourceLocation)
        #expect(damage?.groups == groups, sourceLocation: sourceLocation)
    }

    @Test func emptyDirectoryOfAMemberThatHadALog() {
        let disk = SimulatedDisk(seed: 1)
        #expect(disk.recover().ready != nil)
        let damage = disk.recover(knownDurable: 5).damage
        #expect(damage?.reason == .groupsMissing)
        #expect(damage?.groups == 1...5)
    }

    @Test func segmentMissingInTheMiddle() {
        var fixture = sampleLog()
        fixture.disk.lose(2)
        check(fixture, .segmentMissing, segment: 2, groups: 5...5)
    }

    /// Files that were given up are missing, too; only the checkpoint tells them apart.
    @Test func oldestSegmentMissing() {
        var fixture = sampleLog()
        fixture.disk.lose(1)
        func recover(covered: UInt64) -> WAL.Recovery {
            WAL.recover(
                identity: .mine, segmentBytes: WAL.small, segments: [2, 3, 4],
                knownDurable: 13, covered: covered
            ) { fixture.disk.files[$0]!.seen }
        }
        #expect(recover(covered: 4).ready?.records.first?.index == 5)
        #expect(recover(covered: 3).damage?.reason == .segmentMissing)
        #expect(recover(covered: 3).damage?.segment == 1)
    }

    @Test func newestSegmentMissing() {
        var fixture = sampleLog()
        fixture.disk.lose(4)
        #expect(fixture.disk.recover().ready?.records.count == 12)
        check(fixture, .groupsMissing, segment: 3, groups: 13...13, knownDurable: 13)
    }

    @Test func segmentTwice() {
        let fixture = sampleLog()
        let found = WAL.recover(
            identity: .mine, segmentBytes: WAL.small, segments: [1, 2, 2, 3, 4],
            knownDurable: 0
        ) { fixture.disk.files[$0]!.seen }
        #expect(found.damage?.reason == .segmentTwice)
    }

    @Test func copyUnderAnotherNumberSaysNothing() {
        var fixture = sampleLog()
        fixture.disk.copy(4, to: 5)
        #expect(fixture.disk.recover().ready?.records == fixture.records)
        fixture.disk.copy(2, to: 4)
        check(fixture, .badHeader, segment: 4, groups: 13...13)
    }

    @Test func preparedButUnused() throws {
        var fixture = WALFixture()
        fixture.append(1...4, bytes: 2900)
        var wal = fixture.wal
        var writes: [WAL.Write] = []
        wal.append([.sample(5, bytes: 2900)], into: &writes)
        #expect(writes.count == 5)
        for steps in 1...3 {
            var disk = fixture.disk
            disk.perform(writes.prefix(steps))
            let found = try #require(disk.recover(knownDurable: 1).ready)
            #expect(found.records == fixture.records)
            // It goes on, in whichever segment, and is read back again.
            var again = WALFixture(wal: found.wal, disk: disk, records: found.records)
            again.append(5...9, bytes: 2000)
            #expect(again.disk.recover(knownDurable: 2).ready?.records == again.records)
        }
    }

    @Test func tornHeaderOfTheFirstSegment() throws {
        var fixture = WALFixture()
        fixture.append(1...1)
        fixture.disk.change(1) { $0 = [UInt8](repeating: 0, count: $0.count) }
        let found = try #require(fixture.disk.recover().ready)
        #expect(found.wal == WAL(identity: .mine, segmentBytes: WAL.small))
        #expect(found.cut == WAL.TornTail(segment: 1, offset: 0))
        check(fixture, .groupsMissing, segment: 1, groups: 1...1, knownDurable: 1)
    }

    @Test func badHeaderWithGroups() {
        for number in UInt64(1)...4 {
            var fixture = sampleLog()
            fixture.disk.change(number) { $0[20] ^= 1 }
            let first = (number - 1) * 4 + 1
            let isFirst = number == 1
            check(
                fixture, .badHeader, segment: number,
                groups: isFirst ? 1...1 : first...first)
        }
    }

    @Test func onlyASegmentThatIsNotTheFirst() {
        var fixture = sampleLog()
        fixture.disk.change(4) { $0 = [UInt8](repeating: 0, count: $0.count) }
        for number in UInt64(1)...3 { fixture.disk.lose(number) }
        #expect(fixture.disk.recover().damage?.reason == .badHeader)
    }

    @Test func foreignClusterOrMember() {
        let fixture = sampleLog()
        for identity in [
            WAL.Identity(cluster: 1, member: 7), WAL.Identity(cluster: 0xC0FFEE, member: 8),
        ] {
            #expect(fixture.disk.recover(identity) == .foreign(.mine))
        }
    }

    @Test func newerFormat() {
        var fixture = sampleLog()
        fixture.disk.change(1) {
            $0[8] = 2
            let checksum = CRC32C.of($0.span.extracting(0..<68))
            $0.replaceSubrange(68..<72, with: withUnsafeBytes(of: checksum) { Array($0) })
        }
        #expect(fixture.disk.recover() == .newerFormat(2))
    }

    @Test func fileShort() {
        var fixture = sampleLog()
        fixture.disk.change(2) { $0.removeLast() }
        #expect(fixture.disk.recover().damage?.reason == .fileShort)
        fixture.disk.change(2) { $0.removeAll() }
        #expect(fixture.disk.recover().damage?.reason == .badHeader)
    }

    @Test func badGroupInTheMiddle() {
        var fixture = sampleLog()
        fixture.disk.change(2) { $0[4096 + 64 + 1000] ^= 0x10 }
        check(fixture, .badGroup, segment: 2, groups: 5...8)
        var last = self.sampleLog()
        last.append(14...15, bytes: 2900)
        last.disk.change(4) { $0[4096 + 64 + 1000] ^= 0x10 }
        check(last, .badGroup, segment: 4, groups: 13...13)
    }

    @Test func badNewestGroupIsATornTailUnlessItWasDurable() throws {
        var fixture = sampleLog()
        fixture.disk.change(4) { $0[4096 + 64 + 1000] ^= 0x10 }
        let found = try #require(fixture.disk.recover(knownDurable: 12).ready)
        #expect(found.records == fixture.records.dropLast())
        #expect(found.cut == WAL.TornTail(segment: 4, offset: 4096, lastIndex: 13))
        check(fixture, .groupsMissing, segment: 4, groups: 13...13, knownDurable: 13)
    }

    @Test func staleContentsOfRecycledSegmentsNeverVerify() throws {
        var fixture = sampleLog()
        let old = fixture.disk.files[2]!.seen
        fixture.release(through: 8)
        var writes: [WAL.Write] = []
        for index in UInt64(14)...17 {
            fixture.wal.append([.sample(index, bytes: 2900)], into: &writes)
        }
        // Segment 5 lies over the old segment 2, whose groups are where its own will be.
        for write in writes {
            fixture.disk.perform([write])
            if case .prepare(let segment, _) = write { fixture.disk.change(segment) { $0 = old } }
        }
        let found = try #require(fixture.disk.recover(knownDurable: 17).ready)
        #expect(found.wal == fixture.wal)
        #expect(found.records.map(\.index) == Array(9...17))
    }

    @Test func payloadThatLooksLikeALogIsNotTakenForOne() throws {
        var fixture = WALFixture()
        fixture.append(1...3)
        let image = Array(fixture.disk.files[1]!.seen[4096..<4096 + 1000])
        fixture.append([.init(kind: 0, term: 1, index: 4, payload: image)])
        var torn = fixture
        let tail = torn.tail(1)
        torn.disk.change(1) { $0[tail] ^= 1 }
        let found = try #require(torn.disk.recover().ready)
        #expect(found.records.count == 3)
        #expect(fixture.disk.recover().ready?.records == fixture.records)
    }

    @Test func wordsForPeople() {
        var fixture = sampleLog()
        fixture.disk.change(2) { $0[4096 + 64 + 1000] ^= 0x10 }
        #expect(
            fixture.disk.recover().damage?.description
                == "WAL segment 2 is corrupt at byte 4096: checksum mismatch in a record group that "
                + "is followed by newer data; groups 5 to 8 are lost, "
                + "entries after index 4 may be lost")
    }

    /// One wrong bit anywhere: nothing that was durable is ever silently missing or different.
    @Test(arguments: [UInt64(1), 2, 3])
    func flippedBits(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed, name: "flips")
        let fixture = sampleLog()
        for _ in 0..<400 {
            var broken = fixture
            let segment = 1 + generator.below(4)
            let place = Int(generator.below(UInt64(WAL.small)))
            broken.disk.change(segment) { $0[place] ^= 1 << UInt8(generator.below(8)) }
            for known in [UInt64(0), 13] {
                switch broken.disk.recover(knownDurable: known) {
                case .ready(_, let records, _):
                    let isTail = segment == 4 && known == 0
                    #expect(
                        records == fixture.records
                            || (isTail && records == fixture.records.dropLast()))
                case .damaged: break
                case .foreign, .newerFormat: Issue.record("a flipped bit was taken at its word")
                }
            }
        }
    }
}

extension WALFixture {
    /// The last byte of the newest group, which is in this segment.
    func tail(_ segment: UInt64) -> Int {
        disk.files[segment]!.seen.lastIndex { $0 != 0 }!
    }
}

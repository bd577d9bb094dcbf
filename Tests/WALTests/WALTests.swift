import Base
import Testing
import WAL

/// What is appended, replaced and released is what is read back.
@Suite struct WALTests {
    /// The one way to look at a log: read back, it says what was written, and goes on the same.
    func check(_ fixture: WALFixture, sourceLocation: SourceLocation = #_sourceLocation) {
        let found = fixture.disk.recover(knownDurable: fixture.wal.lastGroup)
        let expected = WAL.Recovery.ready(fixture.wal, fixture.records, cut: nil)
        #expect(found == expected, sourceLocation: sourceLocation)
    }

    @Test func nothingYet() {
        let fixture = WALFixture()
        check(fixture)
        #expect(fixture.wal.firstIndex == 1)
        #expect(fixture.wal.lastIndex == 0)
    }

    @Test(arguments: [0, 1, 7, 8, 100, 511, 512, 4000])
    func recordsOfAnySize(bytes: Int) {
        var fixture = WALFixture()
        fixture.append(1...3, bytes: bytes)
        fixture.append(4...4, bytes: bytes)
        check(fixture)
        #expect(fixture.wal.lastIndex == 4)
        #expect(fixture.wal.lastGroup >= 2)
    }

    @Test func oneAppendIsOneWriteAndOneSync() {
        var fixture = WALFixture()
        fixture.append(1...1)
        var writes: [WAL.Write] = []
        fixture.wal.append([.sample(2), .sample(3)], into: &writes)
        #expect(writes.count == 2)
        guard case .write(1, let offset, let bytes) = writes[0] else {
            Issue.record("no write")
            return
        }
        #expect(offset % 8 == 0)
        #expect(bytes.count % 8 == 0)
        #expect(writes[1] == .sync(segment: 1))
    }

    @Test func appendOfNothingWritesNothing() {
        var writes: [WAL.Write] = []
        var wal = WAL(identity: .mine)
        wal.append([], into: &writes)
        #expect(writes.isEmpty)
        #expect(wal.lastGroup == 0)
    }

    @Test func rollsToTheNextSegment() {
        var fixture = WALFixture()
        for index in UInt64(1)...20 { fixture.append(index...index, bytes: 2900) }
        #expect(fixture.wal.segments == [1, 2, 3, 4, 5])
        check(fixture)
    }

    @Test func headerIsDurableBeforeTheFirstGroup() {
        var writes: [WAL.Write] = []
        var wal = WAL(identity: .mine, segmentBytes: WAL.small)
        wal.append([.sample(1)], into: &writes)
        #expect(writes.count == 5)
        #expect(writes[0] == .prepare(segment: 1, bytes: WAL.small))
        #expect(writes[2] == .sync(segment: 1))
    }

    @Test func groupThatFillsASegmentToTheLastByte() {
        var fixture = WALFixture()
        let bytes = WAL.small - 4096 - 64 - 24
        fixture.append(1...2, bytes: bytes)
        #expect(fixture.wal.segments == [1, 2])
        check(fixture)
        fixture.append(3...3, bytes: 0)
        #expect(fixture.wal.segments == [1, 2, 3])
        check(fixture)
    }

    @Test func moreThanASegmentBecomesSeveralGroups() {
        var fixture = WALFixture()
        fixture.append(1...50, bytes: 1000)
        #expect(fixture.wal.lastGroup == fixture.wal.segments.last)
        #expect(fixture.wal.segments.count > 3)
        check(fixture)
    }

    @Test func largestRecord() {
        var writes: [WAL.Write] = []
        var wal = WAL(identity: .mine)
        let record = WAL.Record.sample(1, bytes: WAL.Limits.recordBytes)
        wal.append([record], into: &writes)
        var disk = SimulatedDisk(seed: 1)
        disk.perform(writes)
        let found = WAL.recover(identity: .mine, segments: [1], knownDurable: 1) {
            disk.files[$0]!.seen
        }
        #expect(found == .ready(wal, [record], cut: nil))
    }

    @Test func tooLargeARecordIsABug() async {
        await #expect(processExitsWith: .failure) {
            var writes: [WAL.Write] = []
            var wal = WAL(identity: .init(cluster: 1, member: 1))
            let payload = [UInt8](repeating: 0, count: WAL.Limits.recordBytes + 1)
            wal.append([.init(kind: 0, term: 1, index: 1, payload: payload)], into: &writes)
        }
    }

    @Test func gapIsABug() async {
        await #expect(processExitsWith: .failure) {
            var writes: [WAL.Write] = []
            var wal = WAL(identity: .init(cluster: 1, member: 1))
            wal.append([.init(kind: 0, term: 1, index: 2, payload: [])], into: &writes)
        }
    }

    @Test func laterRecordsReplaceFromTheirIndexOn() {
        var fixture = WALFixture()
        fixture.append(1...10)
        fixture.append(6...7, term: 2)
        check(fixture)
        #expect(fixture.wal.lastIndex == 7)
        fixture.append(1...1, term: 3)
        check(fixture)
        fixture.append([.sample(2, term: 3), .sample(3, term: 3), .sample(2, term: 4)])
        check(fixture)
        #expect(fixture.wal.lastIndex == 2)
    }

    @Test func releaseDropsWholeSegmentsOnly() {
        var fixture = WALFixture()
        for index in UInt64(1)...20 { fixture.append(index...index, bytes: 2900) }
        #expect(fixture.release(through: 3).isEmpty)
        #expect(fixture.release(through: 4) == [.drop(segment: 1)])
        #expect(fixture.wal.firstIndex == 5)
        check(fixture)
        #expect(
            fixture.release(through: 1000)
                == [.drop(segment: 2), .drop(segment: 3), .drop(segment: 4)])
        #expect(fixture.wal.segments == [5])
        check(fixture)
    }

    @Test func replacedSegmentsAreReleasedEarly() {
        var fixture = WALFixture()
        for index in UInt64(1)...12 { fixture.append(index...index, bytes: 2900) }
        for index in UInt64(5)...9 { fixture.append(index...index, term: 2, bytes: 2900) }
        #expect(fixture.wal.segments == [1, 2, 3, 4, 5])
        check(fixture)
        #expect(
            fixture.release(through: 4)
                == [.drop(segment: 1), .drop(segment: 2), .drop(segment: 3)])
        #expect(fixture.wal.firstIndex == 5)
        check(fixture)
    }

    @Test func restartVoidsAllBefore() {
        var fixture = WALFixture()
        for index in UInt64(1)...9 { fixture.append(index...index, bytes: 2900) }
        fixture.restart(after: 1000)
        #expect(fixture.wal.firstIndex == 1001)
        #expect(fixture.wal.lastIndex == 1000)
        check(fixture)
        fixture.append(1001...1002, term: 2)
        check(fixture)
        #expect(fixture.release(through: 1000) == [.drop(segment: 1), .drop(segment: 2)])
        check(fixture)
    }

    @Test func freshLogMayRestartFirst() {
        var fixture = WALFixture()
        fixture.restart(after: 5000)
        check(fixture)
        fixture.append(5001...5002)
        check(fixture)
    }

    @Test func recordsBeforeTheCheckpointAreCheckedButNotKept() throws {
        var fixture = WALFixture()
        fixture.append(1...20)
        fixture.append(15...30, term: 2)
        let found = try #require(fixture.disk.recover(after: 17).ready)
        #expect(found.records == fixture.records.filter { $0.index > 17 })
        #expect(found.wal == fixture.wal)
        let none = try #require(fixture.disk.recover(after: 100).ready)
        #expect(none.records.isEmpty)
    }

    @Test func goesOnAfterItWasReadBack() throws {
        var fixture = WALFixture()
        for round in UInt64(0)..<20 {
            fixture.append(round * 3 + 1...round * 3 + 3, bytes: 700)
            fixture.wal = try #require(fixture.disk.recover().ready).wal
        }
        check(fixture)
    }

    @Test func loadErrorsPassThrough() {
        struct Unreadable: Error {}
        #expect(throws: Unreadable.self) {
            try WAL.recover(identity: .mine, segments: [1], knownDurable: 0) {
                (_: UInt64) throws(Unreadable) -> [UInt8] in throw Unreadable()
            }
        }
    }
}

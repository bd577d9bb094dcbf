import Base
import Testing
import WAL

/// What is appended, replaced and released is what is read back.
@Suite struct WALTests {
    /// The one way to look at a log: read back, it says what was written, and goes on the same.
    func check(_ notebook: Notebook, sourceLocation: SourceLocation = #_sourceLocation) {
        let found = notebook.disk.recover(knownDurable: notebook.wal.lastGroup)
        let expected = WAL.Recovery.ready(notebook.wal, notebook.records, cut: nil)
        #expect(found == expected, sourceLocation: sourceLocation)
    }

    @Test func nothingYet() {
        let notebook = Notebook()
        check(notebook)
        #expect(notebook.wal.firstIndex == 1)
        #expect(notebook.wal.lastIndex == 0)
    }

    @Test(arguments: [0, 1, 7, 8, 100, 511, 512, 4000])
    func recordsOfAnySize(bytes: Int) {
        var notebook = Notebook()
        notebook.append(1...3, bytes: bytes)
        notebook.append(4...4, bytes: bytes)
        check(notebook)
        #expect(notebook.wal.lastIndex == 4)
        #expect(notebook.wal.lastGroup >= 2)
    }

    @Test func oneAppendIsOneWriteAndOneSync() {
        var notebook = Notebook()
        notebook.append(1...1)
        var writes: [WAL.Write] = []
        notebook.wal.append([.sample(2), .sample(3)], into: &writes)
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
        var notebook = Notebook()
        for index in UInt64(1)...20 { notebook.append(index...index, bytes: 2900) }
        #expect(notebook.wal.segments == [1, 2, 3, 4, 5])
        check(notebook)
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
        var notebook = Notebook()
        let bytes = WAL.small - 4096 - 64 - 24
        notebook.append(1...2, bytes: bytes)
        #expect(notebook.wal.segments == [1, 2])
        check(notebook)
        notebook.append(3...3, bytes: 0)
        #expect(notebook.wal.segments == [1, 2, 3])
        check(notebook)
    }

    @Test func moreThanASegmentBecomesSeveralGroups() {
        var notebook = Notebook()
        notebook.append(1...50, bytes: 1000)
        #expect(notebook.wal.lastGroup == notebook.wal.segments.last)
        #expect(notebook.wal.segments.count > 3)
        check(notebook)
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
        var notebook = Notebook()
        notebook.append(1...10)
        notebook.append(6...7, term: 2)
        check(notebook)
        #expect(notebook.wal.lastIndex == 7)
        notebook.append(1...1, term: 3)
        check(notebook)
        notebook.append([.sample(2, term: 3), .sample(3, term: 3), .sample(2, term: 4)])
        check(notebook)
        #expect(notebook.wal.lastIndex == 2)
    }

    @Test func releaseDropsWholeSegmentsOnly() {
        var notebook = Notebook()
        for index in UInt64(1)...20 { notebook.append(index...index, bytes: 2900) }
        #expect(notebook.release(through: 3).isEmpty)
        #expect(notebook.release(through: 4) == [.drop(segment: 1)])
        #expect(notebook.wal.firstIndex == 5)
        check(notebook)
        #expect(
            notebook.release(through: 1000)
                == [.drop(segment: 2), .drop(segment: 3), .drop(segment: 4)])
        #expect(notebook.wal.segments == [5])
        check(notebook)
    }

    @Test func replacedSegmentsAreReleasedEarly() {
        var notebook = Notebook()
        for index in UInt64(1)...12 { notebook.append(index...index, bytes: 2900) }
        for index in UInt64(5)...9 { notebook.append(index...index, term: 2, bytes: 2900) }
        #expect(notebook.wal.segments == [1, 2, 3, 4, 5])
        check(notebook)
        #expect(
            notebook.release(through: 4)
                == [.drop(segment: 1), .drop(segment: 2), .drop(segment: 3)])
        #expect(notebook.wal.firstIndex == 5)
        check(notebook)
    }

    @Test func restartVoidsAllBefore() {
        var notebook = Notebook()
        for index in UInt64(1)...9 { notebook.append(index...index, bytes: 2900) }
        notebook.restart(after: 1000)
        #expect(notebook.wal.firstIndex == 1001)
        #expect(notebook.wal.lastIndex == 1000)
        check(notebook)
        notebook.append(1001...1002, term: 2)
        check(notebook)
        #expect(notebook.release(through: 1000) == [.drop(segment: 1), .drop(segment: 2)])
        check(notebook)
    }

    @Test func freshLogMayRestartFirst() {
        var notebook = Notebook()
        notebook.restart(after: 5000)
        check(notebook)
        notebook.append(5001...5002)
        check(notebook)
    }

    @Test func recordsBeforeTheCheckpointAreCheckedButNotKept() throws {
        var notebook = Notebook()
        notebook.append(1...20)
        notebook.append(15...30, term: 2)
        let found = try #require(notebook.disk.recover(after: 17).ready)
        #expect(found.records == notebook.records.filter { $0.index > 17 })
        #expect(found.wal == notebook.wal)
        let none = try #require(notebook.disk.recover(after: 100).ready)
        #expect(none.records.isEmpty)
    }

    @Test func goesOnAfterItWasReadBack() throws {
        var notebook = Notebook()
        for round in UInt64(0)..<20 {
            notebook.append(round * 3 + 1...round * 3 + 3, bytes: 700)
            notebook.wal = try #require(notebook.disk.recover().ready).wal
        }
        check(notebook)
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

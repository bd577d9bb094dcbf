import Base
import Glibc
import MVCC
import Testing

@testable import Disk

/// Deleting and compacting frees space in a database file that cannot grow much.
@Suite struct FreedSpaceTests {
    let scratch = Scratch()

    private func fill(_ counting: inout Counting, keys: Int, valueBytes: Int) throws {
        let value = [UInt8](repeating: 7, count: valueBytes)
        for number in 0..<keys {
            let key = Array("key \(100_000 + number)".utf8)
            try counting.state.put(key: key.span, value: value.span)
        }
        try counting.checkpoint()
    }

    private func allocatedBytes() -> Int {
        var status = stat()
        return stat("\(scratch.path)/state", &status) == 0 ? status.st_blocks * 512 : -1
    }

    @Test(arguments: [(60, 100_000), (1_500, 3_900), (5_000, 900)])
    func aDeletionThatDoesNotFitIsWrittenWithItsCompaction(keys: Int, valueBytes: Int) throws {
        var counting = try Counting(Engine(scratch.path, mapBytes: 10 << 20))
        try fill(&counting, keys: keys, valueBytes: valueBytes)
        let full = counting.view.usedBytes
        try counting.state.delete(.all)
        let deletion = counting.state.freeze()
        #expect(throws: DiskFailure.self) { try counting.engine.commit(deletion) }
        let backup = try counting.engine.snapshot(with: deletion).tables
        #expect(MVCC(tables: backup).keyCount == 0 && Audit(of: backup, limit: 3).faults == [])

        counting.engine.releaseFreePages()
        try counting.state.compact(to: counting.state.revision)
        try counting.engine.commit(counting.state.freeze(again: true))
        try counting.view.renew()
        #expect(counting.view.usedBytes < full / 5)
        #expect(Audit(of: counting.view, limit: 3).faults == [])
    }

    @Test func compactingToADeletionRemovesTheDeletedValues() throws {
        var counting = try Counting(Engine(scratch.path))
        try fill(&counting, keys: 40, valueBytes: 100_000)
        try counting.state.delete(.all)
        try counting.checkpoint()
        #expect(counting.view.usedBytes > 4_000_000)
        try counting.state.compact(to: counting.state.revision)
        #expect(counting.state.awaitsRemoval)
        try counting.checkpoint()
        #expect(counting.view.usedBytes < 200_000 && !counting.state.awaitsRemoval)
        #expect(Audit(of: counting.view, limit: 3).faults == [])
    }

    @Test func freePagesGoBackToTheFileSystemOnceNoViewSeesThem() throws {
        var counting = try Counting(Engine(scratch.path))
        try fill(&counting, keys: 40, valueBytes: 100_000)
        var old: LMDBTables? = try counting.engine.tables()
        old?.isVerifying = true
        try counting.state.delete(.all)
        try counting.state.compact(to: counting.state.revision)
        try counting.checkpoint()
        counting.engine.releaseFreePages()
        #expect(Audit(of: try #require(old), limit: 3).keys == 40 && old?.damage == 0)
        #expect(allocatedBytes() > 4_000_000)

        old = nil
        counting.engine.releaseFreePages()
        #expect(allocatedBytes() < 1_000_000)
        try fill(&counting, keys: 40, valueBytes: 100_000)
        let audit = Audit(of: counting.view, limit: 3)
        #expect(audit.keys == 40 && audit.faults == [])
    }
}

import Base
import MVCC
import Testing
import Wire

@testable import Store

/// Writes that are scattered over many keys wait for one another before a checkpoint takes them.
@Suite struct GatherTests {
    private static let keys = 5_000
    private static let checkpoint = 30_000
    /// So many small writes make a checkpoint due.
    private static let usual = 150...300

    /// A leader with many keys, all of them in the tables.
    private func office(buffer: Int = 1 << 20, quota: UInt64 = 0) -> Office {
        var settings = Store::Settings(checkpointBytes: Self.checkpoint)
        settings.writeBuffer = buffer
        settings.quotaBytes = quota
        let office = Office(settings: settings)
        office.lead()
        for first in stride(from: 0, to: Self.keys, by: 100) {
            let puts = (first..<first + 100).map {
                Wire::Operation(operation: .put(PutRequest(key: Array(key($0).utf8), value: [1])))
            }
            office.ask(.txn, TxnRequest(success: puts).encoded)
            office.finishAll()
        }
        rest(office)
        #expect(office.count(.current) == Self.keys)
        return office
    }

    private func key(_ number: Int) -> String { "key \(10_000 + number % Self.keys)" }

    private func rest(_ office: Office) {
        for _ in 0..<3 {
            office.pass(1_000)
            office.finishAll()
        }
    }

    /// Puts keys that are `step` apart until a checkpoint is asked for, or there were `limit`; how many.
    @discardableResult
    private func write(
        _ office: Office, step: Int = 1_237, limit: Int = keys, value: String = "v"
    ) -> Int {
        var count = 0
        while office.stateJobs.isEmpty, count < limit {
            office.put(key(count * step), value)
            while office.finishLogJob() {}
            count += 1
        }
        return count
    }

    @Test func untilTheyAreAShareOfTheKeys() {
        let share = Self.keys / MVCC::Limits.keysPerWrite
        #expect((share...share + Self.usual.upperBound).contains(write(office())))
    }

    @Test func notThoseThatLieSideBySide() {
        #expect(Self.usual.contains(write(office(), step: 1)))
    }

    @Test func notThoseThatFillPagesByThemselves() {
        let value = String(repeating: "v", count: MVCC::Limits.smallWrite)
        #expect(write(office(), value: value) <= Self.checkpoint / value.count + 1)
    }

    @Test(arguments: [0, 3 * checkpoint + 2_000]) func noMoreThanTheBufferHolds(_ buffer: Int) {
        let office = office(buffer: buffer)
        write(office)
        let most = max(buffer, Self.checkpoint)
        #expect((most - 3_000...most + 3_000).contains(office.store.mvcc.frozenBytes))
    }

    @Test func notNearTheQuota() {
        let office = office(quota: 1 << 30)
        office.store.process.stateBytes = 1 << 30 - Int64(3 * Self.checkpoint)
        #expect(Self.usual.contains(write(office)))
    }

    @Test(arguments: [false, true]) func onlyWithRoomForAllPagesTwice(_ hasRoom: Bool) {
        let office = office()
        office.store.process.stateBytes = 1 << 30
        office.store.process.fileBytes = 1 << 30
        office.store.process.freeBytes = hasRoom ? 2 << 30 : 1 << 30
        #expect(Self.usual.contains(write(office)) != hasRoom)
    }

    @Test func notForLongThoughMoreTrickleIn() {
        let office = office()
        let began = office.store.checkpointing.began
        #expect(write(office, limit: 400) == 400)
        while office.stateJobs.isEmpty {
            office.pass(500)
            write(office, limit: 1)
        }
        let waited = office.now.since(began)
        #expect(waited >= Store::Limits.gatherTime && waited <= .seconds(31))
    }

    @Test func notWhenNoMoreCome() {
        let office = office()
        #expect(write(office, limit: 400) == 400)
        rest(office)
        #expect(office.store.mvcc.overlayBytes == 0)
    }

    /// What was compacted leaves with the checkpoint that comes anyway.
    @Test func compactionDoesNotCutItShort() {
        let office = office()
        write(office, limit: 400)
        office.ask(.compact, CompactRequest(revision: office.store.revision.rawValue).encoded)
        office.finishAll()
        office.pass(300)
        #expect(office.stateJobs.isEmpty && office.store.mvcc.awaitsRemoval)
        // Each takes a bounded part.
        for _ in 0..<2 { rest(office) }
        #expect(!office.store.mvcc.awaitsRemoval)
    }

    /// Else no writes would get far enough to be gathered again.
    @Test func asManyMayComeWhileTheyAreWritten() {
        let office = office()
        office.isStateSlow = true
        let count = write(office)
        let streams = (0..<count * 9 / 10).map { number in
            defer { while office.finishLogJob() {} }
            return office.put(key(number), "w")
        }
        #expect(office.store.checkpointing.speed > 0 && office.store.writesDue == .zero)
        #expect(office.types(streams[streams.count - 1]) == [.response])
    }

    @Test func aRecordingKnowsTheBuffer() throws {
        var settings = Store::Settings()
        settings.writeBuffer = 1 << 30
        let recording = try Recording(Office(settings: settings).store.recording)
        #expect(recording.head.settings == settings)
    }
}

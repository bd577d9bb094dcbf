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
    private func node(buffer: Int = 1 << 20, quota: UInt64 = 0) -> TestMember {
        var settings = Store::Settings(checkpointBytes: Self.checkpoint)
        settings.writeBuffer = buffer
        settings.quotaBytes = quota
        let node = TestMember(settings: settings)
        node.becomeLeader()
        for first in stride(from: 0, to: Self.keys, by: 100) {
            let puts = (first..<first + 100).map {
                Wire::Operation(operation: .put(PutRequest(key: Array(key($0).utf8), value: [1])))
            }
            node.sendRequest(.txn, TxnRequest(success: puts).encoded)
            node.finishAll()
        }
        rest(node)
        #expect(node.count(.current) == Self.keys)
        return node
    }

    private func key(_ number: Int) -> String { "key \(10_000 + number % Self.keys)" }

    private func rest(_ node: TestMember) {
        for _ in 0..<3 {
            node.advance(1_000)
            node.finishAll()
        }
    }

    /// Puts keys that are `step` apart until a checkpoint is asked for, or there were `limit`; how many.
    @discardableResult
    private func write(
        _ node: TestMember, step: Int = 1_237, limit: Int = keys, value: String = "v"
    ) -> Int {
        var count = 0
        while node.stateJobs.isEmpty, count < limit {
            node.put(key(count * step), value)
            while node.finishLogJob() {}
            count += 1
        }
        return count
    }

    @Test func untilTheyAreAShareOfTheKeys() {
        let share = Self.keys / MVCC::Limits.keysPerWrite
        #expect((share...share + Self.usual.upperBound).contains(write(node())))
    }

    @Test func notThoseThatLieSideBySide() {
        #expect(Self.usual.contains(write(node(), step: 1)))
    }

    @Test func notThoseThatFillPagesByThemselves() {
        let value = String(repeating: "v", count: MVCC::Limits.smallWrite)
        #expect(write(node(), value: value) <= Self.checkpoint / value.count + 1)
    }

    @Test(arguments: [0, 3 * checkpoint + 2_000]) func noMoreThanTheBufferHolds(_ buffer: Int) {
        let node = node(buffer: buffer)
        write(node)
        let most = max(buffer, Self.checkpoint)
        #expect((most - 3_000...most + 3_000).contains(node.store.mvcc.frozenBytes))
    }

    @Test func notNearTheQuota() {
        let node = node(quota: 1 << 30)
        node.store.process.stateBytes = 1 << 30 - Int64(3 * Self.checkpoint)
        #expect(Self.usual.contains(write(node)))
    }

    @Test(arguments: [false, true]) func onlyWithRoomForAllPagesTwice(_ hasRoom: Bool) {
        let node = node()
        node.store.process.stateBytes = 1 << 30
        node.store.process.fileBytes = 1 << 30
        node.store.process.freeBytes = hasRoom ? 2 << 30 : 1 << 30
        #expect(Self.usual.contains(write(node)) != hasRoom)
    }

    @Test func notForLongThoughMoreTrickleIn() {
        let node = node()
        let began = node.store.checkpointing.began
        #expect(write(node, limit: 400) == 400)
        while node.stateJobs.isEmpty {
            node.advance(500)
            write(node, limit: 1)
        }
        let waited = node.now.since(began)
        #expect(waited >= Store::Limits.gatherTime && waited <= .seconds(31))
    }

    @Test func notWhenNoMoreCome() {
        let node = node()
        #expect(write(node, limit: 400) == 400)
        rest(node)
        #expect(node.store.mvcc.overlayBytes == 0)
    }

    /// What was compacted leaves with the checkpoint that comes anyway.
    @Test func compactionDoesNotCutItShort() {
        let node = node()
        write(node, limit: 400)
        node.sendRequest(.compact, CompactRequest(revision: node.store.revision.rawValue).encoded)
        node.finishAll()
        node.advance(300)
        #expect(node.stateJobs.isEmpty && node.store.mvcc.awaitsRemoval)
        // Each takes a bounded part.
        for _ in 0..<2 { rest(node) }
        #expect(!node.store.mvcc.awaitsRemoval)
    }

    /// Else no writes would get far enough to be gathered again.
    @Test func asManyMayComeWhileTheyAreWritten() {
        let node = node()
        node.isStateSlow = true
        let count = write(node)
        let streams = (0..<count * 9 / 10).map { number in
            defer { while node.finishLogJob() {} }
            return node.put(key(number), "w")
        }
        #expect(node.store.checkpointing.speed > 0 && node.store.writesDue == .zero)
        #expect(node.types(streams[streams.count - 1]) == [.response])
    }

    @Test func aRecordingKnowsTheBuffer() throws {
        var settings = Store::Settings()
        settings.writeBuffer = 1 << 30
        let recording = try Recording(TestMember(settings: settings).store.recording)
        #expect(recording.head.settings == settings)
    }
}

import Base
import Testing
import Wire

@testable import Store

/// Backups that must wait for the disk.
@Suite struct BackupWaitTests {
    private func parts(_ node: TestMember, _ stream: UInt32) throws -> [BackupResponse] {
        try node.frames(stream).map { try BackupResponse(decoding: $0.body.span) }
    }

    /// The reader is not blamed, and hears that it waits.
    @Test func aSlowDiskIsWaitedFor() throws {
        let node = TestMember()
        node.becomeLeader()
        node.put("a", "1")
        while node.finishLogJob() {}
        let stream = node.sendRequest(.backup, BackupRequest(serializable: true).encoded)
        for _ in 0..<300 {
            node.advance(1_000)
            while node.finishLogJob() {}
        }
        let waits = try parts(node, stream)
        #expect(node.types(stream).allSatisfy { $0 == .stream } && waits.count == 60)
        #expect(waits.allSatisfy { $0.waiting.contains("'m1' is writing") && $0.records.isEmpty })
        for _ in 0..<10 { node.finishAll() }
        let all = try parts(node, stream)
        #expect(node.types(stream).last == .response)
        #expect(all.last?.parts == UInt64(all.count { !$0.records.isEmpty }))
        #expect(all.count { $0.head != nil } == 1)
    }

    @Test func aFullDiskIsNamed() throws {
        let node = TestMember()
        node.becomeLeader()
        for _ in 0..<30 {
            node.advance(100)
            node.finishAll()
        }
        node.store.process.freeBytes = 1_000
        node.put("a", "1")
        for _ in 0..<30 {
            node.advance(100)
            while node.finishLogJob() {}
        }
        #expect(node.store.hasAlarm(.disk))
        let stream = node.sendRequest(.backup, BackupRequest(serializable: true).encoded)
        for _ in 0..<70 {
            node.advance(1_000)
            while node.finishLogJob() {}
        }
        #expect(try node.code(stream) == .noSpace)
        #expect(try node.errorMessage(stream).contains("back up another member"))
    }
}

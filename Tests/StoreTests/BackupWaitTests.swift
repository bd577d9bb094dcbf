import Base
import Testing
import Wire

@testable import Store

/// Backups that must wait for the disk.
@Suite struct BackupWaitTests {
    private func parts(_ office: Office, _ stream: UInt32) throws -> [BackupResponse] {
        try office.frames(stream).map { try BackupResponse(decoding: $0.body.span) }
    }

    /// The reader is not blamed, and hears that it waits.
    @Test func aSlowDiskIsWaitedFor() throws {
        let office = Office()
        office.lead()
        office.put("a", "1")
        while office.finishLogJob() {}
        let stream = office.ask(.backup, BackupRequest(serializable: true).encoded)
        for _ in 0..<300 {
            office.pass(1_000)
            while office.finishLogJob() {}
        }
        let waits = try parts(office, stream)
        #expect(office.types(stream).allSatisfy { $0 == .stream } && waits.count == 60)
        #expect(waits.allSatisfy { $0.waiting.contains("'m1' is writing") && $0.records.isEmpty })
        for _ in 0..<10 { office.finishAll() }
        let all = try parts(office, stream)
        #expect(office.types(stream).last == .response)
        #expect(all.last?.parts == UInt64(all.count { !$0.records.isEmpty }))
        #expect(all.count { $0.head != nil } == 1)
    }

    @Test func aFullDiskIsNamed() throws {
        let office = Office()
        office.lead()
        for _ in 0..<30 {
            office.pass(100)
            office.finishAll()
        }
        office.store.process.freeBytes = 1_000
        office.put("a", "1")
        for _ in 0..<30 {
            office.pass(100)
            while office.finishLogJob() {}
        }
        #expect(office.store.hasAlarm(.disk))
        let stream = office.ask(.backup, BackupRequest(serializable: true).encoded)
        for _ in 0..<70 {
            office.pass(1_000)
            while office.finishLogJob() {}
        }
        #expect(try office.code(stream) == .noSpace)
        #expect(try office.words(stream).contains("back up another member"))
    }
}

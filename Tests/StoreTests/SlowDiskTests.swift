import Base
import MVCC
import Testing
import WAL
import Wire

@testable import Store

/// Disks that write checkpoints more slowly than clients write.
@Suite struct SlowDiskTests {
    private static let checkpoint = 20_000

    private var settings: Store::Settings {
        var settings = Store::Settings(checkpointBytes: Self.checkpoint)
        settings.proposalTimeout = .seconds(600)
        return settings
    }

    private func value(_ bytes: Int) -> String { String(repeating: "v", count: bytes) }

    /// Writes until a checkpoint is under way; nothing else waits.
    private func begin(_ office: Office) {
        var number = 0
        while office.stateJobs.isEmpty {
            office.put("key \(number)", value(500))
            while office.finishLogJob() {}
            number += 1
        }
    }

    /// A leader that writes a checkpoint, on a disk that takes some 20 KB a second.
    private func busy() -> Office {
        let office = Office(settings: settings)
        office.lead()
        for isFirst in [true, false] {
            office.isStateSlow = true
            begin(office)
            guard isFirst else { break }
            office.pass(1_000)
            office.isStateSlow = false
            office.finishAll()
        }
        return office
    }

    /// On a full disk, drops overtake the write that begins a segment.
    @Test func aSegmentStaysUntilTheNextOneIsThere() {
        var settings = settings
        settings.trailingLogBytes = 0
        let office = Office(settings: settings)
        office.store.journal = WAL(
            identity: office.store.journal.identity, segmentBytes: 16_384)
        office.lead()
        office.isStateSlow = true
        begin(office)
        let newest = office.store.journal.newestSegment
        office.put("long", value(12_000))
        #expect(newest > 1 && office.store.journal.newestSegment == newest + 1)
        office.isStateSlow = false
        office.finishStateJob()
        #expect(office.store.journal.segments == [newest, newest + 1])
        office.finishLogJob()
        #expect(office.store.journal.segments == [newest + 1])
    }

    /// What replaces records may reach back into any segment.
    @Test func allSegmentsStayWhileRecordsAreReplaced() {
        var settings = settings
        settings.trailingLogBytes = 0
        let street = Street(3, settings: settings)
        for office in street.offices {
            office.store.journal = WAL(
                identity: office.store.journal.identity, segmentBytes: 16_384)
        }
        let old = street.elect()
        old.isStateSlow = true
        for number in 0..<200 where old.store.journal.newestSegment < 2 || old.stateJobs.isEmpty {
            old.put("key \(number)", value(10_000))
            street.pass(Street.unhurried)
        }
        street.cutOff = [old.id]
        old.put("lost", value(500))
        _ = street.elect()
        street.cutOff = []
        street.stalled = [old.id]
        for _ in 0..<40 where old.store.persistence.inFlight == nil {
            old.finishLogJob()
            street.pass(50)
        }
        let segments = old.store.journal.segments
        old.isStateSlow = false
        old.finishStateJob()
        #expect(segments.count > 1 && old.store.journal.segments == segments)
        while old.finishLogJob() {}
        #expect(old.store.journal.segments[0] > segments[0])
    }

    @Test func slowWritesDownAndNeverStopThem() throws {
        let office = busy()
        let streams = (0..<200).map { number in
            let stream = office.put("key \(number)", value(500))
            while office.finishLogJob() {}
            return stream
        }
        let waiting = streams.count { office.frames($0).isEmpty }
        #expect(waiting > 50 && waiting < 190)
        #expect(office.store.mvcc.overlayBytes < 3 * Self.checkpoint)
        // Reads do not wait with them.
        #expect(try office.get("key 0", serializable: false) != nil)
        for _ in 0..<40 {
            office.pass(1_000)
            while office.finishLogJob() {}
        }
        #expect(streams.allSatisfy { office.types($0) == [.response] })
        #expect(office.stateJobs.count == 1)
    }

    /// Who would wait long is told to come back.
    @Test func letInWhatTheyCanTake() throws {
        let office = busy()
        let size = 1 << 20
        let streams = (0..<8).map { _ in
            let stream = office.put("large", value(size))
            while office.finishLogJob() {}
            return stream
        }
        #expect(office.types(streams[0]) == [.response])
        let refused = try streams.filter { !office.frames($0).isEmpty }.dropFirst().map(office.code)
        #expect(refused.count >= 2 && refused.allSatisfy { $0 == .overloaded })
        let rest = streams.count { office.frames($0).isEmpty }
        #expect(rest * size <= Store::Limits.awaitingDisk)
    }

    @Test func ofAFollowerHoldUpNobodyElse() throws {
        let street = Street(3, settings: settings)
        let leader = street.elect()
        let slow = try #require(street.offices.first { $0.id != leader.id })
        slow.isStateSlow = true
        var waits = 0
        for number in 0..<1_500 {
            let stream = leader.put("key \(number)", value(500))
            street.settle()
            if leader.types(stream).isEmpty {
                waits += 1
                street.pass(Street.unhurried)
            }
            #expect(leader.types(stream) == [.response])
        }
        #expect(waits == 1, "the spare member stands in, and stays")
        let most = Store::Limits.mostCheckpoints * Self.checkpoint
        #expect(slow.store.mvcc.overlayBytes >= most)
        #expect(slow.store.mvcc.overlayBytes < most + Self.checkpoint)
        #expect(slow.store.mvcc.mark.index < leader.store.mvcc.mark.index)
        slow.isStateSlow = false
        for _ in 0..<60 { street.pass(50) }
        #expect(Set(street.offices.map(\.store.digest)).count == 1)
    }
}

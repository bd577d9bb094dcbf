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
    private func begin(_ node: TestMember) {
        var number = 0
        while node.stateJobs.isEmpty {
            node.put("key \(number)", value(500))
            while node.finishLogJob() {}
            number += 1
        }
    }

    /// A leader that writes a checkpoint, on a disk that takes some 20 KB a second.
    private func busy() -> TestMember {
        let node = TestMember(settings: settings)
        node.becomeLeader()
        for isFirst in [true, false] {
            node.isStateSlow = true
            begin(node)
            guard isFirst else { break }
            node.advance(1_000)
            node.isStateSlow = false
            node.finishAll()
        }
        return node
    }

    /// On a full disk, drops overtake the write that begins a segment.
    @Test func aSegmentStaysUntilTheNextOneIsThere() {
        var settings = settings
        settings.trailingLogBytes = 0
        let node = TestMember(settings: settings)
        node.store.wal = WAL(
            identity: node.store.wal.identity, segmentBytes: 16_384)
        node.becomeLeader()
        node.isStateSlow = true
        begin(node)
        let newest = node.store.wal.newestSegment
        node.put("long", value(12_000))
        #expect(newest > 1 && node.store.wal.newestSegment == newest + 1)
        node.isStateSlow = false
        node.finishStateJob()
        #expect(node.store.wal.segments == [newest, newest + 1])
        node.finishLogJob()
        #expect(node.store.wal.segments == [newest + 1])
    }

    /// What replaces records may reach back into any segment.
    @Test func allSegmentsStayWhileRecordsAreReplaced() {
        var settings = settings
        settings.trailingLogBytes = 0
        let cluster = TestCluster(3, settings: settings)
        for node in cluster.nodes {
            node.store.wal = WAL(
                identity: node.store.wal.identity, segmentBytes: 16_384)
        }
        let old = cluster.elect()
        old.isStateSlow = true
        for number in 0..<200 where old.store.wal.newestSegment < 2 || old.stateJobs.isEmpty {
            old.put("key \(number)", value(10_000))
            cluster.advance(TestCluster.unhurried)
        }
        cluster.partitioned = [old.id]
        old.put("lost", value(500))
        _ = cluster.elect()
        cluster.partitioned = []
        cluster.stalled = [old.id]
        for _ in 0..<40 where old.store.persistence.inFlight == nil {
            old.finishLogJob()
            cluster.advance(50)
        }
        let segments = old.store.wal.segments
        old.isStateSlow = false
        old.finishStateJob()
        #expect(segments.count > 1 && old.store.wal.segments == segments)
        while old.finishLogJob() {}
        #expect(old.store.wal.segments[0] > segments[0])
    }

    @Test func slowWritesDownAndNeverStopThem() throws {
        let node = busy()
        let streams = (0..<200).map { number in
            let stream = node.put("key \(number)", value(500))
            while node.finishLogJob() {}
            return stream
        }
        let waiting = streams.count { node.frames($0).isEmpty }
        #expect(waiting > 50 && waiting < 190)
        #expect(node.store.mvcc.overlayBytes < 3 * Self.checkpoint)
        // Reads do not wait with them.
        #expect(try node.get("key 0", serializable: false) != nil)
        for _ in 0..<40 {
            node.advance(1_000)
            while node.finishLogJob() {}
        }
        #expect(streams.allSatisfy { node.types($0) == [.response] })
        #expect(node.stateJobs.count == 1)
    }

    /// Who would wait long is told to come back.
    @Test func letInWhatTheyCanTake() throws {
        let node = busy()
        let size = 1 << 20
        let streams = (0..<8).map { _ in
            let stream = node.put("large", value(size))
            while node.finishLogJob() {}
            return stream
        }
        #expect(node.types(streams[0]) == [.response])
        let refused = try streams.filter { !node.frames($0).isEmpty }.dropFirst().map(node.code)
        #expect(refused.count >= 2 && refused.allSatisfy { $0 == .overloaded })
        let rest = streams.count { node.frames($0).isEmpty }
        #expect(rest * size <= Store::Limits.awaitingDisk)
    }

    @Test func ofAFollowerHoldUpNobodyElse() throws {
        let cluster = TestCluster(3, settings: settings)
        let leader = cluster.elect()
        let slow = try #require(cluster.nodes.first { $0.id != leader.id })
        slow.isStateSlow = true
        var waits = 0
        for number in 0..<1_500 {
            let stream = leader.put("key \(number)", value(500))
            cluster.settle()
            if leader.types(stream).isEmpty {
                waits += 1
                cluster.advance(TestCluster.unhurried)
            }
            #expect(leader.types(stream) == [.response])
        }
        #expect(waits == 1, "the spare member stands in, and stays")
        let most = Store::Limits.mostCheckpoints * Self.checkpoint
        #expect(slow.store.mvcc.overlayBytes >= most)
        #expect(slow.store.mvcc.overlayBytes < most + Self.checkpoint)
        #expect(slow.store.mvcc.mark.index < leader.store.mvcc.mark.index)
        slow.isStateSlow = false
        for _ in 0..<60 { cluster.advance(50) }
        #expect(Set(cluster.nodes.map(\.store.digest)).count == 1)
    }
}

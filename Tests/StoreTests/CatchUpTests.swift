import Base
import Raft
import Testing

@testable import Store

/// A member is given a snapshot that takes seconds, while writes go on.
@Suite struct CatchUpTests {
    private struct Fixture {
        let cluster: TestCluster
        let leader: TestMember
        let away: TestMember

        init(room: Int) {
            var settings = Store::Settings(
                checkpointBytes: 2_000, trailingLogBytes: 0, snapshotRate: 5_000)
            settings.catchUpBytes = room
            cluster = TestCluster(3, settings: settings)
            for node in cluster.nodes { node.recordsPerPart = 10 }
            leader = cluster.settled()
            away = cluster.others(than: leader)[0]
            cluster.partitioned = [away.id]
            write(turns: 20)
            cluster.partitioned = []
        }

        /// Each turn takes 50 ms.
        func write(turns: Int) {
            for turn in 0..<turns {
                for number in 0..<5 { leader.put("k\(turn % 20) \(number)", "value \(turn)") }
                cluster.advance(50)
            }
        }

        /// Runs until part of the snapshot has arrived and the leader has made newer checkpoints;
        /// returns the snapshot's index.
        func begin() throws -> UInt64 {
            write(turns: 15)
            let index = try #require(away.store.transfers.incoming).mark.index.rawValue
            #expect(leader.store.checkpointing.durable > index)
            #expect(leader.store.checkpointing.reaches(back: index))
            return index
        }
    }

    @Test func oneSnapshotIsEnough() throws {
        let scene = Fixture(room: 1 << 20)
        let index = try scene.begin()
        scene.write(turns: 200)
        scene.cluster.advance(50)
        #expect(scene.away.store.appliedIndex == scene.leader.store.appliedIndex)
        #expect(scene.away.store.metrics.snapshotsReceived == 1)
        #expect(!scene.leader.store.checkpointing.reaches(back: index))
    }

    @Test func theLogThatIsKeptHasItsBound() {
        let scene = Fixture(room: 1_000)
        scene.write(turns: 200)
        #expect(scene.away.store.appliedIndex < scene.leader.store.appliedIndex)
        #expect(scene.leader.notices.contains { $0.contains("needs another snapshot") })
    }

    @Test func theLogGoesWithWhoVanishes() throws {
        let scene = Fixture(room: 1 << 20)
        let index = try scene.begin()
        scene.cluster.partitioned = [scene.away.id]
        for _ in 0...Store::Limits.transferTimeout.nanoseconds / 50_000_000 + 2 {
            scene.cluster.advance(50)
        }
        #expect(scene.leader.store.catchUp.held == nil)
        #expect(!scene.leader.store.checkpointing.reaches(back: index))
    }

    @Test func aDiskThatFillsKeepsNothing() throws {
        let scene = Fixture(room: 1 << 20)
        let index = try scene.begin()
        scene.leader.store.process.freeBytes = Int64(scene.leader.store.settings.spaceFloor) + 1
        scene.cluster.advance(50)
        #expect(!scene.leader.store.checkpointing.reaches(back: index))
        #expect(scene.leader.notices.contains { $0.contains("nearly full disk") })
    }
}

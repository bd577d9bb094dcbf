import Base
import MVCC
import Raft
import Testing
import WAL
import Wire

@testable import Store

/// When what is read again, how fast, and what follows from damage.
@Suite struct ScrubbingTests {
    private func node(_ rate: UInt64 = 1 << 20) -> TestMember {
        let node = TestMember(settings: .init(scrub: .bytesPerSecond(rate)))
        node.becomeLeader()
        return node
    }

    /// The next part that is wanted, if it is wanted within a time.
    private func job(_ node: TestMember, within seconds: UInt64 = 100) -> ScrubJob? {
        for _ in 0..<seconds * 2 {
            if let job = node.scrubs.popLast() { return job }
            node.advance(500)
        }
        return nil
    }

    private func answer(
        _ node: TestMember, _ job: ScrubJob, _ found: ScrubResult = .init(bytes: 1000, checked: 1)
    ) {
        switch job {
        case .log: node.step(.scrubbed(found, .log(next: nil)))
        case .state: node.step(.scrubbed(found, .state(next: [])))
        }
    }

    @Test func goesThroughLogAndStateOnceADay() throws {
        let node = node()
        let first = try #require(job(node))
        guard case .log(1, nil, let through, Store::Limits.scrubPart) = first else {
            return #expect(Bool(false), "the log comes first")
        }
        #expect(through >= 1 && through <= node.store.wal.lastGroup)
        answer(node, first)
        let second = try #require(job(node))
        #expect(second == .state(from: [], limit: Store::Limits.scrubPart))
        node.step(.scrubbed(.init(bytes: 5, checked: 2), .state(next: [1, 2])))
        let third = try #require(job(node))
        #expect(third == .state(from: [1, 2], limit: Store::Limits.scrubPart))
        answer(node, third)
        #expect(node.store.scrub.passes == 1 && node.store.scrub.work == nil)
        #expect(node.store.scrub.last?.bytes == 2005)
        #expect(node.store.scrub.due >= node.now + Store::Limits.scrubPause)
        #expect(job(node, within: 3600) == nil)
    }

    @Test func keepsToItsRate() throws {
        let node = node(1000)
        let first = try #require(job(node))
        let began = node.now
        answer(node, first, .init(bytes: 20_000, checked: 1))
        _ = try #require(job(node))
        #expect(node.now.since(began) >= .seconds(20))
    }

    @Test func isOffWhenSwitchedOffAndStillDoneOnDemand() throws {
        let node = TestMember(settings: .init(scrub: .off))
        node.becomeLeader()
        #expect(job(node) == nil)
        let answered: ScrubResponse = try node.answer(.scrub, ScrubRequest(now: true).encoded)
        #expect(answered.running && answered.rate == 0)
        while let next = job(node, within: 1) { answer(node, next) }
        let later: ScrubResponse = try node.answer(.scrub, ScrubRequest().encoded)
        #expect(later.passes == 1 && later.bytes == 2000 && !later.running)
        #expect(job(node) == nil)
    }

    @Test func aDayIsEnoughForADisk() {
        var store = TestMember(settings: .init(scrub: .daily)).store
        #expect(store.scrubRate == Store::Limits.slowestScrub)
        store.process.diskBytes = 86_400 << 20
        #expect(store.scrubRate == 1 << 20)
    }

    @Test func aFailureToReadIsTriedAgainLater() throws {
        let node = node()
        let first = try #require(job(node))
        node.step(.scrubbed(.init(), .failed))
        #expect(job(node, within: 55) == nil)
        #expect(job(node) == first)
    }

    /// What is being written is not there yet, which is no damage.
    @Test func looksOnlyAtWhatIsDurable() throws {
        let node = TestMember()
        node.becomeLeader()
        node.put("a", "1")
        node.finishAll()
        let durable = node.store.wal.lastGroup
        node.put("b", "2")
        #expect(node.store.wal.lastGroup > durable)
        let _: ScrubResponse = try node.answer(.scrub, ScrubRequest(now: true).encoded)
        #expect(
            node.scrubs == [
                .log(segment: 1, from: nil, through: durable, limit: Store::Limits.scrubPart)
            ])
    }

    /// Who doubts its state and hears of no leader has nobody to ask, and nothing to do at once.
    @Test func doubtWithoutALeaderWaits() {
        let node = TestMember(1, of: [1, 2, 3])
        node.step(.stateDamaged("a record of the state"))
        for _ in 0..<40 {
            node.advance(100)
            #expect(node.store.health == .suspect && node.store.deadline > node.now)
        }
    }

    @Test func damageInTheLogGoesWithTheNextCheckpoint() throws {
        let node = node()
        for number in 0..<5 {
            node.put("k\(number)", "v")
            node.finishAll()
        }
        let first = try #require(job(node))
        answer(node, first, .init(bytes: 1, damaged: 1, words: "log segment 1 is damaged"))
        #expect(node.store.scrub.bad == 1)
        // The next write begins another segment, and a checkpoint holds the rest.
        node.put("next", "v")
        node.finishAll()
        for _ in 0..<10 {
            node.advance(1000)
            node.finishAll()
        }
        #expect(node.store.wal.segments == [2])
        #expect(node.store.scrub.bad == nil && node.store.health == .sound)
        #expect(try node.get("k4") == "v")
        let answered: ScrubResponse = try node.answer(.scrub, ScrubRequest().encoded)
        #expect(answered.damage.count == 2)
    }

    @Test func damageInTheStateOfASingleMemberIsAnAlarm() throws {
        let node = node()
        answer(node, try #require(job(node)))
        answer(node, try #require(job(node)), .init(bytes: 1, damaged: 1, words: "a record"))
        node.finishAll()
        #expect(node.store.health == .sound)
        #expect(node.store.alarms.map(\.kind) == [.corrupt])
        #expect(node.store.alarms[0].words.contains("restore a backup"))
    }

    @Test func damageInTheStateOfAMemberIsMendedByTheOthers() throws {
        let cluster = TestCluster(3, settings: .init(trailingLogBytes: 0))
        let leader = cluster.elect()
        let odd = try #require(cluster.nodes.first { $0.id != leader.id })
        for number in 0..<5 {
            leader.put("k\(number)", "v\(number)")
            cluster.settle()
        }
        odd.step(.stateDamaged("a record of the state"))
        #expect(odd.store.health == .suspect)
        for _ in 0..<200 { cluster.advance(50) }
        #expect(odd.store.health == .sound && odd.store.digest == leader.store.digest)
        #expect(cluster.nodes.allSatisfy { $0.store.alarms.isEmpty })
        #expect(try odd.get("k4") == "v4")
    }

    @Test func aLeaderWhoseStateIsDamagedHandsOver() throws {
        let cluster = TestCluster(3, settings: .init(trailingLogBytes: 0))
        let odd = cluster.elect()
        odd.put("a", "1")
        cluster.settle()
        odd.step(.stateDamaged("a record of the state"))
        for _ in 0..<200 { cluster.advance(50) }
        let leader = cluster.elect()
        #expect(odd.store.health == .sound && leader.id != odd.id)
        #expect(odd.store.digest == leader.store.digest)
        #expect(try odd.get("a") == "1")
    }

    @Test func remembersSoManyLinesOfDamage() {
        var scrub = Scrub()
        for number in 0..<Store::Limits.scrubDamage + 5 { scrub.note("line \(number)") }
        #expect(scrub.damage.count == Store::Limits.scrubDamage && scrub.damage[0] == "line 5")
    }

    /// The slots hear of durable groups, so that damage there is known for damage.
    @Test func theSlotsAreToldHowFarTheLogIsDurable() throws {
        let node = TestMember()
        node.becomeLeader()
        for _ in 0..<3 {
            node.advance(2000)
            node.finishAll()
        }
        node.put("a", "1")
        while !node.logJobs.isEmpty { node.finishLogJob() }
        #expect(node.store.persistence.notedGroup < node.store.wal.lastGroup)
        node.advance(Store::Limits.durableNote.nanoseconds / 1_000_000)
        guard case .save(let slots)? = node.logJobs.last else {
            return #expect(Bool(false), "the slots are not told")
        }
        #expect(slots.durableGroup == node.store.wal.lastGroup)
        #expect(slots.hardState.term == node.store.term)
        node.finishAll()
        node.advance(5000)
        #expect(node.logJobs.allSatisfy { if case .save = $0 { false } else { true } })
    }
}

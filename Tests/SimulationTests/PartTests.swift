import Base
import MVCC
import Raft
import Store
import Testing
import WAL
import Wire

@testable import Simulation

@Suite struct ScheduleTests {
    @Test func comesInTheOrderOfTime() {
        var schedule = Schedule<Int>(generator: SeededGenerator(seed: 1, name: "schedule"))
        var generator = SeededGenerator(seed: 2, name: "times")
        let times = (0..<500).map { _ in generator.below(100) }
        for (number, time) in times.enumerated() {
            schedule.add(number, at: Moment(nanoseconds: time))
        }
        var seen: [UInt64] = []
        while let next = schedule.next() {
            #expect(times[next.item] == next.time.nanoseconds)
            seen.append(next.time.nanoseconds)
        }
        #expect(seen == times.sorted())
    }

    @Test func tiesAreDrawnFromTheSeed() {
        func order(_ seed: UInt64) -> [Int] {
            var schedule = Schedule<Int>(generator: SeededGenerator(seed: seed, name: "schedule"))
            for number in 0..<20 { schedule.add(number, at: .zero) }
            return (0..<20).compactMap { _ in schedule.next()?.item }
        }
        #expect(order(1) == order(1))
        #expect(order(1) != order(2))
        #expect(order(1) != Array(0..<20))
    }
}

@Suite struct LogDiskTests {
    private let count = 8192
    private var ones: [UInt8] { [UInt8](repeating: 1, count: 2048) }

    private func disk() -> LogDisk {
        var disk = LogDisk()
        disk.perform([.prepare(segment: 1, bytes: count)])
        return disk
    }

    @Test func whatWasSyncedSurvives() {
        for seed in 0..<50 {
            var generator = SeededGenerator(seed: UInt64(seed), name: "disk")
            var disk = disk()
            disk.perform([
                .write(segment: 1, offset: 512, bytes: ones), .sync(segment: 1),
            ])
            disk.crash(during: [], &generator)
            #expect(Array(disk.contents(of: 1)[512..<2560]) == ones)
        }
    }

    @Test func whatWasNotMayBeTornBetweenSectors() {
        var kept: Set<Int> = []
        for seed in 0..<200 {
            var generator = SeededGenerator(seed: UInt64(seed), name: "disk")
            var disk = disk()
            disk.crash(during: [.write(segment: 1, offset: 0, bytes: ones)], &generator)
            let bytes = disk.contents(of: 1)
            for sector in 0..<4 {
                let part = bytes[sector * 512..<(sector + 1) * 512]
                #expect(part.allSatisfy { $0 == 0 } || part.allSatisfy { $0 == 1 })
            }
            kept.insert(bytes.reduce(0) { $0 + Int($1) } / 512)
        }
        #expect(kept == [0, 1, 2, 3, 4])
    }

    @Test func filesComeAndGoAsWholes() {
        var there: Set<Bool> = []
        for seed in 0..<50 {
            var generator = SeededGenerator(seed: UInt64(seed), name: "disk")
            var disk = disk()
            disk.crash(during: [.prepare(segment: 2, bytes: count)], &generator)
            there.insert(disk.segments.contains(2))
            #expect(disk.segments.contains(1))
        }
        #expect(there == [true, false])
    }

    @Test func filesAreServedAgainWithTheirOldBytes() {
        var disk = disk()
        disk.perform([
            .write(segment: 1, offset: 0, bytes: ones), .sync(segment: 1), .drop(segment: 1),
            .prepare(segment: 2, bytes: count),
        ])
        #expect(disk.segments == [2])
        #expect(disk.contents(of: 2)[0] == 1)
    }

    // MARK: Bad disks

    private static let identity = WAL.Identity(cluster: 1, member: 2)
    private static let segmentBytes = 8192

    /// A log of several segments.
    private func log(_ disk: inout LogDisk, _ generator: inout SeededGenerator) -> WAL {
        var wal = WAL(identity: Self.identity, segmentBytes: Self.segmentBytes)
        for index in 1...40 {
            let payload = [UInt8](repeating: UInt8(index), count: generator.draw(10...700))
            var writes: [WAL.Write] = []
            wal.append(
                [.init(kind: 1, term: 1, index: UInt64(index), payload: payload)], into: &writes)
            disk.perform(writes)
        }
        return wal
    }

    private func isNoticed(_ disk: LogDisk, known: UInt64) -> Bool {
        let recovery = WAL.recover(
            identity: Self.identity, segmentBytes: Self.segmentBytes, segments: disk.segments,
            knownDurable: known, covered: 0, load: { disk.contents(of: $0) })
        if case .damaged = recovery { return true }
        return false
    }

    /// Else the world would ask of the store what nobody can do.
    @Test(arguments: [LogDisk.Corruption.rot, .stale, .misdirected])
    func whateverIsSpoiltIsNoticed(how: LogDisk.Corruption) {
        var spoilt = 0
        for seed in 0..<300 {
            var generator = SeededGenerator(seed: UInt64(seed), name: "spoil")
            var disk = LogDisk()
            let wal = log(&disk, &generator)
            let known = generator.draw(1...wal.lastGroup)
            #expect(!isNoticed(disk, known: known) && !disk.isWounded)
            guard disk.spoil(how, known, &generator) else { continue }
            spoilt += 1
            #expect(disk.isWounded)
            #expect(isNoticed(disk, known: known), "seed \(seed)")
        }
        #expect(spoilt > 100)
    }

    @Test func whatALyingDiskForgetsIsNoticed() {
        var losses = 0
        for seed in 0..<300 {
            var generator = SeededGenerator(seed: UInt64(seed), name: "lies")
            var disk = LogDisk()
            disk.isLying = true
            let wal = log(&disk, &generator)
            #expect(disk.mayForget)
            let known = generator.draw(1...wal.lastGroup)
            disk.crash(during: [], forgets: known, &generator)
            #expect(isNoticed(disk, known: known) == (disk.losses > 0), "seed \(seed)")
            losses += disk.losses
        }
        #expect(losses > 300)
    }

    @Test func aFailedSyncIsNotToBeBelieved() {
        var kept: Set<Int> = []
        for seed in 0..<100 {
            var generator = SeededGenerator(seed: UInt64(seed), name: "sync")
            var disk = disk()
            let writes: [WAL.Write] = [
                .write(segment: 1, offset: 0, bytes: ones), .sync(segment: 1),
            ]
            #expect(disk.perform(writes, fails: true) == .broken(segment: 1))
            disk.flush(except: 1, &generator)
            kept.insert(disk.contents(of: 1).reduce(0) { $0 + Int($1) } / 512)
        }
        #expect(kept == [0, 1, 2, 3, 4])
    }

    @Test func aFullDiskTakesNoNewFile() {
        var disk = disk()
        disk.isFull = true
        #expect(disk.perform([.prepare(segment: 2, bytes: count)]) == .noSpace)
        #expect(disk.perform([.write(segment: 1, offset: 0, bytes: ones)]) == nil)
        disk.isFull = false
        #expect(disk.perform([.prepare(segment: 2, bytes: count)]) == nil)
    }

    @Test func slotsAreOldOrNew() {
        func slots(_ term: UInt64) -> Slots {
            Slots(hardState: HardState(term: Term(term), vote: nil), durableGroup: term)
        }
        var seen: Set<UInt64> = []
        for seed in 0..<50 {
            var generator = SeededGenerator(seed: UInt64(seed), name: "slots")
            var file = SlotsFile()
            #expect(file.value == nil)
            file.save(slots(1))
            file.save(slots(2))
            file.crash(during: slots(3), &generator)
            seen.insert(file.value?.durableGroup ?? 0)
            file.save(slots(4))
            #expect(file.value?.durableGroup == 4)
        }
        #expect(seen == [2, 3])
    }
}

@Suite struct NetworkTests {
    private func network(ordered: Bool, _ odds: [Fault: UInt64] = [:]) -> Network {
        Network(
            Network.Rates(
                delay: .microseconds(10)...(.milliseconds(10)), lateness: .milliseconds(1),
                ordered: ordered),
            odds: { odds[$0] ?? 0 }, seed: 1)
    }

    private func passages(_ network: inout Network, at now: Moment) -> [Network.Passage] {
        let both = network.passages(from: 0, to: 1, bulk: false, size: 100, at: now)
        return [both.first, both.second].compactMap { $0 }
    }

    private func passages(_ network: inout Network, count: Int) -> [[Network.Passage]] {
        (0..<count).map { passages(&network, at: Moment(nanoseconds: UInt64($0) * 1000)) }
    }

    @Test func keepsOrOverturnsTheOrder() {
        var ordered = network(ordered: true)
        let times = passages(&ordered, count: 100).flatMap { $0.map(\.arrival) }
        #expect(times == times.sorted() && Set(times).count == 100)
        var loose = network(ordered: false)
        let others = passages(&loose, count: 100).flatMap { $0.map(\.arrival) }
        #expect(others != others.sorted())
    }

    @Test func losesAndDoubles() {
        var lossy = network(ordered: false, [.loss: 500_000, .duplication: 500_000])
        let counts = Set(passages(&lossy, count: 200).map(\.count))
        #expect(counts == [0, 1, 2])
        lossy.heal()
        #expect(passages(&lossy, count: 100).allSatisfy { $0.count == 1 })
    }

    @Test func isCutOneWay() {
        var network = network(ordered: false)
        network.cut(from: 0, to: 1)
        #expect(passages(&network, at: .zero).isEmpty)
        #expect(network.passages(from: 1, to: 0, bulk: false, size: 1, at: .zero).first != nil)
        network.mend(from: 0, to: 1)
        #expect(passages(&network, at: .zero).count == 1)
    }

    @Test func whatIsUnderWayGoesWithItsConnection() throws {
        var network = network(ordered: true, [.ghost: 1_000_000])
        let sent = passages(&network, at: .zero)
        #expect(sent.allSatisfy { network.delivers($0.connection, from: 0, to: 1) })
        network.connect(from: 0, to: 1)
        #expect(sent.map { network.delivers($0.connection, from: 0, to: 1) } == [false, true])
    }

    @Test func whatIsHeldUpComesAtOnceAndSlowWaysTakeTheirTime() throws {
        var network = network(ordered: false)
        network.clog(from: 0, to: 1, until: .zero + .seconds(1))
        for passage in passages(&network, count: 50).flatMap({ $0 }) {
            #expect(passage.arrival > .zero + .seconds(1))
            #expect(passage.arrival <= .zero + .milliseconds(1_010))
        }
        network.heal()
        network.slow(from: 0, to: 1, by: 1_000_000)
        let times = passages(&network, count: 100).map { $0.first?.arrival }
        #expect(times[10]! >= .zero + .seconds(1))
        #expect(times[99] == nil)
    }

    @Test func turnedBitsAreFound() {
        var network = network(ordered: true, [.bitFlip: 1_000_000])
        let body = (0..<200).map { UInt8($0) }
        for _ in 0..<500 { #expect(network.read(body) == nil) }
        network.heal()
        #expect(network.read(body) == body)
    }
}

@Suite struct ClockTests {
    private let hour = Instant.Span.seconds(3_600)

    @Test(arguments: [-500, 0, 333, 500]) func tellsWhenItWillShowATime(drift: Int) {
        let start = Moment.zero + .seconds(7)
        let clock = LocalClock(offset: 12_345, drift: drift, at: start)
        for wait: UInt64 in [0, 1, 999_999, 1_000_003, 5_000_000_123, 3_600_000_000_000] {
            let due = clock.instant(at: start) + Instant.Span(nanoseconds: wait)
            let moment = clock.moment(of: due)!
            #expect(clock.instant(at: moment) >= due)
            #expect(clock.instant(at: moment).since(due).nanoseconds <= 3)
        }
        let passed = clock.instant(at: start + hour).since(clock.instant(at: start)).nanoseconds
        #expect(Int64(passed) - 3_600_000_000_000 == 3_600_000 * Int64(drift))
        #expect(clock.moment(of: .never) == nil)
    }

    @Test func standsStillWithItsMachine() {
        var clock = LocalClock(offset: 5)
        let (from, until) = (Moment.zero + .seconds(1), Moment.zero + .seconds(3))
        let before = clock.instant(at: from)
        clock.stop(from: from, until: until)
        #expect(clock.instant(at: .zero + .seconds(2)) == before)
        #expect(clock.instant(at: .zero + .seconds(4)) == before + .seconds(1))
        clock.resume(at: .zero + .seconds(2))
        #expect(clock.instant(at: .zero + .seconds(3)) == before + .seconds(1))
    }

    @Test func onlyTheOneOnTheWallGoesBack() {
        var clock = LocalClock(offset: 5)
        let (instant, wall) = (clock.instant(at: .zero), clock.wall(at: .zero))
        clock.set(ahead: -3_600)
        #expect(clock.instant(at: .zero) == instant)
        #expect(clock.wall(at: .zero) == wall - hour.nanoseconds)
    }
}

@Suite struct ModelTests {
    @Test func countsRevisionsAndVersions() {
        var model = Model()
        #expect(model.revision == 1)
        _ = model.put(PutRequest(key: [1], value: [1]))
        _ = model.put(PutRequest(key: [1], value: [2]))
        #expect(model.pair([1], at: 3)?.version == 2)
        #expect(model.pair([1], at: 2)?.value == [1])
        #expect(model.pair([1], at: 1) == nil)
        _ = model.delete(DeleteRangeRequest(key: [1]))
        _ = model.delete(DeleteRangeRequest(key: [1]))
        #expect(model.revision == 4)
        #expect(model.pair([1], at: 4) == nil)
        #expect(model.events(at: 4).map(\.type) == [.delete])
    }

    @Test func aFailingTransactionLeavesNothing() {
        var model = Model()
        let outcome = model.transact(
            TxnRequest(success: [
                Wire::Operation(operation: .put(PutRequest(key: [1]))),
                Wire::Operation(operation: .put(PutRequest(key: [2], lease: 9))),
            ]))
        #expect(outcome == .failure(Model.Refused(.leaseNotFound)))
        #expect(model == Model())
    }

    @Test func tagsAreReadBack() throws {
        let request = Request.put(PutRequest(key: [1], value: [2]))
        #expect(Tag.read(request.tagged(77).span) == 77)
        #expect(Tag.read(PutRequest(key: [1]).encoded.span) == nil)
        let bytes = request.tagged(77)
        let decoded = try PutRequest(decoding: bytes.span)
        #expect(decoded == PutRequest(key: [1], value: [2]))
    }
}

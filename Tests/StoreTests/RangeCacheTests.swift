import Base
import MVCC
import Testing
import Wire

@testable import Store

@Suite struct RangeCacheTests {
    private func key(_ number: Int) -> [UInt8] {
        Array("key ".utf8) + [UInt8(number >> 8), UInt8(number & 0xFF)]
    }

    /// Puts these keys with values of so many bytes.
    private func fill(_ node: TestMember, _ numbers: Range<Int>, size: Int = 10) {
        for number in numbers {
            let value = [UInt8](repeating: UInt8(truncatingIfNeeded: number), count: size)
            node.sendRequest(.put, PutRequest(key: key(number), value: value).encoded)
            if number % 64 == 0 { node.finishAll() }
        }
        node.finishAll()
    }

    /// All pairs that a chunked answer brings, and its end.
    private func chunks(
        _ node: TestMember, _ request: RangeRequest
    ) throws -> (pairs: [KeyValue], end: RangeResponse) {
        var request = request
        request.chunked = true
        let stream = node.sendRequest(.range, request.encoded)
        node.finishAll()
        var paid = 0
        while paid < node.frames(stream).count {
            let frame = node.frames(stream)[paid]
            paid += 1
            guard frame.type == .stream else { break }
            node.credit(0, frame.body.count)
            node.credit(stream, frame.body.count)
        }
        let frames = node.frames(stream)
        #expect(frames.last?.type == .response)
        let parts = try frames.dropLast().map { try RangeResponse(decoding: $0.body.span) }
        return (parts.flatMap(\.kvs), try node.last(stream))
    }

    private var all: RangeRequest { RangeRequest(key: [107], rangeEnd: [108]) }

    /// Whatever is written between them, and whenever the state is put on the disk.
    @Test func answersAreThoseOfReadingAnew() throws {
        let node = TestMember(settings: .init(checkpointBytes: 40_000, trailingLogBytes: 0))
        node.becomeLeader()
        fill(node, 0..<1_200)
        var generator = SeededGenerator(seed: 9, name: "ranges")
        var cached = 0
        for round in 0..<300 {
            let places = (Int(generator.below(1_300)), Int(generator.below(1_300)))
            let ends = [key(places.0), key(places.1)]
            let isBounded = generator.below(2) == 0 && places.0 < places.1
            var request = RangeRequest(key: ends[0], rangeEnd: isBounded ? ends[1] : [0])
            if generator.below(2) == 0 { request.limit = Int64(generator.below(900)) }
            var anew = request
            // Whoever counts bytes is answered by reading.
            anew.limitBytes = 1 << 30
            let told: RangeResponse = try node.answer(.range, request.encoded)
            let expected: RangeResponse = try node.answer(.range, anew.encoded)
            #expect(told == expected, "round \(round)")
            let (pairs, end) = try chunks(node, request)
            #expect(pairs == expected.kvs && end.count == expected.count, "round \(round)")
            #expect(end.more == expected.more)
            cached += node.store.rangeCache.byteCount > 0 ? 1 : 0
            guard generator.below(3) == 0 else { continue }
            if generator.below(4) == 0 {
                let range = DeleteRangeRequest(key: ends[0], rangeEnd: isBounded ? ends[1] : [])
                node.sendRequest(.deleteRange, range.encoded)
            }
            let first = Int(generator.below(1_200))
            fill(node, first..<first + Int(generator.below(40)), size: Int(generator.below(60)))
        }
        #expect(cached > 150 && node.checkpoints > 5)
    }

    /// Whoever asks on from the last key gets all of them, however much of it is kept.
    @Test func longAnswersAreCut() throws {
        let node = TestMember()
        node.becomeLeader()
        fill(node, 0..<1_200, size: 3_000)
        for round in 0..<8 {
            var request = all
            request.key = key(round * 7)
            var keys: [[UInt8]] = []
            var answers = 0
            while true {
                let answer: RangeResponse = try node.answer(.range, request.encoded)
                #expect(answer.encoded.count < Store::Limits.answer + 4_000)
                keys += answer.kvs.map(\.key)
                answers += 1
                #expect(answer.count == 1_200 - round * 7 - keys.count + answer.kvs.count)
                #expect(answer.more == (answer.count > answer.kvs.count))
                guard answer.more, let last = keys.last else { break }
                request.key = last + [0]
            }
            #expect(keys == (round * 7..<1_200).map(key) && answers == 3)
        }
        #expect(node.store.rangeCache.byteCount > 2_000_000)
    }

    /// A part that goes out after others were written is as all of it was when it was asked for.
    @Test func chunksAreOfOneRevision() throws {
        let node = TestMember()
        node.becomeLeader()
        fill(node, 0..<300, size: 100)
        for _ in 0..<3 { _ = try node.answer(.range, all.encoded, as: RangeResponse.self) }
        #expect(node.store.rangeCache.byteCount > 0)
        node.open(2, streamCredit: 5_000, connectionCredit: 1 << 20)
        var request = all
        request.chunked = true
        let stream = node.sendRequest(.range, request.encoded, session: 2)
        fill(node, 0..<300, size: 7)
        let _: RangeResponse = try node.answer(.range, all.encoded)
        for _ in 0..<20 { node.credit(stream, 5_000, session: 2) }
        let parts = try node.frames(stream).dropLast().map {
            try RangeResponse(decoding: $0.body.span)
        }
        let pairs = parts.flatMap(\.kvs)
        #expect(parts.count > 5 && pairs.count == 300)
        #expect(pairs.allSatisfy { $0.value.count == 100 })
    }

    @Test func anEarlierRevisionHasWhatIsGoneFromTheKept() throws {
        let node = TestMember()
        node.becomeLeader()
        fill(node, 0..<20)
        let before: RangeResponse = try node.answer(.range, all.encoded)
        node.sendRequest(.deleteRange, DeleteRangeRequest(key: key(5), rangeEnd: key(20)).encoded)
        node.finishAll()
        for _ in 0..<3 { _ = try node.answer(.range, all.encoded, as: RangeResponse.self) }
        #expect(node.store.rangeCache.pages.map(\.pairs?.count) == [5])
        var request = all
        request.revision = try #require(before.kvs.last).modRevision
        #expect(try chunks(node, request).pairs == before.kvs)
    }

    private func pairs(_ size: Int) -> RangeCache.Pairs {
        var pairs = RangeCache.Pairs()
        let facts = Facts(create: .first, mod: .first, version: 1, lease: .none)
        pairs.append(key(0).span, [UInt8](repeating: 1, count: size).span, facts)
        return pairs
    }

    @Test func keepsNoMoreThanItMay() {
        var cache = RangeCache()
        let state = MVCC(tables: MemoryTables())
        for number in 0..<40 {
            let district = KeyRange(lower: key(number), extent: .below(key(number + 1)))
            cache.keep(pairs(500_000), at: cache.place(of: district, state), .first)
            #expect(cache.byteCount <= Store::Limits.cachedBytes)
        }
        // The oldest went.
        let kept = cache.pages.map { $0.pairs != nil }
        #expect(kept == (0..<40).map { $0 >= 24 })
        let size = cache.byteCount
        cache.keep(pairs(Store::Limits.cachedPageBytes), at: 0, .first)
        #expect(cache.byteCount == size && cache.pages[0].pairs == nil)
    }

    @Test func knowsNoMorePagesThanItMay() {
        var cache = RangeCache()
        let state = MVCC(tables: MemoryTables())
        for number in 0..<Store::Limits.cachedPages + 100 {
            // Every other one from either end.
            let place = number % 2 == 0 ? number : 60_000 - number
            let district = KeyRange(lower: key(place), extent: .below(key(place + 1)))
            let page = cache.place(of: district, state)
            #expect(cache.pages[page].range == district)
        }
        #expect(cache.pages.count == Store::Limits.cachedPages)
        #expect(!cache.pages.contains { $0.range.lower == key(0) })
    }
}

import Base
import Glibc
import MVCC
import Testing

@testable import Disk

/// Batch lookups agree with LMDB and are safe on corrupt files.
@Suite struct ScoutTests {
    let scratch = Scratch()
    /// At three keys per page, just enough leaves for batch lookups.
    static let count = 4 * Disk.Limits.vastLeaves
    static let value = [UInt8](repeating: 0, count: 1_200)

    static func key(_ number: UInt64) -> [UInt8] { Array("key \(100_000 + number).".utf8) }

    static func handful(_ keys: [[UInt8]]) -> KeyBatch {
        var handful = KeyBatch()
        for key in keys { handful.append(key.span) }
        return handful
    }

    func vast(_ key: (UInt64) -> [UInt8] = Self.key) throws -> Counting {
        var counting = try Counting(Engine(scratch.path, mapBytes: 256 << 20))
        #expect(!counting.view.isVast)
        for key in (0..<Self.count).map(key) {
            try counting.state.put(key: key.span, value: Self.value.span)
        }
        try counting.checkpoint()
        return counting
    }

    /// Where keys differ: within the eight indexed bytes, after them, or where those are all zero.
    enum Shape: CaseIterable {
        case short, scattered, paths, zeros

        func key(_ number: UInt64) -> [UInt8] {
            switch self {
            case .short: ScoutTests.key(number)
            case .scattered: [UInt8](bigEndian: ~(number &* 0x9E37_79B9_7F4A_7C15)) + [1, 2, 3]
            case .paths: Array("/\(number / 50)/the same for long/\(number % 50)".utf8)
            case .zeros: [UInt8(number >> 7)] + repeatElement(0, count: Int(number & 127))
            }
        }
    }

    @Test(arguments: Shape.allCases) func findsEachKey(shape: Shape) throws {
        let counting = try vast(shape.key)
        let terrain = try #require(counting.view.mappedTable)
        var generator = SeededGenerator(seed: 1, name: "scout")
        var signposts = BranchPageIndex()
        var left = (0..<Self.count).map { shape.key($0 * 7_919 % Self.count) }[...]
        while !left.isEmpty {
            let keys = Array(left.prefix(1 + Int(generator.below(16))))
            left.removeFirst(keys.count)
            let isWhole = generator.below(3) == 0
            let nodes = terrain.lookup.find(Self.handful(keys), pages: isWhole, by: &signposts)
            for (index, key) in keys.enumerated() {
                let stored = terrain.lookup.stored(key.span, at: nodes[index])?.array ?? []
                let record = counting.view.get(.current, key.span) { $0?.array }
                // Behind a record stands its checksum. In a debug build, `==` takes far longer.
                let isSame = record.map {
                    stored.count == $0.count + 4 && memcmp(stored, $0, $0.count) == 0
                }
                try #require(isSame == true, "\(key)")
            }
        }
    }

    @Test func aDamagedRecordCounts() throws {
        let counting = try vast()
        let terrain = try #require(counting.view.mappedTable)
        let keys = [Self.key(7), Self.key(9_000)]
        var signposts = BranchPageIndex()
        let nodes = terrain.lookup.find(Self.handful(keys), pages: false, by: &signposts)
        let wrong: [UInt8] = [1]
        try Descriptor(opening: scratch.path(Engine.name), O_RDWR).write(
            wrong.span, at: nodes[1] + 500)
        counting.view.isVerifying = true
        counting.view.prefetch(Self.handful(keys), toWrite: false)
        for (damage, key) in keys.enumerated() {
            counting.view.get(.current, key.span) { _ in }
            #expect(counting.view.damage == damage)
        }
    }

    /// Keys that are not there, have long values, are left out, or were written after the batch lookup.
    @Test func aViewSaysTheSameWithIt() throws {
        var counting = try vast()
        var generator = SeededGenerator(seed: 1, name: "view")
        let plain = try counting.engine.tables()
        let tails = [[], [], [0], Self.value]
        for round in 0..<12 {
            let keys = (0..<16).map {
                Self.key(generator.below(Self.count)) + tails[($0 + round) % 4]
            }
            func foresee() { counting.view.prefetch(Self.handful(keys), toWrite: round % 2 == 0) }
            func compare() {
                for key in keys where generator.below(5) > 0 {
                    let record = counting.view.get(.current, key.span) { $0?.array }
                    #expect(record == plain.get(.current, key.span) { $0?.array })
                }
            }
            foresee()
            compare()
            for (index, key) in keys.enumerated() {
                let value = [UInt8](repeating: UInt8(round), count: [0, 9, 5_000][index % 3])
                try counting.state.put(key: key.span, value: value.span)
            }
            foresee()
            try counting.checkpoint()
            try plain.renew()
            compare()
            foresee()
            compare()
        }
    }

    /// Replaced versions are read where they were, long after their pages were written anew: it goes out in parts.
    @Test func aVastStateKeepsWhatWasReplaced() throws {
        var counting = try vast()
        let before = counting.state.revision
        let keys = (0..<3_000).map { Self.key($0 * 7_919 % Self.count) }
        for key in keys { try counting.state.put(key: key.span, value: key.span) }
        let checkpoint = counting.state.freeze()
        try counting.engine.transact { writer in
            #expect(writer.isVast)
            checkpoint.write(into: writer)
        }
        try counting.view.renew()
        counting.state.thaw(tables: counting.view)
        var told: [[UInt8]] = []
        let revisions = (from: Revision(rawValue: before.rawValue + 1), to: counting.state.revision)
        try counting.state.events(from: revisions.from, through: revisions.to, previous: true) {
            if $0.previousValue.array == Self.value { told.append($0.value.array) }
            return true
        }
        #expect(told == keys)
    }

    @Test func staysWithinAnyFile() {
        var generator = SeededGenerator(seed: 1, name: "any file")
        var arrived = 0
        for _ in 0..<400 {
            var file = [UInt8](repeating: 0, count: 512 * Int(generator.below(6)))
            for _ in 0..<file.count / 4 {
                file[Int(generator.below(UInt64(file.count)))] = UInt8(
                    generator.below(generator.below(4) == 0 ? 256 : 3))
            }
            for page in stride(from: 0, to: file.count, by: 512) {
                file[page + 12] = UInt8(generator.below(256))
            }
            var tree = PageTree(Self.value.span, at: 0)
            (tree.root, tree.depth) = (generator.below(7) &- 1, Int(generator.below(5)))
            let keys = (0..<generator.below(17)).map {
                [UInt8](repeating: UInt8($0 % 3), count: Int($0))
            }
            let scout = BatchLookup(tree, in: file.span, pageBytes: 512)
            var signposts = BranchPageIndex()
            _ = scout.find(Self.handful(keys.reversed()), pages: false, by: &signposts)
            let nodes = scout.find(
                Self.handful(keys), pages: generator.below(2) == 0, by: &signposts)
            for (index, key) in keys.enumerated() where nodes[index] != 0 {
                let count = scout.stored(key.span, at: nodes[index])?.count ?? 0
                #expect(nodes[index] + 8 + count <= file.count)
                if tree.depth > 1 { arrived += 1 }
            }
        }
        #expect(arrived > 0)
    }
}

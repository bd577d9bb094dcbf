import MVCC
import Testing
import Units

@testable import Disk

/// The scout comes to the pages that LMDB comes to, and no file leads it astray.
@Suite struct ScoutTests {
    let scratch = Scratch()
    /// With three on a page, just enough for a scout.
    static let count = 4 * Disk.Limits.vastLeaves
    static let value = [UInt8](repeating: 0, count: 1_200)

    static func key(_ number: UInt64) -> [UInt8] { Array("key \(100_000 + number).".utf8) }

    static func handful(_ keys: [[UInt8]]) -> KeyHandful {
        var handful = KeyHandful()
        for key in keys { handful.append(key.span) }
        return handful
    }

    func vast() throws -> Counting {
        var counting = try Counting(Engine(scratch.path, mapBytes: 256 << 20))
        #expect(!counting.view.isVast)
        for key in (0..<Self.count).map(Self.key) {
            try counting.state.put(key: key.span, value: Self.value.span)
        }
        try counting.checkpoint()
        return counting
    }

    @Test func comesToTheLeafOfEachKey() throws {
        let counting = try vast()
        let terrain = try #require(counting.view.terrain)
        let file = Scratch.read(scratch.path + "/state")
        var chance = Chance(seed: 1, name: "scout")
        for round in 0..<120 {
            let spread = [1, 8, 400, Self.count][round % 4]
            let first = chance.below(Self.count - spread + 1)
            let keys = (0...chance.below(16)).map { _ in Self.key(first + chance.below(spread)) }
            let pages = terrain.scout.prefetch(Self.handful(keys), pages: round % 3 == 0)
            for (index, key) in keys.enumerated() {
                let bytes = [UInt8](file[pages[index]..<pages[index] + 4096])
                let page = try #require(TreePage(bytes, UInt64(pages[index] / 4096)))
                let nodes = try #require(page.nodes())
                #expect(page.isLeaf && nodes.contains { Array(bytes[$0.key]) == key })
            }
        }
        withExtendedLifetime(counting) {}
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
        var chance = Chance(seed: 1, name: "any file")
        var arrived = 0
        for _ in 0..<400 {
            var file = [UInt8](repeating: 0, count: 512 * Int(chance.below(6)))
            for _ in 0..<file.count / 4 {
                file[Int(chance.below(UInt64(file.count)))] = UInt8(
                    chance.below(chance.below(4) == 0 ? 256 : 3))
            }
            for page in stride(from: 0, to: file.count, by: 512) {
                file[page + 12] = UInt8(chance.below(256))
            }
            var tree = PageTree(Self.value.span, at: 0)
            (tree.root, tree.depth) = (chance.below(7) &- 1, Int(chance.below(5)))
            let keys = (0..<chance.below(17)).map {
                [UInt8](repeating: UInt8($0 % 3), count: Int($0))
            }
            let pages = Scout(tree, in: file.span, pageBytes: 512).prefetch(
                Self.handful(keys), pages: chance.below(2) == 0)
            for index in keys.indices where pages[index] != 0 {
                #expect(pages[index] + 512 <= file.count)
                if tree.depth > 1 { arrived += 1 }
            }
        }
        #expect(arrived > 0)
    }
}

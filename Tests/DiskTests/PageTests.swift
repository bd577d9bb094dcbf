import Base
import Glibc
import MVCC
import Testing

@testable import Disk

/// The walk over the pages of the state accepts what LMDB writes, and nothing else.
@Suite struct PageTests {
    let scratch = Scratch()
    private var file: String { scratch.path + "/state" }

    private func open() throws -> Engine { try Engine(scratch.path, mapBytes: ScrubTests.map) }

    /// Some hundred changes: short and long values, long keys, deletions, over and over.
    private static func change(_ engine: Engine, _ generator: inout SeededGenerator) throws {
        var picked = generator
        try engine.transact { writer in
            for _ in 0..<picked.below(300) + 1 {
                let table = Table.allCases[Int(picked.below(4))]
                let number = UInt16(picked.below(600))
                var key = Array("key \(number)".utf8)
                if table != .events, number % 50 == 0 { key += [UInt8](repeating: 7, count: 900) }
                if picked.below(3) == 0 {
                    writer.delete(table, key.span)
                } else {
                    let isLong = picked.below(12) == 0
                    let size = Int(picked.below(isLong ? 20_000 : 300))
                    let value = [UInt8](repeating: UInt8(truncatingIfNeeded: number), count: size)
                    writer.put(table, key.span, value.span)
                }
            }
        }
        generator = picked
    }

    @Test(arguments: UInt64(1)...6) func whatIsWrittenIsAccepted(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed, name: "pages")
        var engine = try open()
        #expect(try StatePages(file).faults == [])
        for round in 0..<40 {
            // A view that stays keeps old pages from being used again for a while.
            let view = round % 3 == 0 ? try engine.tables() : nil
            try Self.change(engine, &generator)
            if round % 7 == 0 { try Self.change(engine, &generator) }
            for reach in [StatePages.Scope.all, .branches, .allIfSmall] {
                let faults = try StatePages(file, reach).faults
                #expect(faults.isEmpty, "round \(round): \(faults)")
            }
            #expect(try scrub(engine) == "")
            withExtendedLifetime(view) {}
            if round % 10 == 9 { engine = try open() }
        }
    }

    /// All of it, in parts; words on what is wrong.
    private func scrub(_ engine: Engine, limit: Int = 5000) throws -> String {
        var place: [UInt8] = []
        repeat {
            let part = try engine.scrub(from: place, limit: limit)
            if part.damaged > 0 { return part.words }
            place = part.next
        } while !place.isEmpty
        return ""
    }

    private func contents(_ engine: Engine) throws -> [[[[UInt8]]]] {
        let tables = try engine.tables()
        return Table.allCases.map { EngineTests.scan(tables, $0) }
    }

    /// Everything that LMDB can be asked: only after the walk found nothing. Its records are as they
    /// were, or the scrub finds that they are not.
    private func readAll(_ wanted: [[[[UInt8]]]]) throws {
        let engine = try open()
        let found = try contents(engine)
        let words = try scrub(engine)
        #expect(found == wanted || words.hasPrefix("a record of table"), "\(words)")
        try engine.transact { writer in
            for number in 0..<50 {
                writer.put(.current, Array("new \(number)".utf8).span, [1, 2, 3].span)
                writer.delete(.current, Array("key \(number)".utf8).span)
            }
        }
    }

    /// A page of each kind, each damaged in each of its structures.
    @Test(arguments: UInt64(1)...4) func damageIsFound(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed, name: "page damage")
        let wanted: [[[[UInt8]]]]
        do {
            let engine = try open()
            for _ in 0..<8 { try Self.change(engine, &generator) }
            wanted = try contents(engine)
        }
        let whole = Scratch.read(file)
        var found = 0
        for _ in 0..<40 {
            Scratch.change(file) { Self.damage(&$0, &generator) }
            if try !StatePages(file).faults.isEmpty {
                found += 1
            } else {
                try readAll(wanted)
            }
            Scratch.write(file, whole)
        }
        #expect(found > 5)
    }

    private static func damage(_ bytes: inout [UInt8], _ generator: inout SeededGenerator) {
        let pages = UInt64(bytes.count / 4096)
        let page = Int(generator.below(pages)) * 4096
        switch generator.below(7) {
        case 0: bytes[page + Int(generator.below(64))] ^= 1 << UInt8(generator.below(8))
        case 1: bytes[page + Int(generator.below(4096))] = UInt8(generator.below(256))
        case 2:
            let sector = page + Int(generator.below(8)) * 512
            for place in sector..<sector + 512 { bytes[place] = 0 }
        case 3:
            let other = Int(generator.below(pages)) * 4096
            for place in 0..<4096 { bytes.swapAt(page + place, other + place) }
        case 4: bytes.removeLast(bytes.count - page)
        case 5:
            // A node's size, flags, or child.
            let offset = Int(bytes.span.little(UInt16.self, at: page + 16)) % 4080
            bytes[page + offset + Int(generator.below(8))] ^= 1 << UInt8(generator.below(8))
        default: bytes[page + 8 + Int(generator.below(40))] = UInt8(generator.below(256))
        }
    }

    /// Into the file that is open, not a new one.
    private func poke(_ byte: UInt8, at place: Int) {
        let descriptor = Glibc.open(file, O_WRONLY)
        #expect(pwrite(descriptor, [byte], 1, place) == 1)
        close(descriptor)
    }

    @Test func aRunningEngineSeesDamageBeforeItReads() throws {
        let engine = try open()
        var generator = SeededGenerator(seed: 9, name: "live")
        for _ in 0..<4 { try Self.change(engine, &generator) }
        #expect(try scrub(engine) == "")
        // A leaf or branch in the middle of the file, and what it points to.
        var found = 0
        let whole = Scratch.read(file)
        for page in 2..<whole.count / 4096 where whole[page * 4096 + 10] & 3 != 0 {
            poke(0xFF, at: page * 4096 + 15)
            found += try scrub(engine).hasPrefix("the database file is corrupt: page") ? 1 : 0
            poke(whole[page * 4096 + 15], at: page * 4096 + 15)
        }
        #expect(found > 10)
        #expect(try scrub(engine) == "")
    }

    // MARK: Starts

    private func directory() throws -> DataDirectory {
        try DataDirectory(scratch.path, reserve: 0)
    }

    @Test func aStandInHoldsWhatAMemberNeedsToAskOthers() throws {
        do {
            let engine = try open()
            try engine.transact { writer in
                writer.put(.meta, Array("membership".utf8).span, [1, 2].span)
                writer.put(.facts, [9].span, [8].span)
                for number in UInt8(0)..<200 {
                    let value = [UInt8](repeating: number, count: 200)
                    writer.put(.current, [number].span, value.span)
                }
            }
        }
        let directory = try directory()
        #expect(try directory.doubts(.all) == nil)
        Scratch.change(file) { bytes in
            for page in 2..<bytes.count / 4096 where Self.isLeaf(of: 100, bytes, page) {
                bytes[page * 4096] ^= 1
            }
        }
        let words = try #require(try directory.doubts(.all))
        #expect(words.contains("unexpected page header"))
        // What leads to the leaves is in order.
        #expect(try directory.doubts(.branches) == nil)
        #expect(try directory.doubts(.allIfSmall) != nil)
        let standIn = try #require(try directory.standIn())
        let tables = try standIn.tables()
        #expect(EngineTests.get(tables, .meta, Array("membership".utf8)) == [1, 2])
        #expect(EngineTests.get(tables, .facts, [9]) == [8])
        #expect(EngineTests.scan(tables, .current).isEmpty)
        // The doubt stays, whatever is looked at, until a fresh state has come.
        try directory.note(doubt: words)
        #expect(try directory.doubts(.branches) == words)
        _ = try StateRestore(scratch.path, mapBytes: ScrubTests.map).finish()
        #expect(try directory.doubts(.all) == nil)
    }

    private static func isLeaf(of key: UInt8, _ bytes: [UInt8], _ page: Int) -> Bool {
        let page = bytes[page * 4096..<(page + 1) * 4096]
        return page[page.startIndex + 10] == 2 && page.count { $0 == key } > 150
    }

    @Test func aStateThatIsGoneIsNoNewState() throws {
        let directory = try directory()
        #expect(try directory.doubts(.all) == nil)
        _ = try directory.birth(orElse: 5)
        #expect(try directory.doubts(.all) == "the database file is missing")
        Scratch.write(file, [])
        #expect(try directory.doubts(.all) == "the database file is missing")
        #expect(try directory.standIn() == nil)
    }

    @Test func aLifeSaysHowItEnded() throws {
        let directory = try directory()
        #expect(try ExitStatusFile(directory).previousExit == .unknown)
        let second = try ExitStatusFile(directory)
        #expect(second.previousExit == .killed)
        second.recordCleanExit()
        let third = try ExitStatusFile(directory)
        #expect(third.previousExit == .clean)
        let word = ExitStatusFile.status(for: 11)
        #expect(pwrite(third.descriptors.life, word, word.count, 0) == ExitStatusFile.statusBytes)
        #expect(try ExitStatusFile(directory).previousExit == .signal(11))
        let ended = ExitStatusFile.watchdogStatus
        #expect(pwrite(third.descriptors.life, ended, ended.count, 0) == ExitStatusFile.statusBytes)
        #expect(try ExitStatusFile(directory).previousExit == .watchdog)
    }
}

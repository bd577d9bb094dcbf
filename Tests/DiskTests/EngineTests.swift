import Base
import CLMDB
import MVCC
import Testing

@testable import Disk

/// Tables on disk behave as tables in memory, and outlive what kills the process.
@Suite struct EngineTests {
    static let map = 64 << 20
    let scratch = Scratch()

    func open() throws(DiskFailure) -> Engine { try Engine(scratch.path, mapBytes: Self.map) }

    typealias Pair = (key: [UInt8], value: [UInt8])

    static func scan(
        _ tables: some Tables, _ table: Table, from: [UInt8] = [], to: [UInt8]? = nil,
        descending: Bool = false, limit: Int = .max
    ) -> [[[UInt8]]] {
        var pairs: [[[UInt8]]] = []
        let visit = { (key: Bytes, value: Bytes) -> Bool in
            pairs.append([key.array, value.array])
            return pairs.count < limit
        }
        if let to {
            tables.scan(table, from: from.span, to: to.span, descending: descending, visit)
        } else {
            tables.scan(table, from: from.span, to: nil, descending: descending, visit)
        }
        return pairs
    }

    static func get(_ tables: some Tables, _ table: Table, _ key: [UInt8]) -> [UInt8]? {
        tables.get(table, key.span) { value in
            guard let value else { return nil }
            return value.array
        }
    }

    @Test func emptyState() throws {
        let tables = try open().tables()
        for table in Table.allCases {
            #expect(Self.get(tables, table, [1]) == nil)
            #expect(Self.scan(tables, table).isEmpty)
            #expect(Self.scan(tables, table, descending: true).isEmpty)
        }
        #expect(scratch.names == ["state", "state-lock"])
    }

    @Test func tablesAreApart() throws {
        let engine = try open()
        try engine.transact { writer in
            for table in Table.allCases { writer.put(table, [7].span, [table.rawValue].span) }
        }
        let tables = try engine.tables()
        for table in Table.allCases { #expect(Self.get(tables, table, [7]) == [table.rawValue]) }
    }

    /// Keys that share long beginnings, of lengths around those where labels end.
    static func key(_ generator: inout SeededGenerator) -> [UInt8] {
        let lengths = [1, 2, 8, 499, 500, 501, 502, 999, 1000, 1001, 1500, 1501, 4096]
        let length = lengths[Int(generator.below(UInt64(lengths.count)))]
        var key = [UInt8](repeating: UInt8(generator.below(2)) * 255, count: length)
        for _ in 0..<generator.below(3) {
            let places = [
                0, min(1, length - 1), length - 1, length / 2, min(499, length - 1),
                min(500, length - 1),
            ]
            key[places[Int(generator.below(6))]] = UInt8(generator.below(4)) * 85
        }
        return key
    }

    /// The same changes to both, then the same questions to both.
    @Test(arguments: UInt64(1)...4)
    func equalToTablesInMemory(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed, name: "engine")
        let engine = try open()
        let model = MemoryTables()
        let view = try engine.tables()
        for _ in 0..<4 {
            try engine.transact { writer in
                for _ in 0..<80 { Self.change(&generator, writer, model) }
                Self.compare(&generator, writer, model)
            }
            try view.renew()
            Self.compare(&generator, view, model)
        }
    }

    /// Events are in blocks, whichever way they come and go, and beside those of an earlier program.
    @Test(arguments: UInt64(1)...6)
    func sheetsEqualTablesInMemory(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed, name: "sheets")
        let engine = try open()
        let model = MemoryTables()
        let events = engine.databases[.events]
        let earlier = try engine.environment.begin(writing: true)
        for number in 0..<generator.below(3) * 20 {
            let (key, value) = (Self.event(number), Array("earlier".utf8))
            earlier.put(events, key.span, value.span)
            model.put(.events, key.span, value.span)
        }
        try earlier.commit()
        let view = try engine.tables()
        view.isVerifying = true
        for _ in 0..<12 {
            try engine.transact { writer in
                for _ in 0..<generator.below(30) { Self.changeEvents(&generator, writer, model) }
                if generator.below(2) == 0 { Self.compareEvents(&generator, writer, model) }
            }
            try view.renew()
            Self.compareEvents(&generator, view, model)
        }
        #expect(view.damage == 0)
        try engine.transact { writer in
            for key in Self.scan(model, .events).map({ $0[0] }) { writer.delete(.events, key.span) }
        }
        let reading = try engine.environment.begin(writing: false)
        let sheets = try #require(engine.databases.blocks)
        #expect(reading.count(of: sheets) == 0 && reading.count(of: events) == 0)
    }

    /// Bytes of an event, and the pages of a block of them.
    @Test(arguments: [(30, 1), (350, 1), (2_500, 2), (17_000, 9), (33_000, 9), (70_000, 18)])
    func aSheetEndsWhereLittleIsBlank(size: Int, pages: Int) throws {
        let engine = try open()
        let value = [UInt8](repeating: 1, count: size)
        try engine.transact { writer in
            for key in (0..<100).map(Self.event) { writer.put(.events, key.span, value.span) }
        }
        let reading = try engine.environment.begin(writing: false)
        let first = Self.event(0)
        let bytes = reading.get(try #require(engine.databases.blocks), first.span) {
            $0?.count ?? 0
        }
        #expect(LongValue.pages(bytes + reading.trailer, of: 4096) == pages)
        #expect(bytes + size + 40 > 4096 * pages)
    }

    @Test func aSheetOfAnythingCanBeRead() {
        var generator = SeededGenerator(seed: 1, name: "any sheet")
        for _ in 0..<20_000 {
            var bytes = (0..<generator.below(60)).map { _ in
                UInt8(generator.below(1 + generator.below(256)))
            }
            if generator.below(2) == 0 { bytes.append(little: UInt32(generator.below(9))) }
            let sheet = EventBlock(bytes.span)
            #expect(4 * sheet.count <= bytes.count)
            for index in 0..<sheet.count {
                #expect(sheet.key(index).count + sheet.stored(index).count <= bytes.count)
            }
            #expect((0...sheet.count).contains(sheet.index(of: [7].span)))
        }
    }

    private static func event(_ number: UInt64) -> [UInt8] { [UInt8](bigEndian: number) }
    private static func number(of event: [UInt8]) -> UInt64 {
        event.reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// Adds some at the end or anywhere, or removes some from the beginning or anywhere.
    private static func changeEvents(
        _ generator: inout SeededGenerator, _ writer: LMDBWriter, _ model: MemoryTables
    ) {
        let count = model.count(.events)
        let last =
            scan(model, .events, descending: true, limit: 1).first.map { number(of: $0[0]) } ?? 0
        switch generator.below(6) {
        case 0:
            let from = generator.below(2) == 0 ? [] : event(generator.below(last + 2))
            let limit = Int(generator.below(UInt64(count + 9)))
            for key in scan(model, .events, from: from, limit: limit).map({ $0[0] }) {
                writer.delete(.events, key.span)
                model.delete(.events, key.span)
            }
            let missing = event(last + 1)
            writer.delete(.events, missing.span)
        case 1:
            let from = event(generator.below(2) == 0 ? 0 : generator.below(last + 2))
            let to = event(generator.below(last + 3))
            guard generator.below(4) > 0 else {
                writer.delete(.events, from: from.span, to: nil)
                return model.delete(.events, from: from.span, to: nil)
            }
            writer.delete(.events, from: from.span, to: to.span)
            model.delete(.events, from: from.span, to: to.span)
        default:
            var number = generator.below(3) == 0 ? generator.below(last + 2) : last + 1
            for _ in 0..<generator.below(20) {
                let size = [3, 300, 3_000, 70_000][Int(generator.below(25) / 8)]
                let (key, value) = (
                    event(number), [UInt8](repeating: UInt8(number & 255), count: size)
                )
                writer.put(.events, key.span, value.span)
                model.put(.events, key.span, value.span)
                number += 1 + generator.below(3)
            }
        }
    }

    private static func compareEvents(
        _ generator: inout SeededGenerator, _ tables: some Tables, _ model: MemoryTables
    ) {
        let all = scan(model, .events)
        #expect(scan(tables, .events) == all)
        #expect(scan(tables, .events, descending: true) == all.reversed())
        let end = (all.last.map { number(of: $0[0]) } ?? 0) + 2
        for _ in 0..<10 {
            let (from, to) = (event(generator.below(end)), event(generator.below(end)))
            #expect(get(tables, .events, from) == get(model, .events, from))
            for descending in [false, true] {
                let limit = generator.below(2) == 0 ? 3 : Int.max
                #expect(
                    scan(tables, .events, from: from, to: to, descending: descending, limit: limit)
                        == scan(
                            model, .events, from: from, to: to, descending: descending, limit: limit
                        ))
            }
        }
    }

    static func change(
        _ generator: inout SeededGenerator, _ writer: LMDBWriter, _ model: MemoryTables
    ) {
        let key = key(&generator)
        if generator.below(5) < 2 {
            let found = scan(model, .current, from: key, limit: 1).first?[0] ?? key
            writer.delete(.current, found.span)
            model.delete(.current, found.span)
        } else {
            let value = [UInt8](
                repeating: UInt8(generator.below(256)), count: Int(generator.below(50)))
            writer.put(.current, key.span, value.span)
            model.put(.current, key.span, value.span)
        }
    }

    static func compare(
        _ generator: inout SeededGenerator, _ tables: some Tables, _ model: MemoryTables
    ) {
        #expect(scan(tables, .current) == scan(model, .current))
        for _ in 0..<15 {
            let key = key(&generator)
            #expect(get(tables, .current, key) == get(model, .current, key))
            let to: [UInt8]? = generator.below(4) == 0 ? nil : Self.key(&generator)
            let limit = generator.below(2) == 0 ? 3 : Int.max
            for descending in [false, true] {
                let from = generator.below(5) == 0 ? [] : key
                let found = scan(
                    tables, .current, from: from, to: to, descending: descending, limit: limit)
                let expected = scan(
                    model, .current, from: from, to: to, descending: descending, limit: limit)
                #expect(found == expected, "\(from.count) \(to?.count ?? -1) \(descending)")
            }
        }
    }

    @Test func foldersOfLongKeysGoWithTheirLastKey() throws {
        let engine = try open()
        let keys = [501, 600, 1001, 4096].map { [UInt8](repeating: 9, count: $0) }
        try engine.transact { writer in
            for key in keys { writer.put(.current, key.span, [1].span) }
        }
        try engine.transact { writer in
            for key in keys { writer.delete(.current, key.span) }
            let first = keys[0]
            writer.delete(.current, first.span)
        }
        let transaction = try engine.environment.begin(writing: false)
        for database in [engine.databases.long, engine.databases[.current]] {
            guard var cursor = transaction.cursor(database) else {
                Issue.record("no cursor")
                continue
            }
            cursor.first()
            let isEmpty = !cursor.isValid
            #expect(isEmpty)
        }
    }

    /// Whatever is put and deleted, the value is found behind its number, and none is left over.
    @Test func historyLiesInTwoParts() throws {
        let engine = try open()
        let keys = (UInt8(1)...9).map { [UInt8](repeating: $0, count: 20) }
        let (old, dropped) = ([UInt8](repeating: 7, count: 50), keys[3])
        let last = keys[8]
        let transaction = try engine.environment.begin(writing: true)
        transaction.put(engine.databases[.history], last.span, old.span)
        try transaction.commit()
        for round in UInt8(1)...2 {
            try engine.transact { writer in
                for key in keys.prefix(8) {
                    let value = [UInt8](repeating: round, count: Int(key[0]))
                    writer.put(.history, key.span, value.span)
                }
                writer.delete(.history, dropped.span)
            }
        }
        let tables = try engine.tables()
        #expect(Self.get(tables, .history, keys[1]) == [2, 2])
        #expect(Self.get(tables, .history, keys[3]) == nil)
        let expected = [1, 2, 3, 5, 6, 7, 8].map { [UInt8](repeating: 2, count: $0) } + [old]
        #expect(Self.scan(tables, .history).map { $0[1] } == expected)
        let values = try #require(engine.databases.values)
        let reading = try engine.environment.begin(writing: false)
        #expect(reading.count(of: values) == 7)
    }

    @Test func viewsSeeWhatWasThereWhenTheyWereRenewed() throws {
        let engine = try open()
        let view = try engine.tables()
        try engine.transact { $0.put(.meta, [1].span, [1].span) }
        #expect(Self.get(view, .meta, [1]) == nil)
        #expect(Self.get(try engine.tables(), .meta, [1]) == [1])
        try view.renew()
        #expect(Self.get(view, .meta, [1]) == [1])
    }

    @Test func viewOutlivesItsEngine() throws {
        var engine: Engine? = try open()
        try engine?.transact { $0.put(.meta, [1].span, [1].span) }
        let view = try #require(try engine?.tables())
        engine = nil
        #expect(Self.get(view, .meta, [1]) == [1])
    }

    @Test func openedAgain() throws {
        do { try open().transact { $0.put(.history, [1, 2].span, [3].span) } }
        #expect(Self.get(try open().tables(), .history, [1, 2]) == [3])
    }

    @Test func fullMapLeavesTheStateAsItWasAndMayBeTriedAgain() throws {
        let engine = try Engine(scratch.path, mapBytes: 1 << 20)
        try engine.transact { $0.put(.meta, [1].span, [1].span) }
        let value = [UInt8](repeating: 7, count: 100_000)
        func grow() throws(DiskFailure) {
            try engine.transact { writer in
                writer.put(.meta, [1].span, [2].span)
                for number in UInt8(0)..<20 { writer.put(.current, [number].span, value.span) }
                writer.delete(.meta, [1].span)
                _ = Self.scan(writer, .current)
            }
        }
        let fault = DiskFailure.Fault(
            action: "write to", path: scratch.path("state"), code: MDB_MAP_FULL)
        #expect(throws: DiskFailure.noSpace(fault)) { try grow() }
        #expect(throws: DiskFailure.noSpace(fault)) { try grow() }
        let tables = try engine.tables()
        #expect(Self.get(tables, .meta, [1]) == [1])
        #expect(Self.scan(tables, .current).isEmpty)
        try engine.transact { $0.put(.meta, [1].span, [3].span) }
    }

    @Test func mapIsWidenedAtOpening() throws {
        let value = [UInt8](repeating: 7, count: 100_000)
        func fill(_ numbers: Range<UInt8>) throws {
            let engine = try Engine(scratch.path, mapBytes: 1 << 20)
            try engine.transact { writer in
                for number in numbers { writer.put(.current, [number].span, value.span) }
            }
        }
        try fill(0..<7)
        try fill(7..<20)
        #expect(throws: DiskFailure.self) { try fill(20..<120) }
    }

    @Test func mapIsNarrowerWhereAddressesAreFew() throws {
        let engine = try Engine(scratch.path, mapBytes: 1 << 48)
        try engine.transact { $0.put(.meta, [1].span, [1].span) }
        #expect(Self.get(try engine.tables(), .meta, [1]) == [1])
    }

    @Test func mapIsWideFromTheStartAndTheFileSmall() throws {
        let engine = try Engine(scratch.path)
        try engine.transact { $0.put(.meta, [1].span, [1].span) }
        #expect(Scratch.read(scratch.path("state")).count < 1 << 20)
    }

    @Test func interruptedRestoreIsRemoved() throws {
        do { try open().transact { $0.put(.meta, [1].span, [1].span) } }
        do { _ = try StateRestore(scratch.path, mapBytes: Self.map) }
        #expect(scratch.names.contains("state.new"))
        #expect(Self.get(try open().tables(), .meta, [1]) == [1])
        #expect(scratch.names == ["state", "state-lock"])
    }

    @Test func notAStateFile() {
        Scratch.write(scratch.path("state"), [UInt8](repeating: 1, count: 8192))
        let fault = DiskFailure.Fault(
            action: "open", path: scratch.path("state"), code: MDB_INVALID)
        #expect(throws: DiskFailure.io(fault)) { try open() }
        #expect(DiskFailure.io(fault).description.contains("not an LMDB file"))
    }

    @Test func largeValues() throws {
        let engine = try open()
        let value = (0..<1 << 20).map { UInt8(truncatingIfNeeded: $0 >> 8) }
        try engine.transact { $0.put(.current, [1].span, value.span) }
        #expect(Self.get(try engine.tables(), .current, [1]) == value)
    }

    @Test func snapshotStaysWhileOthersCommit() throws {
        let engine = try open()
        try engine.transact { writer in
            for number in UInt8(0)..<200 { writer.put(.current, [number].span, [1].span) }
        }
        let snapshot = try engine.snapshot()
        try engine.transact { writer in
            for number in UInt8(0)..<200 { writer.put(.current, [number].span, [2].span) }
        }
        #expect(Self.scan(snapshot.tables, .current).allSatisfy { $0[1] == [1] })
    }
}

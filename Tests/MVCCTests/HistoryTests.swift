import Base
import Testing

@testable import MVCC

extension MemoryTables {
    /// The same state, with each replaced version in `history`.
    func asEarlierProgramsWrote() -> MemoryTables {
        let tables = copy()
        scan(.history, from: Bytes(), to: nil, descending: false) { key, _ in
            if Layout.isIndexKey(key) { tables.delete(.history, key) }
            return true
        }
        scan(.events, from: Bytes(), to: nil, descending: false) { place, record in
            let event = Layout.Event(record)
            var plain: [UInt8] = []
            Layout.Event.encode(plain: event.kind, event.key, into: &plain)
            tables.put(.events, place, plain.span)
            guard !event.replaced.isEmpty else { return true }
            let header = Layout.Header(event.replaced)
            let value = event.replaced.extracting(Layout.Header.size...)
            Layout.Superseded.encode(header, key: event.key, value: value, into: &plain)
            let filed = Layout.history(Hash64.of(event.key), header.order)
            tables.put(.history, filed.span, plain.span)
            return true
        }
        return tables
    }

    /// What another member makes of this state.
    func asSnapshot() throws -> MemoryTables {
        let tables = MemoryTables()
        for chunk in SnapshotTests.chunks(self) {
            try SnapshotCodec.restore(chunk: chunk.span, into: tables)
        }
        return tables
    }
}

@Suite struct PastTests {
    /// One key with so many versions that index entries lead to them, between others.
    private static func busy() throws -> (MVCC, MemoryTables) {
        let tables = MemoryTables()
        var store = MVCC(tables: tables)
        for number in 0..<600 {
            try store.put("busy", "\(number)")
            if number % 5 == 0 { try store.put("quiet \(number % 50)", "\(number)") }
            if number % 90 == 0 { try store.delete(.prefix(bytes("busy"))) }
            if number % 31 == 0 { store.checkpoint(into: tables) }
        }
        store.checkpoint(into: tables)
        return (store, tables)
    }

    @Test func everyVersionIsFound() throws {
        let (store, tables) = try Self.busy()
        // Nothing of it was ever on a disk.
        var twin = MVCC(tables: MemoryTables())
        for number in 0..<600 {
            try twin.put("busy", "\(number)")
            if number % 5 == 0 { try twin.put("quiet \(number % 50)", "\(number)") }
            if number % 90 == 0 { try twin.delete(.prefix(bytes("busy"))) }
        }
        #expect(tables.count(.history) > 20)
        for form in [tables, tables.asEarlierProgramsWrote(), try tables.asSnapshot()] {
            let again = MVCC(tables: form)
            for at in 1...store.revision.rawValue {
                #expect(try again.text(at: at) == twin.text(at: at))
            }
            #expect(try again.seen(from: 1, previous: true) == twin.seen(from: 1, previous: true))
            #expect(Audit(of: form, limit: 3).faults == [])
        }
    }

    /// Between eras in which much is written there are others in which little is.
    @Test func everyVersionIsFoundAcrossEras() throws {
        let tables = MemoryTables()
        var store = MVCC(tables: tables)
        var texts: [Int64: [String]] = [:]
        for part in 0..<9 {
            for number in 0..<(part % 3 == 0 ? 150 : 3) {
                try store.put(number == 1 ? "quiet \(part % 4)" : "busy", "\(part) \(number)")
                texts[store.revision.rawValue] = try store.text(at: store.revision.rawValue)
                if number % 40 == 0 { store.checkpoint(into: tables) }
            }
            store.checkpoint(into: tables)
            var meta = Meta.read(from: tables)
            meta.revision = Revision(rawValue: meta.revision.rawValue + Int64(part % 4) << 17)
            let (key, record) = (Meta.key, meta.encoded)
            tables.put(.meta, key.span, record.span)
            store = MVCC(tables: tables)
        }
        for (revision, text) in texts { #expect(try store.text(at: revision) == text) }
        #expect(Audit(of: tables, limit: 3).faults == [])
    }

    /// Whoever got the state from others hands it on as they did.
    @Test func aSnapshotIsHandedOnAsItWas() throws {
        let (_, tables) = try Self.busy()
        let chunks = SnapshotTests.chunks(tables)
        #expect(try SnapshotTests.chunks(tables.asSnapshot()) == chunks)
        let seen = try MVCC(tables: tables).seen(from: 1)
        #expect(
            try MVCC(tables: tables.asEarlierProgramsWrote().asSnapshot()).seen(from: 1) == seen)
    }

    /// Of keys that nobody asked for, events tell no more than that they were written.
    @Test func eventsOfARange() throws {
        let (store, _) = try Self.busy()
        var told: [String] = []
        try store.events(from: .first, through: store.revision, of: range("quiet 5")) { event in
            guard event.key.compared(to: bytes("quiet 5").span) == 0 else { return true }
            told.append(
                "\(event.facts.mod.rawValue) " + String(decoding: event.value.array, as: UTF8.self))
            return true
        }
        var all: [String] = []
        try store.events(from: .first, through: store.revision) { event in
            guard event.key.compared(to: bytes("quiet 5").span) == 0 else { return true }
            all.append(
                "\(event.facts.mod.rawValue) " + String(decoding: event.value.array, as: UTF8.self))
            return true
        }
        #expect(told == all && told.count == 12)
    }

    /// What an earlier program filed leaves with the rest.
    @Test func compactionRemovesBothForms() throws {
        let (store, tables) = try Self.busy()
        for form in [tables, tables.asEarlierProgramsWrote()] {
            var again = MVCC(tables: form)
            for number in 0..<40 { try again.put("busy", "again \(number)") }
            again.checkpoint(into: form)
            let middle = store.revision.rawValue + 20
            try again.compact(to: Revision(rawValue: middle))
            let before = try again.text(at: middle)
            again.checkpoint(into: form)
            #expect(try again.text(at: middle) == before)
            #expect(form.count(.events) == 21)
            try again.compact(to: again.revision)
            again.checkpoint(into: form)
            #expect(form.count(.events) == 1 && form.count(.history) <= 1)
            #expect(Audit(of: form, limit: 3).faults == [])
        }
    }
}

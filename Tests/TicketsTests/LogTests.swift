import Base
import Logs
import Testing
import UnitFiles
import Wire

@Suite struct LogTests {
    private func record(_ message: [UInt8], _ fields: [String: String] = [:], at time: UInt64 = 5)
        -> JournalRecord
    {
        JournalRecord(time: time) { $0 == "MESSAGE" ? message : fields[$0].map { Array($0.utf8) } }
    }

    private func line(_ time: UInt64, _ unit: String = "a", on machine: String = "m1") -> LogLine {
        LogLine(JournalEntry(unit: unit, timeUs: time), on: machine)
    }

    @Test func aSourceHasEveryReplicaOfItsServicesAndNoOther() throws {
        let units = [
            "shop:web.service", "shop:web@7.service", "shop:web2.service", "shop2:web.service",
            "web.service",
        ]
        #expect(
            units.filter(LogSource.namespace("shop", services: ["shop:web"]).includes)
                == Array(units[..<2]))
        #expect(
            units.filter(LogSource.namespace("shop", services: []).includes) == Array(units[..<3]))
        #expect(
            units.filter(LogSource.namespace("shop", services: ["shop2:web", "web"]).includes) == []
        )
        #expect(units.filter(LogSource.unit(try UnitName("shop:web@")).includes) == [units[1]])
    }

    private static let id = String(repeating: "ab", count: 32)

    @Test(arguments: [
        ("GET /", ["CONTAINER_ID": "1", "MARTLET_OUTPUT": "detached"], JournalOrigin.application),
        (id, ["_TRANSPORT": "stdout", "MARTLET_OUTPUT": "attached"], .application),
        (id, ["_TRANSPORT": "stdout", "MARTLET_OUTPUT": "detached"], .system),
        (id, ["_TRANSPORT": "stdout", "_COMM": "podman"], .system),
        (id, ["_TRANSPORT": "stdout", "_COMM": "sha256sum"], .application),
        ("Error: no such file", ["_TRANSPORT": "stdout", "MARTLET_OUTPUT": "detached"], .runtime),
        ("conmon 1 <nwarn>", ["_TRANSPORT": "syslog", "_COMM": "conmon"], .system),
        ("Started", ["_PID": "1", "UNIT": "a.service"], .system),
        ("forged", ["_PID": "7", "UNIT": "a.service", "_TRANSPORT": "journal"], .application),
        (
            "killed", ["_PID": "1", "UNIT": "a", "MESSAGE_ID": "fe6faa94e7774663a0da52717891d8ef"],
            .outOfMemory
        ),
    ])
    func whoHasWrittenALine(message: String, fields: [String: String], origin: JournalOrigin) {
        #expect(record(Array(message.utf8), fields).origin == origin)
    }

    @Test func oddBytesAreEscapedAndColoursDropped() throws {
        let filter = try LogFilter(CallTicket(journal: JournalRequest(pattern: "error \\w")))
        let messages = [
            Array("10%\rERROR a\n".utf8), Array("ERROR b".utf8) + [0xE9],
            Array("\u{1B}[2KERROR c\r\n".utf8),
            Array("\u{1B}[1;31mERROR\u{1B}[0m d".utf8), Array("fine".utf8),
        ]
        let texts = try messages.compactMap { try filter.entry(of: record($0)) }.flatMap {
            LogLine($0, on: "m").texts
        }
        #expect(texts == [#"10%\x0dERROR a"#, #"ERROR b\xe9"#, #"\x1b[2KERROR c"#, "ERROR d"])
    }

    @Test func aLineThatWasCutIsJoined() {
        var joiner = LineJoiner()
        let piece = [UInt8](repeating: 0x61, count: 8_192)
        let (whole, cut) = (
            ["CONTAINER_ID": "1"], ["CONTAINER_ID": "1", "CONTAINER_PARTIAL_MESSAGE": "true"]
        )
        let records = [
            record(piece, cut), record([1], ["CONTAINER_ID": "2"]), record(piece, cut),
            record([2, 0x0A], whole),
            record([3, 3], cut), record(piece, cut),
        ]
        let lines =
            records.compactMap { joiner.join($0) { [Array("CONTAINER_ID=1".utf8)] } }
            + joiner.takeRest()
        #expect(
            lines.map(\.message.count) == [1, 16_385, 2, 8_192]
                && lines[1].text("CONTAINER_ID") == "1")
    }

    @Test func aPatternIsRefusedOrDecided() throws {
        #expect(try !LinePattern("Error").matches(Array("ERROR".utf8)))
        #expect(try LinePattern("é").matches([0xFF] + Array("É".utf8)))
        #expect(try !LinePattern("a").matches([]))
        #expect(throws: LinePattern.Fault.self) { try LinePattern("(") }
        let endless = try LinePattern("^(a+)+$")
        #expect(throws: LinePattern.Fault.self) {
            try endless.matches([UInt8](repeating: 0x61, count: 60) + [0x62])
        }
    }

    @Test func sinceIsIncludedAndUntilIsNot() throws {
        let filter = try LogFilter(CallTicket(sinceUs: 2, journal: JournalRequest(untilUs: 4)))
        #expect(
            try (1...4).compactMap { try filter.entry(of: record([], at: $0))?.timeUs } == [2, 3])
    }

    @Test func entriesArriveInPiecesOfAnySize() throws {
        let entries = (1...3).map { JournalEntry(unit: "a", timeUs: $0, message: [0x0A, 0xFF]) }
        var decoder = EntryDecoder()
        #expect(try entries.flatMap(\.framed).flatMap { try decoder.decode([$0]) } == entries)
    }

    @Test func damagedFramesYieldAnErrorOrWholeEntries() {
        var generator = SeededGenerator(seed: 71, name: "frames")
        let intact = JournalEntry(unit: "shop:a.service", timeUs: .max, message: [0x1B, 0x5B])
            .framed
        for _ in 0..<2_000 {
            var (bytes, decoder) = (intact + intact, EntryDecoder())
            bytes[Int.random(in: bytes.indices, using: &generator)] = UInt8(
                truncatingIfNeeded: generator.next())
            let texts = ((try? decoder.decode(bytes)) ?? []).flatMap {
                LogLine($0, on: "m").journalTexts
            }
            #expect(!texts.joined().utf8.contains(0x1B))
        }
    }

    @Test func anEarlierReleaseIsFilteredHere() throws {
        let filter = try LogFilter(CallTicket(journal: JournalRequest(pattern: "b")))
        var decoder = EntryDecoder(ofEarlierRelease: "a.service", filter)
        let lines = [
            #"{"MESSAGE":"a"}"#, #"{"MESSAGE":[98,13,99],"__REALTIME_TIMESTAMP":"7"}"#,
            #"{"MESSAGE":"b","_PID":"1","UNIT":"a.service"}"#, "{",
        ]
        let entries = try decoder.decode(Array(lines.joined(separator: "\n").utf8))
        #expect(
            entries.map(\.message) == [[98, 13, 99]] && entries[0].timeUs == 7
                && entries[0].unit == "a.service")
    }

    @Test func aLineWaitsForTheMachinesThatCouldHaveAnEarlierOne() {
        var merge = LogMerge(tail: nil)
        let (first, second) = (merge.addStream(isAwaited: true), merge.addStream(isAwaited: true))
        for time: UInt64 in [1, 4, 9] { merge.add(line(time), to: first) }
        #expect(merge.take() == [] && merge.isAhead(first) && !merge.isAhead(second))
        // This machine's clock is set back.
        for time: UInt64 in [5, 2] { merge.add(line(time, on: "m2"), to: second) }
        #expect(merge.take().map(\.entry.timeUs) == [1, 4, 5, 2] && !merge.isAhead(second))
        merge.release(second)
        #expect(merge.take() == [line(9)] && merge.isWaiting)
    }

    @Test func aTailCountsForEachReplicaOnAllMachinesAndNotForNewLines() {
        var merge = LogMerge(tail: 2)
        let (first, second) = (merge.addStream(isAwaited: true), merge.addStream(isAwaited: true))
        for item in [line(1, "crashed"), line(2), line(3)] { merge.add(item, to: first) }
        merge.release(first)
        for time: UInt64 in 7...9 { merge.add(line(time), to: first) }
        merge.add(line(4, on: "m2"), to: second)
        #expect(merge.take() == [] && !merge.isAhead(second))
        merge.release(second)
        #expect(merge.take().map(\.entry.timeUs) == [1, 3, 4, 7, 8, 9])
    }
}

import AccessLog
import Base
import Logs
import Testing
import UnitFiles
import Wire

@Suite struct LogTests {
    private var machine = Machine()

    @Test mutating func aRequestHasItsClientPathStatusTimeAndReplica() throws {
        machine.receive(Line(host: "SHOP.test:443", route: "shop.test", path: "/api/cart"))
        #expect(try machine.shown() == ["203.0.113.9 GET SHOP.test:443/api/cart 200 12ms web@2"])
        let json = try JSON(parsing: machine.entries()[0].json)
        #expect(json["domain"]?.text == "shop.test/api" && json["namespace"]?.text == "shop")
        #expect(json["status"]?.integer == 200 && json["cause"] == .null)
        #expect(json["time"]?.text == "2027-01-15T08:00:00.000Z" && json["machine"]?.text == "m1")
    }

    @Test(arguments: [
        (Line(status: 500).bytes, "500 12ms web@2 (the replica itself answered with this error)"),
        (Line(status: 404).bytes, "404 12ms web@2"),
        (Line(status: 308, state: "LR", server: "-:-").bytes, "308 12ms -"),
        (Line(status: 404, state: "LR", host: "other.test").bytes, "(no service has this domain)"),
        (Line(status: 401, state: "LR").bytes, "(the password is missing or wrong)"),
        (Line(status: 429, state: "PR").bytes, "its limit of requests)"),
        (
            Line(status: 503, state: "SC", server: "-:-").bytes,
            "- (no healthy replica was available)"
        ),
        (Line(status: 503, state: "SC").bytes, "refused the connection, or cannot be reached)"),
        (Line(status: 504, state: "sH").bytes, "(the replica did not answer in time)"),
        (Line(status: 502, state: "SH").bytes, "closed the connection without a response)"),
        (Line(status: 502, state: "PH").bytes, "not valid HTTP, or its headers are too large)"),
        (Line(status: 200, state: "SD").bytes, "before the response was complete)"),
        (
            Line(status: 503, state: "CC").bytes,
            "/ - 12ms web@2 (the client left before the response)"
        ),
        (Line(status: 101, state: "CD").bytes, "101 12ms web@2"),
        (Line(status: 500, state: "IH").bytes, "(haproxy has ended it in the state 'IH')"),
        (
            Line.failure(400, "PR"),
            "10.0.0.9 - shop.test 400 0ms - (the request is not valid HTTP, or its headers are too large)"
        ),
        (
            Line.failure(408, "cR", name: "-"),
            "- - 408 0ms - (the client did not send its request in time)"
        ),
        (
            Line.failure(
                0, "PR", "SSL handshake failure", tls: "error:0A00009C:SSL routines::http request"),
            "- 0ms - (the TLS handshake failed: the client sent plain HTTP)"
        ),
        (
            Line.failure(
                0, "PR", "SSL handshake failure",
                tls: "error:0A000418:SSL routines::tlsv1 alert unknown ca"),
            "the client rejects the certificate (tlsv1 alert unknown ca))"
        ),
        (
            Line.failure(0, "PR", "Timeout during SSL handshake"),
            "failed: Timeout during SSL handshake)"
        ),
        (Line.failure(0, "PR", "SSL handshake failure"), "and may not trust the certificate)"),
    ])
    mutating func anErrorHasItsCauseInWords(line: [UInt8], end: String) throws {
        machine.receive(line)
        let shown = try machine.shown()
        #expect(shown.count == 1 && shown[0].hasSuffix(end), "\(shown)")
    }

    @Test mutating func aNamespaceSeesOnlyItsOwnRequests() throws {
        for host in ["shop.test", "blog.test", "other.test"] { machine.receive(Line(host: host)) }
        machine.receive(Line.failure(400, "PR", name: "A.shop.test"))
        #expect(try machine.shown().count == 4 && machine.shown(to: "shop").count == 2)
        // The address is that of a replica of 'shop', whose name stays hidden.
        #expect(
            try machine.shown(to: "blog") == ["203.0.113.9 GET blog.test/ 200 12ms 10.1.0.2:80"])
        #expect(try machine.shown(to: "blog", domain: "shop.test") == [])
        for other in ["sho", "unknown", "plain", "../shop"] {
            #expect(try machine.shown(to: other) == [])
        }
        machine.serve(owner: "next")
        #expect(try machine.shown(to: "next") == [])
        #expect(throws: RequestFilter.Fault.self) {
            try RequestFilter(.unit(UnitName("shop:web.service")), CallTicket(), on: "m1")
        }
    }

    @Test(arguments: [
        ("shop.test", 3), ("shop.test/api", 1), ("*.shop.test", 1), ("a.shop.test", 1),
        ("other.test", 1), ("b.shop.test", 0),
    ])
    mutating func aDomainChoosesItsRequests(domain: String, count: Int) throws {
        for path in ["/", "/api/x", "/apis"] { machine.receive(Line(path: path)) }
        machine.receive(Line(host: "a.shop.test", route: "*.shop.test"))
        machine.receive(Line(status: 404, state: "LR", host: "Other.test.:80", route: "*.test"))
        #expect(try machine.shown(domain: domain).count == count)
    }

    @Test mutating func aTailCountsAllOwnersTogetherAndHasTheNoticesOfItsTime() throws {
        machine.recorder.note("early", at: machine.now)
        for number in 1...6 {
            let host = number % 2 == 0 ? "shop.test" : "blog.test"
            machine.receive(Line(status: number > 4 ? 500 : 200, host: host, path: "/\(number)"))
            if number == 4 { machine.recorder.note("late", at: machine.now) }
        }
        let numbers = { (lines: [String]) in
            lines.map { $0.split(separator: "/").last?.split(separator: " ").first ?? "" }
        }
        #expect(try numbers(machine.shown(tail: 3)) == ["4", "late", "5", "6"])
        #expect(try numbers(machine.shown(pattern: "shop.* 500 ")) == ["early", "late", "6"])
        #expect(try machine.shown(tail: 0) == [])
    }

    @Test mutating func aCallGoesOnAfterItsCursor() throws {
        machine.receive(Line(), times: 3)
        let all = try machine.entries()
        let ticket = CallTicket(lines: 1, journal: JournalRequest(afterCursor: all[0].cursor))
        let filter = try RequestFilter(.requests(of: nil), ticket, on: "m1")
        let rest = try filter.entries(in: machine.files.values.flatMap { $0 }, of: "any")
        #expect(rest.map(\.cursor) == all.dropFirst().map(\.cursor) && rest.count == 2)
        #expect(filter.ticket.lines == Logs::Limits.allLines)
    }

    @Test mutating func aReplicaThatHasGoneIsNamedForAWhile() throws {
        for seconds in [599, 1] {
            machine.tick(seconds: seconds)
            machine.serve(hasInstances: false)
            machine.receive(Line())
        }
        #expect(
            try machine.shown().map { $0.split(separator: " ").last } == ["web@2", "10.1.0.2:80"])
    }

    @Test mutating func lossesAreReportedButNotEverySecond() throws {
        var drops = ProxyDrops()
        let answers = [(7, 3), (7, 5), (7, 5), (8, 4)].map { "Pid: \($0)\nDroppedLogs: \($1)\n" }
        #expect((answers + [""]).map { drops.read(info: $0) } == [0, 2, 0, 4, 0])
        for _ in 0..<6 {
            machine.recorder.failed(toWrite: Array("a\nb\n".utf8), of: "any", because: "full")
            machine.tick()
        }
        let expected = [2, 10].map { "dropped \($0) lines of the access log: full" }
        #expect(try machine.shown(to: "blog") == expected)
        #expect(machine.meter.traffic(at: machine.now).droppedLines == 12)
    }

    @Test mutating func aClientsTextCannotForgeALineOrReachTheTerminal() throws {
        machine.receive(Line(host: "a#1B[2J 200#0A", route: "*.", path: "/#FF#23#E2#80#AE"))
        let host = #"a\x1b[2J\x20200\x0a"#
        #expect(
            try machine.shown()[0].lowercased().contains(
                host.lowercased() + #"/\xff#\xe2\x80\xae "#))
    }

    /// Whatever arrives is at most one line, which is safe to show and is valid JSON.
    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    mutating func damagedLinesAreHarmless(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed, name: "lines")
        let alphabet = Array("\t\n#{}-:9/.\u{1B}\0".utf8) + [0xFF, 0xC2, 0x9B]
        let count = 1_000
        for _ in 0..<count {
            var bytes =
                Bool.random(using: &random) ? Line().bytes : Line.failure(0, "PR", "x", tls: "y")
            for _ in 0..<random.below(4) {
                let start = Int(random.below(UInt64(bytes.count)))
                let end = min(bytes.count - 1, start + Int(random.below(3)))
                let byte = alphabet.randomElement(using: &random) ?? 0
                let times = [0, 1, 1, 20][Int(random.below(4))]
                bytes.replaceSubrange(start..<end, with: Array(repeating: byte, count: times))
            }
            machine.receive(bytes)
        }
        let entries = try machine.entries(tail: 2 * count)
        #expect((count / 4..<count).contains(entries.count))
        for entry in entries {
            let text = try #require(String(validating: entry.message, as: UTF8.self))
            #expect(!text.unicodeScalars.contains(where: TerminalText.isControl), "\(text)")
            #expect(try JSON(parsing: entry.json)["machine"]?.text == "m1")
        }
    }

    @Test func aFloodPushesOutOnlyItsOwnFiles() {
        var sizes = [
            "served-of-blog@1.log": 5 << 20, "failed-of-shop@2.log": 900, "other": 1 << 30,
        ]
        var space = RequestSpace(sizes: sizes)
        // The clock stands still, and so cannot order the files.
        for _ in 0..<1_000 {
            let (file, excess) = space.add(300_000, of: "served-of-shop", at: 7)
            sizes[file.name, default: 0] += 300_000
            for old in excess { #expect(sizes.removeValue(forKey: old.name) != nil) }
        }
        #expect(sizes.removeValue(forKey: "other") != nil)
        #expect((126 << 20...128 << 20).contains(sizes.values.reduce(0, +)))
        #expect(sizes["served-of-blog@1.log"] != nil && sizes["failed-of-shop@2.log"] != nil)
        #expect(
            sizes["served-of-shop@7.log"] == nil && sizes["served-of-shop@256.log"] == 1_200_000)
        #expect(space.add(1, of: "failed-of-shop", at: 9).file.name == "failed-of-shop@9.log")
    }
}

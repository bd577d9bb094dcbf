import Base
import EventLoop
import Glibc
import HTTP
import Testing

/// A server and its clients on one loop.
private final class TestServer {
    let loop = Loop()
    var server: Server?
    var address = Address.unix("")

    init(
        at place: Address = .host("127.0.0.1", port: 0), connections: Int = 100,
        timeout: Instant.Span = HTTP.Limits.timeout,
        _ handler: @escaping (Exchange) -> Void
    ) throws {
        let server = Server(
            on: loop, connections: connections, timeout: timeout, handler: handler)
        address = try server.open(place, number: 7)
        self.server = server
    }

    deinit {
        loop.stop()
        loop.run()
        #expect(loop.openHandles == 0)
    }

    func call(_ text: String) throws -> Caller {
        let caller = Caller()
        caller.connect = Connect.start(on: loop, to: address) { outcome in
            guard case .success(let stream) = outcome else {
                caller.hasEnded = true
                return
            }
            caller.stream = stream
            stream.onRead = {
                caller.bytes.append($0)
                return $0.count
            }
            stream.onEnd = { _ in caller.hasEnded = true }
            stream.resumeReading()
            stream.send(Array(text.utf8).span)
        }
        return caller
    }

    func turn(_ location: SourceLocation = #_sourceLocation, until condition: () -> Bool) {
        let held = loop.run(for: .seconds(10), until: condition)
        #expect(held, "it did not happen", sourceLocation: location)
    }

    /// Everything that the server sends before it closes the connection.
    func answer(_ text: String) throws -> String {
        let caller = try call(text)
        turn { caller.hasEnded }
        return caller.text
    }
}

private final class Caller {
    var connect: Connect?
    var stream: EventLoop.Stream?
    var bytes: [UInt8] = []
    var hasEnded = false
    var text: String { String(decoding: bytes, as: UTF8.self) }

    func say(_ text: String) { stream?.send(Array(text.utf8).span) }
}

@Suite struct DrainTests {
    @Test func aRequestThatHasBegunIsAnswered() throws {
        let test = try TestServer(ServerTests.echo)
        let caller = try test.call("GET /late HTTP/1.1\r\n")
        test.turn { test.server?.connectionCount == 1 && caller.stream != nil }
        var isDrained = false
        test.server?.drain(within: .seconds(60)) { isDrained = true }
        #expect(!test.loop.run(for: .milliseconds(30)) { isDrained })
        caller.say("Host: h\r\n\r\n")
        test.turn { isDrained && caller.text.contains("GET /late") }
    }

    @Test func aSilentClientDelaysItOnlyUntilTheLimit() throws {
        let test = try TestServer(ServerTests.echo)
        let caller = try test.call("GET")
        test.turn { test.server?.connectionCount == 1 }
        var isDrained = false
        test.server?.drain(within: .milliseconds(20)) { isDrained = true }
        test.turn { isDrained }
        #expect(caller.text.isEmpty)
    }
}

@Suite struct ServerTests {
    static func echo(_ exchange: Exchange) {
        let words = "\(exchange.method) \(exchange.target) \(exchange.header("X-Word") ?? "-") "
        exchange.answer(
            200, [("X-Door", "\(exchange.listenerNumber)")], Array(words.utf8) + exchange.body)
    }

    @Test func aRequestIsAnswered() throws {
        let house = try TestServer(Self.echo)
        let answer = try house.answer(
            "PUT /a%2Fb?c=d HTTP/1.1\r\nHost: x\r\nX-Word: hey\r\nContent-Length: 4\r\n"
                + "Connection: close\r\n\r\nbody")
        #expect(answer.hasPrefix("HTTP/1.1 200 OK\r\n"))
        #expect(answer.contains("X-Door: 7\r\n"))
        #expect(answer.hasSuffix("\r\n\r\nPUT /a%2Fb?c=d hey body"))
    }

    @Test(arguments: [("http://h:1/a?b", "h:1 /a?b"), ("HTTP://h?b", "h /?b"), ("/a", "x /a")])
    func anAbsoluteTargetGivesTheHost(_ target: String, _ expected: String) throws {
        let server = try TestServer {
            $0.answer(200, [], Array("\($0.header("Host") ?? "") \($0.target)".utf8))
        }
        let answer = try server.answer(
            "GET \(target) HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        #expect(answer.hasSuffix("\r\n\r\n\(expected)"))
    }

    /// llhttp knows QUERY from version 9.2 on.
    @Test(arguments: ["QUERY", "BREW"]) func anUnknownMethodIsRefused(_ method: String) throws {
        let server = try TestServer { $0.answer(405, [], []) }
        let answer = try server.answer(
            "\(method) / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        #expect(answer.hasPrefix("HTTP/1.1 501") || answer.hasPrefix("HTTP/1.1 405"))
    }

    @Test(arguments: [("application/grpc", "not gRPC"), ("application/json", "505")])
    func http2IsRefusedAtItsFirstRequest(_ type: String, _ expected: String) throws {
        let server = try TestServer(Self.echo)
        var refused: [ForeignProtocol] = []
        server.server?.onForeignProtocol = { refused.append($0) }
        let caller = try server.call("PRI * HT")
        server.turn { caller.stream != nil }
        caller.say("TP/2.0\r\n\r\nSM\r\n\r\n")
        server.turn { caller.bytes == HTTP2Refusal.settings }
        caller.say("\0\0\u{10}\u{1}\u{5}\0\0\0\u{1}\(type)")
        server.turn { caller.hasEnded }
        #expect(caller.text.components(expected) == 1)
        #expect(refused == [.http2])
    }

    @Test func http2FramesFuzz() {
        var generator = SeededGenerator(seed: 1, name: "http2")
        var answered = 0
        for _ in 0..<5_000 {
            let frames = (0..<generator.next() % 40).map { _ in
                [0, 0, 0, 0, 1, 1, 4, 255][Int(generator.next() % 8)] as UInt8
            }
            let input = HTTP2Refusal.preface + frames
            guard let response = HTTP2Refusal.response(to: input, message: "") else { continue }
            answered += 1
            #expect(HTTP2Refusal.response(to: input + frames, message: "") == response)
        }
        #expect(answered > 0)
    }

    @Test func severalFollowOnOneConnection() throws {
        let house = try TestServer(Self.echo)
        let one = "GET /1 HTTP/1.1\r\nHost: x\r\n\r\n"
        let answer = try house.answer(
            one + one + "GET /2 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        #expect(answer.components("GET /1 -") == 2)
        #expect(answer.components("GET /2 -") == 1)
    }

    @Test func anAnswerMayComeLater() throws {
        var held: [Exchange] = []
        let house = try TestServer { held.append($0) }
        let caller = try house.call("GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        house.turn { held.count == 1 }
        #expect(caller.bytes.isEmpty)
        held[0].answer(404, [], Array("none".utf8))
        house.turn { caller.hasEnded }
        #expect(caller.text.hasPrefix("HTTP/1.1 404 Not Found") && caller.text.hasSuffix("none"))
    }

    @Test func aBodyMayComeBitByBit() throws {
        var held: Exchange?
        let house = try TestServer {
            held = $0
            $0.begin(200, [])
        }
        let caller = try house.call("GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        house.turn { caller.text.contains("\r\n\r\n") }
        held?.send(Array("first".utf8))
        house.turn { caller.text.contains("first") }
        held?.send(Array("second".utf8))
        held?.end()
        house.turn { caller.hasEnded }
        #expect(caller.text.contains("second"))
    }

    @Test(arguments: [("GET", "1.1", "abcde"), ("GET", "1.0", "abcde"), ("HEAD", "1.1", "")])
    func aStreamOfKnownLengthHasNoChunksAndKeepsTheConnection(
        method: String, version: String, body: String
    ) throws {
        let test = try TestServer { exchange in
            exchange.begin(200, [], length: 5)
            for part in ["abc", "de"] { exchange.send(Array(part.utf8)) }
            exchange.end()
        }
        let requests = ["keep-alive", "close"].map {
            "\(method) / HTTP/\(version)\r\nHost: x\r\nConnection: \($0)\r\n\r\n"
        }
        let responses = try test.answer(requests.joined()).split(separator: "HTTP/1.1 200 OK")
        #expect(responses.count == 2)
        for response in responses {
            #expect(response.contains("Content-Length: 5\r\n") && !response.contains("chunked"))
            #expect(response.hasSuffix("\r\n\r\n" + body))
        }
    }

    @Test func whoLeavesIsNoticed() throws {
        var held: [Exchange] = []
        var left = 0
        let house = try TestServer { exchange in
            held.append(exchange)
            exchange.onDisconnect { left += 1 }
        }
        let callers = try (0..<3).map { _ in try house.call("GET / HTTP/1.1\r\nHost: x\r\n\r\n") }
        house.turn { held.count == 3 }
        callers[1].stream?.close()
        house.turn { left == 1 }
        for exchange in held { exchange.answer(200, [], []) }
        house.turn { callers[0].text.contains("200 OK") && callers[2].text.contains("200 OK") }
        #expect(left == 1, "the others were answered")
    }

    @Test func aDoorMayHaveALimit() throws {
        let house = try TestServer { $0.answer(200, [], Array("door \($0.listenerNumber)".utf8)) }
        let socket = try DescriptorListener.reserve(.host("127.0.0.1", port: 0))
        house.address = try #require(
            try house.server?.adopt(descriptor: socket, number: 9, limit: 2))
        let words = "GET / HTTP/1.1\r\nHost: x\r\n\r\n"
        let callers = try [house.call(words), house.call(words)]
        house.turn { callers.allSatisfy { $0.text.contains("door 9") } }
        let third = try house.call(words)
        house.turn { third.hasEnded }
        #expect(third.text.isEmpty, "one more is hung up on")
        callers[0].stream?.close()
        house.turn {
            guard let next = try? house.call(words) else { return false }
            house.turn { next.hasEnded || !next.text.isEmpty }
            return next.text.contains("door 9")
        }
        house.server?.close(listeners: 9)
        let late = try house.call(words)
        house.turn { late.hasEnded }
        #expect(late.text.isEmpty)
    }

    @Test func aLongBodyIsRefused() throws {
        let house = try TestServer(Self.echo)
        let size = HTTP.Limits.body + 1
        let answer = try house.answer(
            "PUT / HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: \(size)\r\n\r\n"
                + String(repeating: "x", count: size))
        #expect(answer.hasPrefix("HTTP/1.1 413 "))
        #expect(answer.contains("the request body is larger than \(HTTP.Limits.body) bytes"))
    }

    /// Shapes that one server reads in one way and the next in another, and what is no HTTP at all.
    @Test(arguments: [
        "nonsense\r\n\r\n",
        "GET / HTTP/1.1\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: x\r\nHost: y\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: x\r\n\rX",
        "GET / HTTP/1.1\r\nHost : x\r\n\r\n",
        "GET / HTTP/2.0\r\nHost: x\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: gzip\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: x\r\nContent-Length: 1x\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n",
        "GET / HTTP/1.1\r\nHost: x\r\nX: " + String(repeating: "y", count: 70_000) + "\r\n\r\n",
        "GET /" + String(repeating: "y", count: 70_000) + " HTTP/1.1\r\nHost: x\r\n\r\n",
    ])
    func badRequestsAreRefused(_ request: String) throws {
        var asked = 0
        let house = try TestServer { exchange in
            asked += 1
            Self.echo(exchange)
        }
        let answer = try house.answer(request)
        #expect(asked == 0, "\(answer)")
        #expect(
            answer.hasPrefix("HTTP/1.1 4") || answer.hasPrefix("HTTP/1.1 505"), "\(answer)")
    }

    @Test func manyHeadersAreRefused() throws {
        let house = try TestServer(Self.echo)
        let headers = String(repeating: "X: y\r\n", count: HTTP.Limits.headers)
        let answer = try house.answer("GET / HTTP/1.1\r\nHost: x\r\n\(headers)\r\n")
        #expect(answer.hasPrefix("HTTP/1.1 431 "))
    }

    /// Browsers and curl send it as it is, and etcd takes it.
    @Test func aTargetMayHoldAnyLetters() throws {
        let house = try TestServer(Self.echo)
        let answer = try house.answer(
            "GET /é/日 HTTP/1.1\r\nHost: x\r\nX-Word: ü\r\nConnection: close\r\n\r\n")
        #expect(answer.hasSuffix("GET /é/日 ü "))
    }

    @Test func aBodyMayComeInChunks() throws {
        let house = try TestServer(Self.echo)
        let caller = try house.call(
            "PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nExpect: 100-continue\r\n"
                + "Connection: close\r\n\r\n")
        house.turn { caller.text == "HTTP/1.1 100 Continue\r\n\r\n" }
        caller.say("3\r\none\r\n3\r\ntwo\r\n0\r\nX: trailer\r\n\r\n")
        house.turn { caller.hasEnded }
        #expect(caller.text.hasSuffix("PUT / - onetwo"))
    }

    @Test func aRequestMayComeByteByByte() throws {
        let house = try TestServer(Self.echo)
        let request = "PUT /é HTTP/1.1\r\nHost: x\r\nX-Word: hey\r\nContent-Length: 4\r\n\r\nbody"
        let caller = try house.call("")
        house.turn { caller.stream != nil }
        for byte in request.utf8 {
            caller.stream?.send([byte].span)
            house.loop.poll()
        }
        house.turn { caller.text.hasSuffix("PUT /é hey body") }
    }

    /// What is asked beforehand is heard when the answer before it was given.
    @Test func answersKeepTheirOrder() throws {
        var held: [Exchange] = []
        let house = try TestServer { held.append($0) }
        let caller = try house.call(
            "GET /1 HTTP/1.1\r\nHost: x\r\n\r\nGET /2 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"
        )
        house.turn { held.count == 1 }
        held[0].answer(200, [], Array("first".utf8))
        house.turn { held.count == 2 }
        held[1].answer(200, [], Array("second".utf8))
        house.turn { caller.hasEnded }
        #expect(held[1].target == "/2" && caller.text.hasSuffix("second"))
    }

    @Test func oldCallersAreAnswered() throws {
        let house = try TestServer {
            $0.begin(200, [])
            $0.send(Array("all".utf8))
            $0.end()
        }
        let answer = try house.answer("GET / HTTP/1.0\r\n\r\n")
        #expect(answer.hasSuffix("\r\n\r\nall") && answer.contains("Connection: close\r\n"))
    }

    @Test func aHeadHasNoBody() throws {
        let house = try TestServer(Self.echo)
        let answer = try house.answer("HEAD / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        #expect(answer.contains("Content-Length: 9\r\n") && answer.hasSuffix("\r\n\r\n"))
    }

    /// He has shut his side, and still reads.
    @Test func whoSaysNothingMoreIsAnswered() throws {
        var held: Exchange?
        let house = try TestServer { held = $0 }
        let caller = try house.call("GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        house.turn { held != nil }
        caller.stream?.finish()
        house.loop.poll()
        held?.answer(200, [], Array(repeating: 1, count: 1 << 20))
        house.turn { house.server?.connectionCount == 0 }
    }

    /// A connection that is silent, and one that has begun to ask.
    @Test(arguments: ["", "GET / HTTP/1.1\r\nHost"])
    func whoTakesTooLongIsHungUpOn(_ words: String) throws {
        let house = try TestServer(timeout: .milliseconds(40), Self.echo)
        let caller = try house.call(words)
        house.turn { caller.hasEnded }
        #expect(caller.bytes.isEmpty)
    }

    /// Slow-loris: there is always another byte, and never a whole request.
    @Test(arguments: [
        "GET / HTTP/1.1\r\nHost: x\r\nX: ",
        "PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n",
    ])
    func whoNeverStopsAskingIsHungUpOn(_ words: String) throws {
        let house = try TestServer(timeout: .milliseconds(40), Self.echo)
        let caller = try house.call(words)
        house.turn {
            caller.say("x")
            return caller.hasEnded
        }
        #expect(caller.bytes.isEmpty)
    }

    @Test func whoDoesNotReadIsHungUpOn() throws {
        let house = try TestServer(timeout: .milliseconds(40)) {
            $0.answer(200, [], [UInt8](repeating: 1, count: 64 << 20))
        }
        let caller = try house.call("")
        house.turn { caller.stream != nil }
        caller.stream?.pauseReading()
        caller.say("GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        house.turn { house.server?.connectionCount == 1 }
        house.turn { house.server?.connectionCount == 0 }
        #expect(caller.bytes.isEmpty)
    }

    /// A unix socket has a small buffer, so one of these responses leaves only its end in the server.
    @Test func whoReadsLateGetsAllOfTheLastResponse() throws {
        let path = "/tmp/martlet-test-\(getpid()).http"
        defer { unlink(path) }
        let house = try TestServer(at: .unix(path)) {
            $0.answer(200, [], [UInt8](repeating: 1, count: Int($0.target.dropFirst())!))
        }
        let sizes = Array(stride(from: 64 << 10, through: 512 << 10, by: HTTP.Limits.unread / 2))
        let callers = try sizes.map { _ in try house.call("") }
        house.turn { callers.allSatisfy { $0.stream != nil } }
        for (caller, size) in zip(callers, sizes) {
            caller.stream?.pauseReading()
            caller.say("GET /\(size) HTTP/1.0\r\n\r\n")
        }
        _ = house.loop.run(for: .milliseconds(1_500)) { false }
        for caller in callers { caller.stream?.resumeReading() }
        house.turn { callers.allSatisfy(\.hasEnded) }
        #expect(callers.map { $0.bytes.count - ($0.bytes.firstIndex(of: 1) ?? 0) } == sizes)
    }

    @Test func oneTooManyIsHungUpOn() throws {
        let house = try TestServer(connections: 1, Self.echo)
        let first = try house.call("GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        house.turn { !first.bytes.isEmpty }
        let second = try house.call("GET / HTTP/1.1\r\nHost: x\r\n\r\n")
        house.turn { second.hasEnded }
        #expect(second.bytes.isEmpty && !first.hasEnded)
    }

    @Test(arguments: ["", "GET / HT"]) func theOldestSilentConnectionMakesWay(text: String) throws {
        let house = try TestServer(connections: 3, Self.echo)
        let request = "GET / HTTP/1.1\r\nHost: x\r\n\r\n"
        var callers = [try house.call(request)]
        house.turn { !callers[0].bytes.isEmpty }
        for count in 2...3 {
            callers.append(try house.call(text))
            house.turn { house.server?.connectionCount == count }
        }
        let last = try house.call(request)
        house.turn { last.text.contains("200 OK") && callers[1].hasEnded }
        #expect(callers.map(\.hasEnded) == [false, true, false])
    }

    @Test func twoLengthsAreNeverTwoRequests() throws {
        var targets: [String] = []
        let house = try TestServer { exchange in
            targets.append(exchange.target)
            Self.echo(exchange)
        }
        _ = try house.call(
            "POST /1 HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nContent-Length: 5\r\n\r\n"
                + "0\r\n\r\nGET /smuggled HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        let other = try house.call("GET /2 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        house.turn { other.hasEnded }
        #expect(!targets.contains("/smuggled"))
    }
}

extension String {
    /// How often `part` is in it.
    fileprivate func components(_ part: String) -> Int {
        utf8.indices.count { utf8[$0...].starts(with: part.utf8) }
    }
}

/// Any bytes at all, in any parts: whatever is not a request is refused, and nothing stops.
@Suite struct RequestFuzz {
    @Test(arguments: 1...4 as ClosedRange<UInt64>) func anythingIsAnswered(_ seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed, name: "requests")
        let pieces = [
            "GET", "PUT", " ", "/", "/v2/keys/a", " HTTP/1.1\r\n", "Host: x\r\n", "\r\n", "\r",
            "\n",
            "Content-Length: 3\r\n", "Transfer-Encoding: chunked\r\n", "3\r\nabc\r\n", "0\r\n\r\n",
            "é",
            "abc", "Connection: close\r\n", "Upgrade: h2c\r\nConnection: Upgrade\r\n", ":", "\0",
            "Expect: 100-continue\r\n", "CONNECT x:1", "Content-Length: 99999999999999999999\r\n",
        ]
        let house = try TestServer(timeout: .milliseconds(20), ServerTests.echo)
        for _ in 0..<200 {
            let known = generator.below(2) == 0 ? "PUT /a HTTP/1.1\r\nHost: x\r\n" : ""
            let words = (0..<generator.below(12)).map { _ in
                pieces[Int(generator.below(UInt64(pieces.count)))]
            }
            let caller = try house.call(known + words.joined())
            house.turn { caller.stream != nil }
            caller.stream?.finish()
        }
        house.turn { house.server?.connectionCount == 0 }
    }
}

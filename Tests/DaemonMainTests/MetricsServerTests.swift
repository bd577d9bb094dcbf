import Base
import EventLoop
import Glibc
import Testing

@testable import DaemonMain

/// An HTTP client that records everything the server sends.
private final class Scraper {
    let stream: EventLoop.Stream
    private(set) var text = ""
    private(set) var isOver = false

    init(_ stream: EventLoop.Stream) {
        self.stream = stream
        stream.onRead = { [unowned self] bytes in
            text += String(decoding: bytes.array, as: UTF8.self)
            return bytes.count
        }
        stream.onEnd = { [unowned self] _ in
            isOver = true
            self.stream.close()
        }
        stream.resumeReading()
    }

    static func connected(to address: Address, on loop: Loop) throws -> Scraper {
        guard case .host(_, let port) = address else { preconditionFailure("no port") }
        let socket = Glibc.socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var name = sockaddr_in()
        name.sin_family = sa_family_t(AF_INET)
        name.sin_port = port.bigEndian
        name.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        let status = withUnsafePointer(to: &name) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                connect(socket, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        precondition(status == 0)
        return Scraper(try EventLoop.Stream(adopting: socket, .tcp, on: loop))
    }

    func send(_ text: String) { stream.send { $0 += Array(text.utf8) } }
}

@Suite struct MetricsServerTests {
    private static let get = "GET / HTTP/1.1\r\nHost: h\r\n"
    private let anyPort = Address.host("127.0.0.1", port: 0)

    private func withLoop(_ body: (Loop) throws -> Void) throws {
        let loop = Loop()
        defer {
            loop.stop()
            loop.run()
            #expect(loop.openHandles == 0)
        }
        try body(loop)
    }

    @Test func parsesTheQuery() {
        let request = EndpointRequest(target: "/a?b=c&d&e=f=g&b=h")
        #expect(request.path == "/a")
        #expect(request.values(of: "b") == ["c", "h"])
        #expect(request.value(of: "d") == "")
        #expect(request.value(of: "e") == "f=g")
        #expect(request.value(of: "x") == nil)
        #expect(EndpointRequest(target: "/").path == "/")
    }

    @Test(arguments: [false, true]) func respondsOnceAndCloses(isDeferred: Bool) throws {
        try withLoop { loop in
            let server = try MetricsServer(on: loop, anyPort) { request, respond in
                let send = { respond(EndpointResponse(200, "you asked for \(request.path)")) }
                if isDeferred { loop.nextTurn(send) } else { send() }
            }
            let client = try Scraper.connected(to: server.address, on: loop)
            client.send("GET /x HTTP/1.1\r\nHost: h\r\n")
            let until = loop.turns + 20
            _ = loop.run(for: .milliseconds(20)) { loop.turns > until }
            #expect(client.text.isEmpty)
            client.send("\r\nextra bytes")
            #expect(loop.run(for: .seconds(10)) { client.isOver })
            #expect(
                client.text.hasPrefix(
                    "HTTP/1.1 200 OK\r\nContent-Type: text/plain; charset=utf-8\r\n"
                        + "Cache-Control: no-store\r\nContent-Length: 17\r\n"))
            #expect(client.text.hasSuffix("Connection: close\r\n\r\nyou asked for /x\n"))
            #expect(loop.run(for: .seconds(10)) { server.connections == 0 })
        }
    }

    private static let invalid: [(String, Int)] = [
        ("POST / HTTP/1.1\r\nHost: h\r\n\r\n", 405), ("HEAD / HTTP/1.1\r\nHost: h\r\n\r\n", 405),
        ("nonsense\r\n", 400), ("GET x/ HTTP/1.1\r\nHost: h\r\n\r\n", 400),
        ("GET / HTTP/2.0\r\nHost: h\r\n\r\n", 505), (get + "no colon\r\n\r\n", 400),
        ("GET /" + String(repeating: "a", count: 10_000), 414),
        (get + "a: " + String(repeating: "a", count: 10_000), 431),
        (get + String(repeating: "a: b\r\n", count: 65) + "\r\n", 431),
        (get + "Content-Length: 10000\r\n\r\n" + String(repeating: "a", count: 10_000), 413),
    ]

    @Test(arguments: invalid) func rejectsInvalidRequests(request: String, status: Int) throws {
        try withLoop { loop in
            let server = try MetricsServer(on: loop, anyPort) { _, _ in Issue.record("served") }
            let client = try Scraper.connected(to: server.address, on: loop)
            client.send(request)
            #expect(loop.run(for: .seconds(10)) { client.isOver })
            #expect(client.text.hasPrefix("HTTP/1.1 \(status) "))
            #expect(client.text.contains("Allow: GET") == (status == 405))
        }
    }

    @Test func slowClientsAndHandlersTimeOut() throws {
        try withLoop { loop in
            let server = try MetricsServer(on: loop, anyPort, timeout: .milliseconds(10)) { _, _ in
            }
            let slow = try Scraper.connected(to: server.address, on: loop)
            slow.send("GET / HT")
            let waiting = try Scraper.connected(to: server.address, on: loop)
            waiting.send(Self.get + "\r\n")
            #expect(loop.run(for: .seconds(10)) { slow.isOver && waiting.isOver })
            #expect(slow.text.hasPrefix("HTTP/1.1 408"))
            #expect(waiting.text.hasPrefix("HTTP/1.1 408"))
            #expect(loop.run(for: .seconds(10)) { server.connections == 0 })
        }
    }

    @Test func limitsConnections() throws {
        try withLoop { loop in
            let limit = Limits.metricsConnections
            let server = try MetricsServer(on: loop, anyPort) { _, respond in
                respond(EndpointResponse(200, ""))
            }
            let clients = try (0..<limit + 3).map { _ in
                try Scraper.connected(to: server.address, on: loop)
            }
            #expect(loop.run(for: .seconds(10)) { clients.filter(\.isOver).count == 3 })
            #expect(server.connections == limit)
            clients.first { !$0.isOver }?.send(Self.get + "\r\n")
            #expect(loop.run(for: .seconds(10)) { server.connections < limit })
            let late = try Scraper.connected(to: server.address, on: loop)
            late.send(Self.get + "\r\n")
            #expect(loop.run(for: .seconds(10)) { late.isOver })
            #expect(late.text.hasPrefix("HTTP/1.1 200"))
            server.close()
            for client in clients { client.stream.close() }
        }
    }

    @Test func failsIfTheAddressIsInUse() throws {
        try withLoop { loop in
            let server = try MetricsServer(on: loop, anyPort) { _, _ in }
            #expect(throws: LoopFailure.self) {
                _ = try MetricsServer(on: loop, server.address) { _, _ in }
            }
        }
    }
}

import Base
import EventLoop
import Fetch
import HTTP
import Testing

@Suite struct FetchTests {
    private let loop = Loop()

    private func fetch(
        _ url: String, limit: Instant.Span = .seconds(10)
    ) throws -> Result<Fetcher.Answer, Fetcher.Failure> {
        let fetcher = Fetcher(on: loop, agent: "test")
        var found: Result<Fetcher.Answer, Fetcher.Failure>?
        fetcher.get(url, limit: limit) { found = $0 }
        _ = loop.run(for: .seconds(20)) { found != nil }
        fetcher.close()
        return try #require(found)
    }

    private func end() {
        loop.stop()
        loop.run()
        #expect(loop.openHandles == 0)
    }

    @Test func bringsStatusAndBody() throws {
        let server = Server(on: loop) { $0.answer(503, [], Array($0.target.utf8)) }
        let address = try server.open(.host("127.0.0.1", port: 0))
        let answer = try fetch("http://\(address)/health").get()
        #expect(answer.status == 503)
        #expect(answer.body == Array("/health".utf8))
        end()
    }

    @Test func keepsTheBeginningOfLongBodies() throws {
        let server = Server(on: loop) {
            $0.answer(200, [], [UInt8](repeating: 7, count: Fetch.Limits.body * 3))
        }
        let address = try server.open(.host("127.0.0.1", port: 0))
        #expect(try fetch("http://\(address)/").get().body.count == Fetch.Limits.body)
        end()
    }

    @Test func waitingForAConnectionDoesNotCountAgainstTheTimeout() throws {
        var held: [Exchange] = []
        let server = Server(on: loop) {
            $0.target == "/" ? $0.answer(200, [], []) : held.append($0)
        }
        let address = try server.open(.host("127.0.0.1", port: 0))
        let fetcher = Fetcher(on: loop, agent: "test", connections: 2)
        var ended: [String] = []
        for path in ["hang", "hang"] {
            fetcher.get("http://\(address)/\(path)", limit: .seconds(600)) { _ in ended.append(path)
            }
        }
        // It ends as soon as it has a connection, with or without an answer.
        fetcher.get("http://\(address)/", limit: .milliseconds(1)) { _ in ended.append("short") }
        var status: Int?
        fetcher.get("http://\(address)/", limit: .seconds(600)) { status = try? $0.get().status }
        #expect(loop.run(for: .seconds(60)) { held.count == 2 })
        #expect(!loop.run(for: .milliseconds(50)) { !ended.isEmpty })
        held[0].answer(200, [], [])
        #expect(loop.run(for: .seconds(60)) { status != nil })
        #expect(ended == ["hang", "short"] && status == 200)
        fetcher.close()
        end()
    }

    @Test func saysWhyThereIsNothing() throws {
        let door = try DescriptorListener.open(on: loop, .host("127.0.0.1", port: 0)) { _ in }
        let silent = door.address
        #expect(
            try fetch("http://\(silent)/", limit: .milliseconds(50))
                == .failure(.init(message: "timed out")))
        door.close()
        #expect(
            try fetch("http://\(silent)/") == .failure(.init(message: "connection refused")))
        end()
    }
}

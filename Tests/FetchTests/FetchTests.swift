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

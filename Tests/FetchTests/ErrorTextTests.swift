import Base
import EventLoop
import Fetch
import HTTP
import Testing

@Suite struct ErrorTextTests {
    @Test(arguments: [
        (
            "cannot read 'https://u:secret@a/b?sig=secret'. Retry",
            "cannot read 'https://a/b'. Retry"
        ),
        ("GET http://u:sec#ret@a failed", "GET http://... failed"),
        ("through socks5://u:secret@a:1080,", "through socks5://a:1080,"),
        ("docker://a@sha256:0  is missing", "docker://a@sha256:0  is missing"),
    ])
    func urlsInAMessageAreRedacted(message: String, shown: String) {
        #expect(URLText.redacted(in: message) == shown)
    }

    @Test func aMalformedProxyIsNotQuoted() throws {
        let loop = Loop()
        let server = Server(on: loop) { $0.answer(200, [], []) }
        let address = try server.open(.host("127.0.0.1", port: 0))
        let settings = Downloader.Settings(
            agent: "test", timeout: .seconds(5), caFile: nil, proxy: "ops:secret#@\(address)")
        let failure = #expect(throws: Downloader.Failure.self) {
            try Downloader(settings).get("http://\(address)/") { _ in true }
        }
        #expect(failure?.description.contains("secret") == false)
        loop.stop()
        loop.run()
    }
}

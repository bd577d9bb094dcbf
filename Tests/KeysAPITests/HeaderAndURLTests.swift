import Base
import KeysAPI
import Testing
import Wire

@Suite struct HeaderAndURLTests {
    static func plan(contentType: String) -> KeysPlan {
        let request = KeysRequest(
            method: "PUT", target: "/v2/keys/a", contentType: contentType,
            body: Array("value=1".utf8))
        return KeysPlan(request, cluster: 1, wallClock: .zero)
    }

    @Test(arguments: ["a/b; =", "a/", "/b", "a b", "a/b; c", #"a/b; c="d"#, "a/b; c=d; C=e"])
    func aMalformedContentTypeIsRefused(_ contentType: String) {
        guard case .answer(let answer) = Self.plan(contentType: contentType) else {
            Issue.record("accepted: \(contentType)")
            return
        }
        #expect(answer.status == 400)
    }

    @Test func aFormMayHaveParameters() {
        let form = "application/x-www-form-urlencoded"
        #expect(
            Self.plan(contentType: #"\#(form.uppercased()) ; a = "b\";c";"#)
                == Self.plan(contentType: form))
    }

    @Test(arguments: [
        ("http://a:1", "a:1"), ("https://[::1]:2380", "[::1]:2380"), ("http://a", nil),
        ("http://a:", nil), ("http://a:65536", nil), ("http://:1", nil), ("http://a:1/", nil),
        ("http://u@a:1", nil), ("a:1", nil),
    ])
    func peerURLsHaveAHostAndAPort(_ url: String, _ address: String?) {
        #expect((try? PeerURLs.address([url])) == address)
    }

    @Test func fuzz() {
        var generator = SeededGenerator(seed: 1, name: "headers")
        let pieces = ["a", "/", ";", "=", "\"", "\\", " ", ":", "[", "]", "1", "é", "\0"]
        for _ in 0..<5_000 {
            let text = (0..<generator.next() % 10).map { _ in
                pieces[Int(generator.next() % UInt64(pieces.count))]
            }.joined()
            switch Self.plan(contentType: text) {
            case .answer(let answer): #expect(answer.status == 400, "\(text)")
            case .ask(let request, _): #expect(request.value.isEmpty, "\(text)")
            case .watch: Issue.record("a watch: \(text)")
            }
            #expect([nil, text].contains(try? PeerURLs.address(["http://\(text)"])))
        }
    }
}

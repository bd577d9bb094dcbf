import Base
import KeysAPI
import Testing
import Wire

/// Requests of etcd's v2 API and what they mean, each a row that real clients rely on.
@Suite struct PlanTests {
    static func request(_ method: String, _ target: String, _ body: String = "") -> KeysRequest {
        KeysRequest(
            method: method, target: target, contentType: "application/x-www-form-urlencoded",
            body: Array(body.utf8))
    }

    static func ask(_ method: String, _ target: String, _ body: String = "") -> TreeRequest? {
        switch KeysPlan(request(method, target, body), cluster: 7, wallClock: .zero) {
        case .ask(let ask, _): ask
        case .answer, .watch: nil
        }
    }

    @Test(arguments: [
        ("PUT", "/v2/keys/a", "value=x", TreeAction.set),
        ("PUT", "/v2/keys/a", "value=x&prevExist=true", .update),
        ("PUT", "/v2/keys/a", "value=x&prevExist=false", .create),
        ("PUT", "/v2/keys/a", "value=x&prevValue=y", .compareAndSwap),
        ("PUT", "/v2/keys/a?prevIndex=7", "value=x", .compareAndSwap),
        ("POST", "/v2/keys/a", "value=x", .createInOrder),
        ("DELETE", "/v2/keys/a", "", .delete),
        ("DELETE", "/v2/keys/a?prevValue=x", "", .compareAndDelete),
        ("GET", "/v2/keys/a", "", .get),
    ])
    func verbs(_ method: String, _ target: String, _ body: String, _ action: TreeAction) {
        let ask = Self.ask(method, target, body)
        #expect(ask?.action == action)
        #expect(ask?.path == Array("/a".utf8))
    }

    @Test func waitingIsAWatch() {
        let plan = KeysPlan(
            Self.request("GET", "/v2/keys/a?wait=true&recursive=true&waitIndex=9"), cluster: 7,
            wallClock: .zero)
        guard case .watch(let watch, let streams) = plan else {
            Issue.record("\(plan)")
            return
        }
        #expect(watch.recursive && watch.waitIndex == 9 && !streams)
    }

    @Test(arguments: [
        ("/v2/keys/a?recursive=maybe", 209), ("/v2/keys/a?wait=x", 209),
        ("/v2/keys/a?waitIndex=x&wait=true", 203), ("/v2/keys/a?prevIndex=-1", 203),
    ])
    func mistakesHaveEtcdsNumbers(_ target: String, _ code: Int) {
        guard
            case .answer(let answer) = KeysPlan(
                Self.request("GET", target), cluster: 7, wallClock: .zero)
        else {
            Issue.record("taken: \(target)")
            return
        }
        #expect(answer.status == 400)
        #expect(String(decoding: answer.body, as: UTF8.self).contains("\"errorCode\":\(code),"))
    }

    @Test(arguments: [
        ("/v2/keys/../keys/a", "/v2/keys/a"), ("/v2//keys", "/v2/keys"),
        ("/v2/keys/a/./b/", "/v2/keys/a/b/"),
    ])
    func uncleanPathsAreMoved(_ target: String, _ place: String) {
        guard case .answer(let answer) = Route(Self.request("GET", target)) else {
            Issue.record("taken: \(target)")
            return
        }
        #expect(answer.status == 301)
        #expect(answer.headers.contains { $0.name == "Location" && $0.value == place })
    }

    @Test func everythingElseIsNowhere() {
        for target in ["/", "/v2", "/v2/other", "/v2/keysx"] {
            guard case .answer(let answer) = Route(Self.request("GET", target)) else {
                Issue.record("taken: \(target)")
                continue
            }
            #expect(answer.status == 404)
        }
    }
}

/// Any bytes at all: they are understood or refused, and nothing stops.
@Suite struct PlanFuzz {
    @Test(arguments: 1...4 as ClosedRange<UInt64>) func anythingIsAnswered(_ seed: UInt64) {
        var state = seed &* 0x9E37_79B9_7F4A_7C15
        func draw(_ bound: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % bound
        }
        let pieces = [
            "/v2/keys", "/", "%", "%41", "%zz", "..", "?", "&", "=", "wait", "true", "ttl", "-",
            ";",
            "prevIndex", "99999999999999999999", "\u{0}", "é", "recursive=", "+",
        ]
        for _ in 0..<5_000 {
            let target = (0..<draw(8)).map { _ in pieces[draw(pieces.count)] }.joined()
            let body = (0..<draw(8)).map { _ in pieces[draw(pieces.count)] }.joined()
            let method = ["GET", "PUT", "POST", "DELETE", "HEAD"][draw(5)]
            let request = PlanTests.request(method, target, body)
            guard case .keys = Route(request) else { continue }
            if case .answer(let answer) = KeysPlan(request, cluster: 1, wallClock: .zero) {
                #expect((400..<500).contains(answer.status), "\(method) \(target) \(body)")
            }
        }
    }
}

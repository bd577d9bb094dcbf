import Base
import GatewayAPI
import Testing
import Wire

/// Requests to the gateway and what they come to.
@Suite struct GatewayPlanTests {
    static func plan(_ path: String, _ body: String) -> GatewayPlan {
        GatewayPlan("POST", "/v3/\(path)", Array(body.utf8))
    }

    static func text(_ plan: GatewayPlan) -> String {
        guard case .answer(let answer) = plan else { return "\(plan)" }
        return "\(answer.status) \(String(decoding: answer.body, as: UTF8.self))"
    }

    @Test func bothSpellingsAndNumbersInQuotes() {
        let put = PutRequest(
            key: Array("foo".utf8), value: Array("bar".utf8), lease: 77, previous: true)
        let bodies = [
            #"{"key":"Zm9v","value":"YmFy","lease":"77","prev_kv":true}"#,
            #"{"key":"Zm9v","value":"YmFy","lease":77,"prevKv":true,"unheardOf":[1]}"#,
        ]
        for body in bodies { #expect(Self.plan("kv/put", body) == .put(put)) }
    }

    @Test(arguments: ["/v3/", "/v3beta/", "/v3alpha/"])
    func oldPrefixes(_ prefix: String) {
        #expect(GatewayPlan("POST", prefix + "lease/leases", []) == .leases)
        #expect(GatewayPlan("POST", prefix + "kv/lease/leases", []) == .leases)
    }

    @Test(arguments: [
        ("kv/put", "{}", 400, "etcdserver: key is not provided"),
        ("kv/put", "", 400, "etcdserver: key is not provided"),
        ("kv/put", #"{"key":"!"}"#, 400, #""key" is not base64"#),
        ("kv/put", #"{"key":"Zm9v","lease":77.5}"#, 400, #""lease" is not an integer"#),
        ("kv/put", #"{"key":"Zm9v""#, 400, "invalid JSON at byte"),
        ("kv/range", #"{"key":"Zm9v","sort_order":"FOO"}"#, 400, "one of NONE, ASCEND, DESCEND"),
        ("cluster/member/add", #"{"peerURLs":["foo"]}"#, 400, "given member URLs are invalid"),
        ("cluster/member/add", #"{"peerURLs":["http://a"]}"#, 400, "given member URLs are invalid"),
        ("kv/put", #"{"key":"YQ==","value":"YQ==","ignore_value":true}"#, 400, "value is provided"),
        ("lock/unlock", "{}", 500, "etcdserver: key is not provided"),
        ("maintenance/snapshot", "{}", 501, "martlet store backup"),
        ("nosuch", "{}", 404, "Not Found"),
    ])
    func mistakes(_ path: String, _ body: String, _ status: Int, _ words: String) {
        let text = Self.text(Self.plan(path, body)).replacing("\\\"", with: "\"")
        #expect(text.hasPrefix("\(status) "))
        #expect(text.contains(words))
    }

    @Test func onlyPostIsServed() {
        #expect(Self.text(GatewayPlan("GET", "/v3/kv/put", [])).hasPrefix("405 "))
    }

    @Test func severalOrdersInOneBody() {
        let key = Array("foo".utf8)
        let plan = Self.plan(
            "watch",
            #"""
            {"create_request":{"key":"Zm9v","start_revision":"5","filters":["NODELETE"]}}
            {"cancelRequest":{"watchId":"1"}}{"progress_request":{}}
            """#)
        var watch = WatchRequest(key: key, startRevision: 5)
        watch.noDelete = true
        #expect(plan == .watch([.create(watch, id: 0), .cancel(1), .progress]))
    }

    @Test func answersAreAsEtcdsAre() {
        let header = ResponseHeader(clusterID: .max, memberID: 2, revision: 3, raftTerm: 4)
        var answer = RangeResponse(header: header, count: 1)
        answer.kvs = [
            KeyValue(
                key: Array("foo".utf8), createRevision: 2, modRevision: 3, version: 2, value: [])
        ]
        #expect(
            answer.json.line
                == #"{"header":{"cluster_id":"18446744073709551615","member_id":"2","revision":"3","#
                + #""raft_term":"4"},"kvs":[{"key":"Zm9v","create_revision":"2","mod_revision":"3","#
                + #""version":"2"}],"count":"1"}"#)
    }
}

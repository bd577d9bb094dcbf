import Base
import GatewayAPI
import Testing
import Wire

/// Whatever is asked for, no plan reaches the keys that are Martlet's own.
@Suite struct SystemKeysTests {
    /// Keys and ends of ranges that someone would try.
    static let words: [[UInt8]] = [
        [], [0], [0, 0], Array("\0services/web".utf8), Array("\0t".utf8), [1], [1, 0],
        Array("a".utf8),
        Array("b".utf8), [255], [255, 255],
    ]

    static func isOutside(_ key: [UInt8], _ end: [UInt8]) -> Bool {
        !SystemKeys.owns(key) || (key == [0] && end.isEmpty)
    }

    static func isOutside(_ operation: Operation) -> Bool {
        switch operation.operation {
        case nil: true
        case .range(let range): isOutside(range.key, range.rangeEnd)
        case .put(let put): !SystemKeys.owns(put.key)
        case .deleteRange(let range): isOutside(range.key, range.rangeEnd)
        case .txn(let nested): isOutside(nested)
        }
    }

    static func isOutside(_ txn: TxnRequest) -> Bool {
        txn.compare.allSatisfy { isOutside($0.key, $0.rangeEnd) }
            && (txn.success + txn.failure).allSatisfy(isOutside)
    }

    static func isOutside(_ plan: GatewayPlan) -> Bool {
        switch plan {
        case .range(let range): isOutside(range.key, range.rangeEnd)
        case .put(let put): !SystemKeys.owns(put.key)
        case .delete(let range), .unlock(let range): isOutside(range.key, range.rangeEnd)
        case .transact(let txn): isOutside(txn)
        case .watch(let orders):
            orders.allSatisfy {
                guard case .create(let watch, _) = $0 else { return true }
                return isOutside(watch.key, watch.rangeEnd)
            }
        case .lock(let lock): !SystemKeys.owns(lock.name)
        case .campaign(let campaign): !SystemKeys.owns(campaign.name)
        case .proclaim(let proclaim): !SystemKeys.owns(proclaim.key)
        case .resign(let resign): !SystemKeys.owns(resign.key)
        case .leader(let leader): !SystemKeys.owns(leader.name)
        case .observe(let observe): !SystemKeys.owns(observe.name)
        case .grantPermission(let grant):
            isOutside(grant.permission!.key, grant.permission!.rangeEnd)
        default: true
        }
    }

    @Test func everyPathWithEveryRange() {
        for key in Self.words {
            for end in Self.words {
                for (path, body) in Self.requests(Base64.encode(key), Base64.encode(end)) {
                    let plan = GatewayPlan("POST", "/v3/\(path)", Array(body.utf8))
                    #expect(Self.isOutside(plan), "\(path) \(body)")
                }
            }
        }
    }

    static func requests(_ key: String, _ end: String) -> [(String, String)] {
        let range = #"{"key":"\#(key)","range_end":"\#(end)"}"#
        let camel = #"{"key":"\#(key)","rangeEnd":"\#(end)"}"#
        let operations = [
            #"{"request_range":\#(range)}"#, #"{"requestDeleteRange":\#(camel)}"#,
            #"{"request_put":\#(range)}"#,
            #"{"request_txn":{"failure":[{"request_delete_range":\#(range)}]}}"#,
        ]
        let plain = ["kv/range", "kv/put", "kv/deleterange", "lock/unlock"].map { ($0, range) }
        let named = ["lock/lock", "election/campaign", "election/leader", "election/observe"].map {
            ($0, #"{"name":"\#(key)"}"#)
        }
        return plain + named + operations.map { ("kv/txn", #"{"success":[\#($0)]}"#) } + [
            ("kv/txn", #"{"compare":[\#(range)]}"#),
            ("watch", #"{"create_request":\#(camel)}"#),
            ("election/resign", #"{"leader":{"key":"\#(key)"}}"#),
            ("election/proclaim", #"{"leader":{"key":"\#(key)"}}"#),
            ("auth/role/grant", #"{"name":"r","perm":\#(range)}"#),
        ]
    }

    @Test func everythingMeansEverythingOfTheUsers() {
        let plan = GatewayPlan(
            "POST", "/v3/kv/range", Array(#"{"key":"AA==","range_end":"AA=="}"#.utf8))
        #expect(plan == .range(RangeRequest(key: [1], rangeEnd: [0])))
    }

    /// Bytes that are nearly requests.
    @Test func fuzz() {
        var generator = SeededGenerator(seed: 5, name: "gateway")
        let seeds = Self.words.flatMap { Self.requests(Base64.encode($0), "AA==") }
        for _ in 0..<20_000 {
            let (path, body) = seeds[Int(generator.next() % UInt64(seeds.count))]
            var bytes = Array(body.utf8)
            for _ in 0..<generator.next() % 4 {
                let place = Int(generator.next() % UInt64(bytes.count))
                bytes[place] = UInt8(truncatingIfNeeded: generator.next())
            }
            let plan = GatewayPlan("POST", "/v3/\(path)", bytes)
            #expect(Self.isOutside(plan))
        }
    }
}

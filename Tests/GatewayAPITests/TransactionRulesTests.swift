import Base
import GatewayAPI
import Testing
import Wire

@Suite struct TransactionRulesTests {
    static let put = #"{"request_put":{"key":"Yg=="}}"#
    static let delete = #"{"request_delete_range":{"key":"YQ==","range_end":"Yw=="}}"#

    @Test(arguments: [
        (#"{"success":[\#(put),\#(delete)]}"#, true),
        (#"{"failure":[\#(delete),{"request_txn":{"success":[\#(put)]}}]}"#, true),
        (#"{"success":[\#(put)],"failure":[\#(delete)]}"#, false),
        (#"{"success":[\#(delete),\#(delete)]}"#, false),
    ])
    func aKeyIsNotBothPutAndDeleted(_ body: String, _ isRefused: Bool) {
        let text = GatewayPlanTests.text(GatewayPlanTests.plan("kv/txn", body))
        #expect(text.hasPrefix(isRefused ? "400 " : "transact"))
        #expect(text.contains("duplicate key") == isRefused)
    }

    @Test func longTransactionsAreRefusedBeforeTheyAreCompared() {
        let operations = Array(repeating: "\(Self.put),\(Self.delete)", count: 600)
        let body = #"{"success":[\#(operations.joined(separator: ","))]}"#
        let text = GatewayPlanTests.text(GatewayPlanTests.plan("kv/txn", body))
        #expect(text.contains("too many operations"))
    }

    @Test func readsBeforeTheFirstWriteHaveThePreviousRevision() {
        let range = OperationResponse(response: .range(RangeResponse()))
        let put = OperationResponse(response: .put(PutResponse()))
        func revisions(_ responses: [OperationResponse]) -> [String] {
            let json = TxnResponse(header: ResponseHeader(revision: 8), responses: responses).json
            return (json["responses"]?.items ?? []).compactMap {
                ($0["response_range"] ?? $0["response_put"])?["header"]?["revision"]?.text
            }
        }
        #expect(revisions([range, put, range]) == ["7", "8", "8"])
        #expect(revisions([range]) == ["8"])
    }
}

import ClusterModel
import Records
import Testing
import Wire

@testable import MVCC
@testable import Store

private func puts(_ count: Int, bytes: Int = 1, system: Bool = true) -> [Wire::Operation] {
    (0..<count).map { .put((system ? [0] : []) + "k\($0)".utf8, .init(repeating: 1, count: bytes)) }
}

private let range = Wire::Operation(
    operation: .deleteRange(DeleteRangeRequest(key: [0, 1], rangeEnd: [0, 2])))
private let unchanged = Compare(target: .mod, key: [0, 9], number: 4)

@Suite struct StoreLimitsTests {
    @Test func theNumbersAreTheStores() {
        #expect(StoreLimits.key == MVCC::Limits.key && StoreLimits.value == MVCC::Limits.value)
        #expect(StoreLimits.request == Store::Limits.request)
        #expect(TxnRequest(success: puts(1, bytes: StoreLimits.value)).refusal == nil)
        #expect(TxnRequest(success: puts(1, bytes: StoreLimits.value + 1)).refusal != nil)
        #expect(TxnRequest(success: puts(2, bytes: StoreLimits.request / 2 - 30)).refusal == nil)
        #expect(TxnRequest(success: puts(2, bytes: StoreLimits.request / 2)).refusal != nil)
    }

    @Test func theModelRefusesWhatTheStoreRefuses() {
        let compares = { [Compare](repeating: unchanged, count: $0) }
        let cases: [(TxnRequest, isTaken: Bool)] = [
            (TxnRequest(success: puts(8_192)), true), (TxnRequest(success: puts(8_193)), false),
            (TxnRequest(success: puts(127) + [range]), true),
            (TxnRequest(success: puts(128) + [range]), false),
            (TxnRequest(success: puts(128, system: false)), true),
            (TxnRequest(success: puts(129, system: false)), false),
            (TxnRequest(compare: compares(129), success: puts(1)), true),
            (TxnRequest(compare: compares(129), success: [range]), false),
            (TxnRequest(success: puts(2) + puts(1)), false),
        ]
        for (index, (request, isTaken)) in cases.enumerated() {
            let real: Void? = try? Transaction(request).check()
            #expect((real != nil) == isTaken && (request.refusal == nil) == isTaken, "\(index)")
        }
    }

    @Test(arguments: [(3, 1, 1), (300, 1, 2), (9_000, 1, 4), (4, 1 << 20, 4)])
    func aDividedTransactionKeepsItsOrderAndItsEnd(count: Int, bytes: Int, parts: Int) {
        let end = [range, .put([0, 9], [])]
        let whole = TxnRequest(compare: [unchanged], success: puts(count, bytes: bytes) + end)
        let all = whole.divided(keepingLast: 2)
        #expect(all.count == parts)
        let isComplete = all.flatMap(\.success) == whole.success
        #expect(isComplete && Array(all[all.count - 1].success.suffix(2)) == end)
        #expect(all.allSatisfy { $0.refusal == nil && $0.compare == [unchanged] })
    }

    @Test func aShortenedTransactionKeepsItsLastOperation() {
        let whole = TxnRequest(success: puts(10, bytes: 400_000) + [range])
        #expect(whole.shortened.success.map(\.key) == (puts(3) + [range]).map(\.key))
        #expect(TxnRequest(success: [range]).shortened.success == [range])
    }

    @Test func guardedWritesWithRangesAreSplitSooner() {
        let writes = (puts(200) + [range] + puts(200, system: false)).map {
            GuardedWrite(key: $0.key, revision: 0, operation: $0)
        }
        let all = GuardedWrite.transactions(writes)
        #expect(all.flatMap(\.success).count == 401 && all.allSatisfy { $0.refusal == nil })
    }
}

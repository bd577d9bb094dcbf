import Base
import Testing
import Wire

@testable import Simulation

private func keys(_ from: String, _ to: String, _ mode: PermissionMode = .readWrite) -> Permission {
    Permission(space: .keys, mode: mode, key: Array(from.utf8), rangeEnd: Array(to.utf8))
}

private func interval(_ from: String, _ to: String) -> Interval {
    Interval(Array(from.utf8), Array(to.utf8))
}

@Suite struct ClaimTests {
    @Test func permissionsAddUp() {
        let all = [keys("a", "c"), keys("c", ""), keys("d", "f", .read)]
        #expect(Claim.keys(interval("a", "c"), .write).isMet(by: all))
        #expect(Claim.keys(interval("b", ""), .write).isMet(by: all))
        #expect(Claim.keys(interval("c", ""), .read).isMet(by: all))
        #expect(Claim.keys(interval("d", "e"), .read).isMet(by: all))
        #expect(!Claim.keys(interval("d", "e"), .write).isMet(by: all))
        #expect(!Claim.keys(interval("a", "e"), .read).isMet(by: all))
        #expect(!Claim.keys(interval("a", "\0"), .read).isMet(by: all))
        #expect(!Claim.paths(interval("a", ""), .read).isMet(by: all))
        #expect(!Claim.root.isMet(by: all))
    }

    @Test func aTransactionNeedsAllThatIsInIt() {
        let hidden = TxnRequest(success: [
            Wire::Operation(operation: .range(RangeRequest(key: [9])))
        ])
        let request = Request.txn(
            TxnRequest(failure: [
                Wire::Operation(operation: .txn(hidden)),
                Wire::Operation(operation: .put(PutRequest(key: [1], lease: 4))),
            ]))
        let claims = request.claims({ _ in [[7]] }, { _ in false })
        #expect(claims.contains(.keys(Interval([9], []), .read)))
        #expect(claims.contains(.keys(Interval([7], []), .write)))
        #expect(request.dependsOnLease)
    }
}

@Suite struct RightsTests {
    private var scriptedLog = ScriptedLog()

    /// "u" may read "a", and nothing else; then rights are asked for.
    init() throws {
        for change in [
            AccessChange.addUser("root"), .give("root", "root"), .addUser("u"), .addRole("r"),
            .permit("r", keys("a", "", .read)), .give("r", "u"), .enable,
        ] {
            let id = try scriptedLog.execute(.access(change))
            guard case .success? = scriptedLog.history[id].expected else {
                throw Violation("\(change) failed")
            }
        }
    }

    private func onBehalf(_ user: String, _ request: Request, _ id: Int) -> (UInt32, [UInt8]) {
        var body: [UInt8] = []
        body.append(little: Int64.max)
        body.append(little: UInt32(request.method.rawValue))
        body.append(little: UInt16(user.utf8.count))
        return (0x1002, body + Array(user.utf8) + request.tagged(id))
    }

    @Test mutating func whatLeaksIsFound() throws {
        let reply = Reply.range(RangeResponse(header: ResponseHeader(revision: 1)))
        let right = scriptedLog.begin(.range(RangeRequest(key: [97])), user: "u")
        try scriptedLog.answer(right, reply)
        let wrong = scriptedLog.begin(.range(RangeRequest(key: [98])), user: "u")
        #expect(throws: Violation.self) { try scriptedLog.answer(wrong, reply) }
        let stranger = scriptedLog.begin(.range(RangeRequest(key: [97])), user: "v")
        #expect(throws: Violation.self) { try scriptedLog.answer(stranger, reply) }
    }

    @Test mutating func aDenialWithoutReasonIsFound() throws {
        let right = scriptedLog.begin(.range(RangeRequest(key: [98])), user: "u")
        scriptedLog.history.arrived(right, entries: scriptedLog.ledger.count)
        try scriptedLog.refuse(right, .notPermitted)
        let wrong = scriptedLog.begin(.range(RangeRequest(key: [97])), user: "u")
        scriptedLog.history.arrived(wrong, entries: scriptedLog.ledger.count)
        #expect(throws: Violation.self) { try scriptedLog.refuse(wrong, .notPermitted) }
    }

    @Test mutating func aWriteWithoutARightIsNotMade() throws {
        let put = Request.put(PutRequest(key: [97]))
        let id = scriptedLog.begin(put, user: "u")
        try scriptedLog.apply([onBehalf("u", put, id)])
        #expect(scriptedLog.ledger.model.revision == 1)
        #expect(throws: Violation.self) {
            try scriptedLog.answer(id, .put(PutResponse(header: ResponseHeader(revision: 2))))
        }
        let other = scriptedLog.begin(put, user: "root")
        try scriptedLog.apply([onBehalf("root", put, other)])
        #expect(scriptedLog.ledger.model.revision == 2)
    }

    @Test mutating func whatIsOverAQuotaIsNotMade() throws {
        let limit = Request.access(.limit(Quota(prefix: [97], bytes: 4)))
        let set = scriptedLog.begin(limit, user: "root")
        try scriptedLog.apply([onBehalf("root", limit, set)])
        for (value, revision) in [([1, 2, 3] as [UInt8], 2), ([1, 2, 3, 4], 2), ([], 3)] {
            let put = Request.put(PutRequest(key: [97], value: value))
            let id = scriptedLog.begin(put, user: "root")
            try scriptedLog.apply([onBehalf("root", put, id)])
            #expect(scriptedLog.ledger.model.revision == Int64(revision))
        }
    }
}

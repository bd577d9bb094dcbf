import Base
import Passwords
import Secrets
import Testing
import Wire

func key(_ fill: UInt8) -> SecretsKey { SecretsKey(bytes: .init(repeating: fill, count: 64))! }

@Suite struct SecretMessagesTests {
    private let name = SystemKeys.secrets + Array("db".utf8)
    private let plain = Array("swordfish".utf8)
    private let keyring = SecretsKeyring(key(1))
    private var stored: [UInt8] { key(1).encrypt(plain, of: name) }

    private func carriesSecret(_ method: Method, _ body: [UInt8]) -> Bool {
        SecretRequests.carriesSecret(method, body.span)
    }

    private func encrypted(_ method: Method, _ body: [UInt8]) throws -> [UInt8] {
        #expect(carriesSecret(method, body))
        return try SecretRequests.encrypting(method, body.span) { key(1).encrypt($0, of: $1) }
    }

    private func transaction(_ value: [UInt8]) -> TxnRequest {
        let put = Operation(operation: .put(PutRequest(key: name, value: value, lease: 4)))
        let other = Operation(operation: .put(PutRequest(key: [0x6B], value: plain)))
        return TxnRequest(
            compare: [Compare(result: .notEqual, target: .value, key: name, value: value)],
            success: [other, put], failure: [Operation(operation: .txn(TxnRequest(failure: [put])))]
        )
    }

    /// The expected value is from the AESSIV class of the Python package cryptography.
    @Test func theStoredFormatIsStable() {
        #expect(Base64.encode(stored) == "TVJUTFNDUlQBfIl14eYKXIPm2i00/GzV0XZWE0C1npv0NCOrIv6/1/UV")
        #expect(stored.count == plain.count + EncryptedSecret.overhead)
    }

    @Test func aValueOpensOnlyUnchangedUnderItsNameAndKey() throws {
        #expect(try keyring.decrypt(stored, of: name) == plain)
        let other = name + [0x32]
        #expect(throws: SecretResponses.Failure.notAuthentic(name: other)) {
            try keyring.decrypt(stored, of: other)
        }
        #expect(throws: SecretResponses.Failure.missingKey(id: key(1).id, name: name)) {
            try SecretsKeyring(key(2)).decrypt(stored, of: name)
        }
        for place in EncryptedSecret.magic.count..<stored.count {
            var changed = stored
            changed[place] ^= 1
            #expect(throws: SecretResponses.Failure.self) { try keyring.decrypt(changed, of: name) }
        }
    }

    @Test func requestsAreEncryptedAtEveryDepth() throws {
        #expect(
            try encrypted(.put, PutRequest(key: name, value: plain).encoded)
                == PutRequest(key: name, value: stored).encoded)
        #expect(try encrypted(.txn, transaction(plain).encoded) == transaction(stored).encoded)
        func once(_ value: [UInt8]) -> [UInt8] {
            let method = UInt32(Method.txn.rawValue)
            return OnceRequest(sequence: 1, method: method, body: transaction(value).encoded)
                .encoded
        }
        #expect(try encrypted(.once, once(plain)) == once(stored))
    }

    @Test func otherRequestsAreLeftAlone() {
        let requests: [(Method, [UInt8])] = [
            (.put, PutRequest(key: [0x6B], value: name).encoded),
            (.put, PutRequest(key: name, ignoreValue: true).encoded),
            (
                .txn,
                TxnRequest(success: [.init(operation: .range(RangeRequest(key: name)))]).encoded
            ),
            (.range, RangeRequest(key: name).encoded), (.txn, [0xFF] + name),
        ]
        for (method, body) in requests { #expect(!carriesSecret(method, body)) }
    }

    @Test func orderedAndRangeComparisonsAreRefused() {
        for compare in [
            Compare(result: .less, target: .value, key: name, value: plain),
            Compare(result: .equal, target: .value, key: name, rangeEnd: [1], value: plain),
        ] {
            #expect(throws: SecretRequests.UnsupportedCompare.self) {
                try encrypted(.txn, TxnRequest(compare: [compare]).encoded)
            }
        }
    }

    private func responses(_ value: [UInt8]) -> [(Method, [UInt8])] {
        let pair = KeyValue(key: name, modRevision: 3, value: value)
        // Only a secret is decrypted, whatever another value looks like.
        let pairs = [pair, KeyValue(key: [0x6B], value: stored)]
        let put = PutResponse(previous: pair)
        let delete = DeleteRangeResponse(deleted: 1, previous: [pair])
        let nested = TxnResponse(responses: [.init(response: .range(RangeResponse(kvs: pairs)))])
        let txn = TxnResponse(
            succeeded: true,
            responses: [.put(put), .deleteRange(delete), .txn(nested)].map { .init(response: $0) })
        let writes: [(Method, [UInt8])] = [
            (.put, put.encoded), (.deleteRange, delete.encoded), (.txn, txn.encoded),
            (.txn, nested.encoded),
        ]
        return writes + writes.map { (.once, OnceResponse(answer: $0.1).encoded) } + [
            (.range, RangeResponse(kvs: pairs, count: 2).encoded),
            (.watch, WatchResponse(events: [Event(kv: pair, previous: pair)]).encoded),
            (.electionLeader, ElectionLeaderResponse(leader: pair).encoded),
        ]
    }

    @Test func everyResponseIsDecryptedOrFails() throws {
        for ((method, body), (_, expected)) in zip(responses(stored), responses(plain)) {
            let isFound = SecretResponses.mayCarrySecret(method, body.span)
            let decrypted = try SecretResponses.decrypting(method, body.span, with: keyring)
            #expect(isFound && decrypted == expected)
            #expect(throws: SecretResponses.Failure.self) {
                try SecretResponses.decrypting(method, body.span, with: SecretsKeyring())
            }
        }
    }
}

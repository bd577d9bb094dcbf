import Base
import Testing
import Wire

@testable import StoreWire

@Suite struct HotTests {
    /// Runs over canonical and damaged bodies of a message.
    func bodies<M: WireMessage & Packed>(_ type: M.Type, _ body: ([UInt8]) -> Void) {
        var random = RandomBody(seed: 3, name: "\(type)")
        for _ in 0..<1500 {
            let canonical = random.canonical(M.descriptor)
            body(canonical)
            body(random.mutated(canonical))
        }
    }

    @Test func putViewSeesThePutRequest() {
        bodies(PutRequest.self) { body in
            let view = Result { () throws(MessageFault) in try PutView(body.span) }
            let message = Result { () throws(MessageFault) in try PutRequest(decoding: body.span) }
            #expect(view.map { $0.message(in: body.span) } == message, "\(body)")
        }
    }

    @Test(arguments: [1, 127, 128], [0, 1, 127, 128, 16_383, 16_384])
    func putViewAtTheEdgesOfPlainOnes(key: Int, value: Int) {
        let whole = PutRequest(
            key: .init(repeating: 0x12, count: key), value: .init(repeating: 0x80, count: value)
        ).encoded
        for body in [whole, whole.dropLast(), whole + [0], whole + [0x20, 1]] {
            let view = try? PutView(body.span)
            #expect(view?.message(in: body.span) == (try? PutRequest(decoding: body.span)))
        }
    }

    @Test func rangeViewSeesTheRangeRequest() {
        bodies(RangeRequest.self) { body in
            let view = Result { () throws(MessageFault) in try RangeView(body.span) }
            let message = Result { () throws(MessageFault) in
                try RangeRequest(decoding: body.span)
            }
            #expect(view.map { $0.message(in: body.span) } == message, "\(body)")
        }
    }

    @Test func quickAnswersOfTheTreeAreThoseOfTheStruct() {
        var quick = 0
        bodies(TreeResponse.self) { body in
            guard let response = TreeResponse.read(quickly: body.span) else { return }
            quick += 1
            #expect(response == (try? TreeResponse.built(body.span)), "\(body)")
        }
        #expect(quick > 100)
    }

    @Test func quickKeepAlivesAreThoseOfTheStruct() {
        var quick = 0
        bodies(LeaseKeepAliveRequest.self) { body in
            guard let request = LeaseKeepAliveRequest.read(quickly: body.span) else { return }
            quick += 1
            #expect(request == (try? LeaseKeepAliveRequest.built(body.span)), "\(body)")
        }
        #expect(quick > 100)
    }

    @Test func quickTransactionsAreThoseOfTheStruct() {
        var quick = 0
        bodies(TxnRequest.self) { body in
            guard let request = TxnRequest.read(quickly: body.span) else { return }
            quick += 1
            #expect(request == (try? TxnRequest.built(body.span)), "\(body)")
        }
        #expect(quick > 100)
        let long = TxnRequest(compare: Array(repeating: Compare(key: [1]), count: 1_025))
        #expect(TxnRequest.read(quickly: long.encoded.span) == nil)
    }

    @Test func aSwapIsSeenInItsTransaction() throws {
        var random = RandomBody(seed: 4)
        var quick = 0
        for _ in 0..<3_000 {
            let compare = try Compare(decoding: random.canonical(Compare.descriptor).span)
            let put = try PutRequest(decoding: random.canonical(PutRequest.descriptor).span)
            let whole = TxnRequest(compare: [compare], success: [Operation(operation: .put(put))])
            for body in [whole.encoded, random.mutated(whole.encoded)] {
                guard let view = SwapView(body.span) else { continue }
                quick += 1
                let request = try TxnRequest.built(body.span)
                #expect(request.compare == [view.compare] && request.failure.isEmpty)
                let put = view.put.message(in: body.span.extracting(view.putRange))
                #expect(request.success == [Operation(operation: .put(put))])
            }
        }
        #expect(quick > 100)
    }

    @Test func quickAnswersOfTransactionsAreThoseOfTheStruct() {
        var quick = 0
        bodies(TxnResponse.self) { body in
            guard let response = try? TxnResponse(decoding: body.span) else { return }
            var (hot, packed) = ([UInt8](), [UInt8]())
            guard response.write(quickly: &hot) else { return #expect(hot.isEmpty) }
            quick += 1
            response.pack(into: &packed)
            #expect(hot == packed, "\(response)")
        }
        #expect(quick > 100)
    }

    @Test func quickMessagesOfMembersAreThoseOfTheStruct() {
        var (read, written) = (0, 0)
        bodies(PeerMessage.self) { body in
            let built = try? PeerMessage.built(body.span)
            if let message = PeerMessage.read(quickly: body.span) {
                read += 1
                #expect(message == built, "\(body)")
            }
            guard let built else { return }
            var (quick, packed) = ([UInt8](), [UInt8]())
            built.pack(into: &packed)
            guard built.write(quickly: &quick) else { return #expect(quick.isEmpty) }
            written += 1
            #expect(quick == packed, "\(built)")
            #expect(PeerMessage.read(quickly: quick.span) == built)
        }
        #expect(read > 100 && written > 100)
    }

    @Test func headerAndPairAreThoseOfTheStructs() {
        bodies(PutResponse.self) { body in
            guard let response = try? PutResponse(decoding: body.span) else { return }
            var hot: [UInt8] = []
            if let header = response.header { FastPath.encodePutResponse(header, to: &hot) }
            if let pair = response.previous { append(pair, field: 2, to: &hot) }
            #expect(hot == response.encoded)
        }
    }

    @Test func rangeResponseIsThatOfTheStruct() {
        bodies(RangeResponse.self) { body in
            guard let response = try? RangeResponse(decoding: body.span) else { return }
            var hot: [UInt8] = []
            if let header = response.header { FastPath.appendHeader(header, to: &hot) }
            for pair in response.kvs { append(pair, field: 2, to: &hot) }
            FastPath.appendVarintField(field: 3, response.more ? UInt64(1) : 0, to: &hot)
            FastPath.appendVarintField(field: 4, response.count, to: &hot)
            #expect(hot == response.encoded)
        }
    }

    @Test func keepAliveAnswersAreThoseOfTheStruct() {
        bodies(LeaseKeepAliveResponse.self) { body in
            guard let response = try? LeaseKeepAliveResponse(decoding: body.span),
                let header = response.header
            else { return }
            var (head, hot) = ([UInt8](), [UInt8]())
            FastPath.appendHeader(header, to: &head)
            FastPath.appendKeepAlive(head.span, lease: response.id, ttl: response.ttl, to: &hot)
            #expect(hot == response.encoded)
        }
    }

    @Test func sizeOfKeyValueIsWhatIsAdded() {
        bodies(KeyValue.self) { body in
            guard let pair = try? KeyValue(decoding: body.span) else { return }
            var hot: [UInt8] = []
            append(pair, field: 2, to: &hot)
            let size = FastPath.sizeOfKeyValue(
                field: 2, key: pair.key.count, value: pair.value.count, pair.facts)
            #expect(size == hot.count)
        }
    }

    @Test func eventsAreThoseOfTheStructs() {
        bodies(Event.self) { body in
            guard var event = try? Event(decoding: body.span), let pair = event.kv else { return }
            event.previous?.key = pair.key
            var hot: [UInt8] = []
            append(event, pair, to: &hot)
            #expect(hot == WatchResponse(events: [event]).encoded)
        }
    }

    @Test func bytesFieldIsThatOfTheStruct() {
        var hot: [UInt8] = []
        FastPath.appendBytesField(field: 1, [1, 2].span, to: &hot)
        FastPath.appendBytesField(field: 2, [UInt8]().span, to: &hot)
        #expect(hot == PutRequest(key: [1, 2]).encoded)
    }

    func append(_ pair: KeyValue, field: Int, to bytes: inout [UInt8]) {
        FastPath.appendKeyValue(
            field: field, key: pair.key.span, value: pair.value.span, create: pair.createRevision,
            mod: pair.modRevision, version: pair.version, lease: pair.lease, to: &bytes)
    }

    func append(_ event: Event, _ pair: KeyValue, to bytes: inout [UInt8]) {
        if let previous = event.previous {
            FastPath.appendEvent(
                type: event.type, key: pair.key.span, value: pair.value.span, facts: pair.facts,
                previousValue: previous.value.span, previousFacts: previous.facts, to: &bytes)
        } else {
            FastPath.appendEvent(
                type: event.type, key: pair.key.span, value: pair.value.span, facts: pair.facts,
                to: &bytes)
        }
    }
}

extension KeyValue {
    fileprivate var facts: KeyFacts {
        KeyFacts(create: createRevision, mod: modRevision, version: version, lease: lease)
    }
}

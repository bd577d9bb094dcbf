package import Base

// Transactions that compare, put, delete and read, and their answers, go around protobuf-c. Nested ones and
// whatever is odd are left to it.

extension TxnRequest {
    /// Longer ones take protobuf-c's way, which bounds their memory.
    private static let longest = 1_024

    package static func read(quickly body: Bytes) -> TxnRequest? {
        var request = TxnRequest()
        var reader = FieldReader(0..<body.count)
        var count = 0
        do {
            while let field = try reader.next(in: body) {
                let part = body.extracting(try field.bytes)
                switch field.number {
                case 1: request.compare.append(try Compare(reading: part))
                case 2: request.success.append(try Operation(reading: part))
                case 3: request.failure.append(try Operation(reading: part))
                default: return nil
                }
                count += 1
                if count > longest { return nil }
            }
        } catch { return nil }
        return request
    }
}

extension Compare {
    fileprivate init(reading body: Bytes) throws(FieldFault) {
        self.init()
        var reader = FieldReader(0..<body.count)
        while let field = try reader.next(in: body) {
            switch field.number {
            case 1: result = CompareResult(rawValue: try field.number32)
            case 2: target = CompareTarget(rawValue: try field.number32)
            case 3: key = body.extracting(try field.bytes).array
            case 4: rangeEnd = body.extracting(try field.bytes).array
            case 5: number = try field.integer
            case 6: value = body.extracting(try field.bytes).array
            default: break
            }
        }
    }
}

extension Operation {
    /// Fails for a nested transaction, too.
    fileprivate init(reading body: Bytes) throws(FieldFault) {
        self.init()
        var reader = FieldReader(0..<body.count)
        while let field = try reader.next(in: body) {
            guard operation == nil else { throw .malformed }
            let part = body.extracting(try field.bytes)
            switch field.number {
            case 1: operation = (try? RangeView(part)).map { .range($0.message(in: part)) }
            case 2: operation = (try? PutView(part)).map { .put($0.message(in: part)) }
            case 3: operation = .deleteRange(try DeleteRangeRequest(reading: part))
            default: break
            }
            guard operation != nil else { throw .malformed }
        }
    }
}

extension DeleteRangeRequest {
    fileprivate init(reading body: Bytes) throws(FieldFault) {
        self.init()
        var reader = FieldReader(0..<body.count)
        while let field = try reader.next(in: body) {
            switch field.number {
            case 1: key = body.extracting(try field.bytes).array
            case 2: rangeEnd = body.extracting(try field.bytes).array
            case 3: previous = try field.flag
            default: break
            }
        }
    }
}

/// A TxnRequest that puts a key when one thing is as expected, and does nothing else: what locks, counters
/// and elections are made of.
package struct SwapView: Equatable, Sendable {
    package let compare: Compare
    package let put: PutView
    /// Where the PutRequest lies, whose bytes `put` speaks of.
    package let putRange: Range<Int>

    /// Nil when it is another transaction, or none.
    package init?(_ body: Bytes) {
        var reader = FieldReader(0..<body.count)
        guard let compare = try? reader.next(in: body), compare.number == 1,
            let operation = try? reader.next(in: body), operation.number == 2, reader.isAtEnd,
            let compared = try? compare.bytes, let done = try? operation.bytes
        else { return nil }
        reader = FieldReader(done)
        guard let only = try? reader.next(in: body), only.number == 2, reader.isAtEnd,
            let range = try? only.bytes, let put = try? PutView(body.extracting(range)),
            let expected = try? Compare(reading: body.extracting(compared))
        else { return nil }
        (self.compare, self.put, putRange) = (expected, put, range)
    }
}

extension PutView {
    /// The request whose window this is.
    package func message(in body: Bytes) -> PutRequest {
        PutRequest(
            key: body.extracting(key).array, value: body.extracting(value).array, lease: lease,
            previous: previous, ignoreValue: ignoreValue, ignoreLease: ignoreLease)
    }
}

extension RangeView {
    /// The request whose window this is.
    package func message(in body: Bytes) -> RangeRequest {
        RangeRequest(
            key: body.extracting(key).array, rangeEnd: body.extracting(rangeEnd).array,
            limit: limit, revision: revision, serializable: serializable, keysOnly: keysOnly,
            countOnly: countOnly, chunked: chunked, sortOrder: sortOrder, sortTarget: sortTarget,
            minModRevision: minModRevision, maxModRevision: maxModRevision,
            minCreateRevision: minCreateRevision, maxCreateRevision: maxCreateRevision,
            limitBytes: limitBytes)
    }
}

extension TxnResponse {
    /// False when something else is in it, and nothing was written.
    package func write(quickly bytes: inout [UInt8]) -> Bool {
        var size = EncodedSize.header(1, header) + EncodedSize.number(2, succeeded ? UInt64(1) : 0)
        for response in responses {
            guard let (field, inner) = response.measured else { return false }
            size += EncodedSize.lengthDelimited(3, EncodedSize.lengthDelimited(field, inner))
        }
        unsafe ProtobufEncoder.append(size, to: &bytes) { encoder in
            unsafe encoder.header(1, header)
            unsafe encoder.number(2, succeeded ? UInt64(1) : 0)
            for response in responses { unsafe response.write(with: &encoder) }
        }
        return true
    }
}

extension OperationResponse {
    /// Its field and the bytes in that; nil when it is not written here.
    fileprivate var measured: (field: Int, size: Int)? {
        switch response {
        case .range(let range):
            var size = EncodedSize.header(1, range.header)
            for pair in range.kvs { size += EncodedSize.lengthDelimited(2, pair.size) }
            size +=
                EncodedSize.number(3, range.more ? UInt64(1) : 0)
                + EncodedSize.number(4, range.count)
            return (1, size)
        case .put(let put) where put.previous == nil:
            return (2, EncodedSize.header(1, put.header))
        case .deleteRange(let deletion) where deletion.previous.isEmpty:
            return (
                3, EncodedSize.header(1, deletion.header) + EncodedSize.number(2, deletion.deleted)
            )
        default: return nil
        }
    }

    fileprivate func write(with encoder: inout ProtobufEncoder) {
        guard let (field, size) = measured else { return }
        unsafe encoder.lengthDelimited(3, EncodedSize.lengthDelimited(field, size))
        unsafe encoder.lengthDelimited(field, size)
        switch response {
        case .range(let range):
            unsafe encoder.header(1, range.header)
            for pair in range.kvs {
                unsafe encoder.lengthDelimited(2, pair.size)
                unsafe pair.facts.write(pair.key.span, pair.value.span, with: &encoder)
            }
            unsafe encoder.number(3, range.more ? UInt64(1) : 0)
            unsafe encoder.number(4, range.count)
        case .put(let put): unsafe encoder.header(1, put.header)
        case .deleteRange(let deletion):
            unsafe encoder.header(1, deletion.header)
            unsafe encoder.number(2, deletion.deleted)
        default: break
        }
    }
}

extension KeyValue {
    fileprivate var size: Int { facts.size(key: key.count, value: value.count) }

    fileprivate var facts: KeyFacts {
        KeyFacts(create: createRevision, mod: modRevision, version: version, lease: lease)
    }
}

package import Base

/// A PutRequest as it lies in its frame. Ranges are of the bytes that it was read from.
package struct PutView: Equatable, Sendable {
    package var key = 0..<0
    package var value = 0..<0
    package var lease: Int64 = 0
    package var previous = false
    package var ignoreValue = false
    package var ignoreLease = false

    /// Takes what `PutRequest(decoding:)` takes, and refuses what it refuses.
    package init(_ body: Bytes) throws(MessageFault) {
        guard !read(plain: body) else { return }
        do { try read(body) } catch { throw MessageFault(error, in: "PutRequest") }
    }

    /// Nearly all are a short key and a value of less than 16 KiB; false for any other.
    @inline(__always)
    private mutating func read(plain body: Bytes) -> Bool {
        let key = FastPath.key(of: body)
        let tag = key.upperBound
        guard !key.isEmpty, tag + 3 <= body.count, body[tag] == 0x12 else { return false }
        let (low, high) = (Int(body[tag + 1]), Int(body[tag + 2]))
        let (start, length) = low < 0x80 ? (tag + 2, low) : (tag + 3, low & 0x7F | high << 7)
        guard length < 1 << 14, start + length == body.count else { return false }
        (self.key, value) = (key, start..<body.count)
        return true
    }

    @inline(__always)
    private mutating func read(_ body: Bytes) throws(FieldFault) {
        var reader = FieldReader(0..<body.count)
        while let field = try reader.next(in: body) {
            switch field.number {
            case 1: key = try field.bytes
            case 2: value = try field.bytes
            case 3: lease = try field.integer
            case 4: previous = try field.flag
            case 5: ignoreValue = try field.flag
            case 6: ignoreLease = try field.flag
            default: break
            }
        }
    }
}

extension TxnRequest {
    /// Whether `condition` holds for one of the operations of the request `body`, each as it lies there. None are
    /// found behind a field that cannot be read.
    package static func hasOperation(in body: Bytes, where condition: (Bytes) -> Bool) -> Bool {
        var reader = FieldReader(0..<body.count)
        while let field = try? reader.next(in: body) {
            guard field.number == 2 || field.number == 3, let range = try? field.bytes else {
                continue
            }
            if condition(body.extracting(range)) { return true }
        }
        return false
    }
}

/// A RangeRequest as it lies in its frame. Ranges are of the bytes that it was read from.
package struct RangeView: Equatable, Sendable {
    package var key = 0..<0
    package var rangeEnd = 0..<0
    package var limit: Int64 = 0
    package var revision: Int64 = 0
    package var serializable = false
    package var keysOnly = false
    package var countOnly = false
    package var chunked = false
    package var sortOrder = SortOrder.unsorted
    package var sortTarget = SortTarget.byKey
    package var minModRevision: Int64 = 0
    package var maxModRevision: Int64 = 0
    package var minCreateRevision: Int64 = 0
    package var maxCreateRevision: Int64 = 0
    package var limitBytes: Int64 = 0

    /// Takes what `RangeRequest(decoding:)` takes, and refuses what it refuses.
    package init(_ body: Bytes) throws(MessageFault) {
        do { try read(body) } catch { throw MessageFault(error, in: "RangeRequest") }
    }

    @inline(__always)
    private mutating func read(_ body: Bytes) throws(FieldFault) {
        var reader = FieldReader(0..<body.count)
        while let field = try reader.next(in: body) {
            switch field.number {
            case 1: key = try field.bytes
            case 2: rangeEnd = try field.bytes
            case 3: limit = try field.integer
            case 4: revision = try field.integer
            case 5: serializable = try field.flag
            case 6: keysOnly = try field.flag
            case 7: countOnly = try field.flag
            case 8: chunked = try field.flag
            case 9: sortOrder = SortOrder(rawValue: try field.number32)
            case 10: sortTarget = SortTarget(rawValue: try field.number32)
            case 11: minModRevision = try field.integer
            case 12: maxModRevision = try field.integer
            case 13: minCreateRevision = try field.integer
            case 14: maxCreateRevision = try field.integer
            case 15: limitBytes = try field.integer
            default: break
            }
        }
    }

    /// One key as it is now is wanted, and nothing else.
    package var isGet: Bool {
        rangeEnd.isEmpty && (limit | revision | limitBytes) == 0
            && !keysOnly && !countOnly && !chunked
            && sortOrder == .unsorted && sortTarget == .byKey
            && (minModRevision | maxModRevision | minCreateRevision | maxCreateRevision) == 0
    }
}

extension LeaseKeepAliveRequest {
    /// Whatever is odd: nil.
    package static func read(quickly body: Bytes) -> LeaseKeepAliveRequest? {
        var request = LeaseKeepAliveRequest()
        var reader = FieldReader(0..<body.count)
        do {
            while let field = try reader.next(in: body) {
                switch field.number {
                case 1: request.id = try field.integer
                case 2 where field.value <= UInt32.max: request.patienceMs = UInt32(try field.count)
                default: return nil
                }
            }
        } catch { return nil }
        return request
    }
}

extension TreeResponse {
    /// Answers about one node, as nearly all are. Listings, failures and whatever is odd: nil.
    package static func read(quickly body: Bytes) -> TreeResponse? {
        var response = TreeResponse()
        var reader = FieldReader(0..<body.count)
        do {
            while let field = try reader.next(in: body) {
                switch field.number {
                case 1: response.clusterID = try field.fixed
                case 2: response.memberID = try field.fixed
                case 3: response.raftTerm = try field.count
                case 4: response.raftIndex = try field.count
                case 5: response.index = try field.count
                case 6: response.action = TreeAction(rawValue: try field.number32)
                case 7 where response.node == nil:
                    response.node = try TreeNode(body, field.bytes)
                case 8 where response.previous == nil:
                    response.previous = try TreeNode(body, field.bytes)
                case 10: response.created = try field.flag
                default: return nil
                }
            }
        } catch { return nil }
        return response
    }
}

extension TreeNode {
    fileprivate init(_ body: Bytes, _ range: Range<Int>) throws(FieldFault) {
        self.init()
        var reader = FieldReader(range)
        while let field = try reader.next(in: body) {
            switch field.number {
            case 1: key = body.extracting(try field.bytes).array
            case 2: value = body.extracting(try field.bytes).array
            case 3: hasValue = try field.flag
            case 4: directory = try field.flag
            case 5: expires = try field.flag
            case 6: ttl = try field.integer
            case 7: expiration = try field.integer
            case 8: modifiedIndex = try field.count
            case 9: createdIndex = try field.count
            default: break
            }
        }
    }
}

extension Field {
    var bytes: Range<Int> {
        @inline(__always) get throws(FieldFault) {
            guard shape == .counted else { throw .malformed }
            return range
        }
    }

    var integer: Int64 {
        @inline(__always) get throws(FieldFault) {
            guard shape == .varint else { throw .malformed }
            return Int64(bitPattern: value)
        }
    }

    var count: UInt64 {
        @inline(__always) get throws(FieldFault) { UInt64(bitPattern: try integer) }
    }

    var fixed: UInt64 {
        @inline(__always) get throws(FieldFault) {
            guard shape == .eight else { throw .malformed }
            return value
        }
    }

    /// Of an enum: the lower half counts.
    var number32: Int32 {
        @inline(__always) get throws(FieldFault) { Int32(truncatingIfNeeded: try integer) }
    }

    var flag: Bool {
        @inline(__always) get throws(FieldFault) { try integer != 0 }
    }
}

/// What the store knows of a key besides its value.
package struct KeyFacts: Equatable, Sendable {
    package var create: Int64
    package var mod: Int64
    package var version: Int64
    package var lease: Int64

    package init(create: Int64 = 0, mod: Int64 = 0, version: Int64 = 0, lease: Int64 = 0) {
        self.create = create
        self.mod = mod
        self.version = version
        self.lease = lease
    }

    @inline(__always)
    func size(key: Int, value: Int) -> Int {
        EncodedSize.bytes(1, key) + EncodedSize.number(2, create) + EncodedSize.number(3, mod)
            + EncodedSize.number(4, version)
            + EncodedSize.bytes(5, value) + EncodedSize.number(6, lease)
    }

    @inline(__always)
    func write(_ key: Bytes, _ value: Bytes, with encoder: inout ProtobufEncoder) {
        unsafe encoder.bytes(1, key)
        unsafe encoder.number(2, create)
        unsafe encoder.number(3, mod)
        unsafe encoder.number(4, version)
        unsafe encoder.bytes(5, value)
        unsafe encoder.number(6, lease)
    }
}

/// Encoders for the most frequent responses, which write field by field without building
/// structs. Fields must be appended in order of number; the bytes then equal those of the
/// struct's `encode(into:)`.
package enum FastPath {
    /// The range of the key at the start of a single-key request. Empty if the request starts with
    /// another field or a long key.
    @inline(__always)
    package static func key(of request: Bytes) -> Range<Int> {
        guard request.count > 2, request[0] == 0x0A, request[1] < 0x80 else { return 0..<0 }
        return 2..<min(2 + Int(request[1]), request.count)
    }

    /// A whole PutResponse: `previous` follows with `appendKeyValue(field: 2, …)` when wanted.
    @inline(__always)
    package static func encodePutResponse(_ header: ResponseHeader, to bytes: inout [UInt8]) {
        appendHeader(field: 1, header, to: &bytes)
    }

    /// The field of every response that holds a ResponseHeader.
    package static func appendHeader(
        field: Int = 1, _ header: ResponseHeader, to bytes: inout [UInt8]
    ) {
        unsafe ProtobufEncoder.append(EncodedSize.header(field, header), to: &bytes) { encoder in
            unsafe encoder.header(field, header)
        }
    }

    /// A whole LeaseKeepAliveResponse; `header` is what `appendHeader` wrote.
    package static func appendKeepAlive(
        _ header: Bytes, lease: Int64, ttl: Int64, to bytes: inout [UInt8]
    ) {
        let size = header.count + EncodedSize.number(2, lease) + EncodedSize.number(3, ttl)
        unsafe ProtobufEncoder.append(size, to: &bytes) { encoder in
            unsafe encoder.copy(header)
            unsafe encoder.number(2, lease)
            unsafe encoder.number(3, ttl)
        }
    }

    /// A field that holds a KeyValue: `kvs` (2) of a RangeResponse, `previous` (2) of a PutResponse.
    package static func appendKeyValue(
        field: Int,
        key: Bytes,
        value: Bytes,
        create: Int64,
        mod: Int64,
        version: Int64,
        lease: Int64,
        to bytes: inout [UInt8]
    ) {
        let facts = KeyFacts(create: create, mod: mod, version: version, lease: lease)
        let size = facts.size(key: key.count, value: value.count)
        unsafe ProtobufEncoder.append(EncodedSize.lengthDelimited(field, size), to: &bytes) {
            encoder in
            unsafe encoder.lengthDelimited(field, size)
            unsafe facts.write(key, value, with: &encoder)
        }
    }

    /// The number of bytes that `appendKeyValue` would append.
    package static func sizeOfKeyValue(field: Int, key: Int, value: Int, _ facts: KeyFacts) -> Int {
        EncodedSize.lengthDelimited(field, facts.size(key: key, value: value))
    }

    /// An element of `events` (3) of a WatchResponse, without the previous pair.
    package static func appendEvent(
        field: Int = 3,
        type: EventType,
        key: Bytes,
        value: Bytes,
        facts: KeyFacts,
        to bytes: inout [UInt8]
    ) {
        let pair = facts.size(key: key.count, value: value.count)
        let size = EncodedSize.number(1, type.number) + EncodedSize.lengthDelimited(2, pair)
        unsafe ProtobufEncoder.append(EncodedSize.lengthDelimited(field, size), to: &bytes) {
            encoder in
            unsafe encoder.lengthDelimited(field, size)
            unsafe encoder.number(1, type.number)
            unsafe encoder.lengthDelimited(2, pair)
            unsafe facts.write(key, value, with: &encoder)
        }
    }

    /// An element of `events` (3) of a WatchResponse, with the pair that was replaced or deleted.
    package static func appendEvent(
        field: Int = 3,
        type: EventType,
        key: Bytes,
        value: Bytes,
        facts: KeyFacts,
        previousValue: Bytes,
        previousFacts: KeyFacts,
        to bytes: inout [UInt8]
    ) {
        let pair = facts.size(key: key.count, value: value.count)
        let previous = previousFacts.size(key: key.count, value: previousValue.count)
        let size =
            EncodedSize.number(1, type.number) + EncodedSize.lengthDelimited(2, pair)
            + EncodedSize.lengthDelimited(3, previous)
        unsafe ProtobufEncoder.append(EncodedSize.lengthDelimited(field, size), to: &bytes) {
            encoder in
            unsafe encoder.lengthDelimited(field, size)
            unsafe encoder.number(1, type.number)
            unsafe encoder.lengthDelimited(2, pair)
            unsafe facts.write(key, value, with: &encoder)
            unsafe encoder.lengthDelimited(3, previous)
            unsafe previousFacts.write(key, previousValue, with: &encoder)
        }
    }

    /// An integer field; bools are 0 and 1. Zero adds nothing.
    package static func appendVarintField(
        field: Int, _ value: UInt64, to bytes: inout [UInt8]
    ) {
        unsafe ProtobufEncoder.append(EncodedSize.number(field, value), to: &bytes) { encoder in
            unsafe encoder.number(field, value)
        }
    }

    /// As above, for int64: negative numbers take ten bytes.
    package static func appendVarintField(field: Int, _ value: Int64, to bytes: inout [UInt8]) {
        appendVarintField(field: field, UInt64(bitPattern: value), to: &bytes)
    }

    /// A bytes field. Empty adds nothing.
    package static func appendBytesField(field: Int, _ value: Bytes, to bytes: inout [UInt8]) {
        unsafe ProtobufEncoder.append(EncodedSize.bytes(field, value.count), to: &bytes) {
            encoder in
            unsafe encoder.bytes(field, value)
        }
    }
}

extension ResponseHeader {
    fileprivate var size: Int {
        EncodedSize.fixed64(1, clusterID) + EncodedSize.fixed64(2, memberID)
            + EncodedSize.number(3, revision)
            + EncodedSize.number(4, raftTerm)
    }
}

extension EncodedSize {
    static func header(_ field: Int, _ header: ResponseHeader?) -> Int {
        header.map { lengthDelimited(field, $0.size) } ?? 0
    }
}

extension ProtobufEncoder {
    mutating func header(_ field: Int, _ header: ResponseHeader?) {
        guard let header else { return }
        unsafe lengthDelimited(field, header.size)
        unsafe fixed64(1, header.clusterID)
        unsafe fixed64(2, header.memberID)
        unsafe number(3, header.revision)
        unsafe number(4, header.raftTerm)
    }
}

extension EventType {
    /// An enum is an int32, and a negative one is written as sixty-four bits.
    fileprivate var number: Int64 { Int64(rawValue) }
}

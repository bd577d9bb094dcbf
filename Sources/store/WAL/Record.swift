internal import Base

extension WAL {
    /// One entry of the log. What `kind` and `payload` mean is the caller's affair.
    package struct Record: Equatable, Sendable {
        package var kind: UInt8
        package var term: UInt64
        package var index: UInt64
        package var payload: [UInt8]

        package init(kind: UInt8, term: UInt64, index: UInt64, payload: [UInt8]) {
            self.kind = kind
            self.term = term
            self.index = index
            self.payload = payload
        }
    }
}

extension WAL.Record {
    /// The bytes it takes in a group.
    var size: Int { WAL.Limits.recordHeaderBytes + WAL.aligned(payload.count) }

    /// `length 4, kind 1, zero 3, term 8, index 8, payload, zeros up to the alignment`
    func encode(into bytes: inout [UInt8]) {
        precondition(payload.count <= WAL.Limits.recordBytes, "a record keeps to its limit")
        bytes.append(little: UInt64(payload.count) | UInt64(kind) << 32)
        bytes.append(little: term)
        bytes.append(little: index)
        bytes.append(contentsOf: payload)
        for _ in payload.count..<WAL.aligned(payload.count) { bytes.append(0) }
        precondition(bytes.count % WAL.Limits.alignment == 0, "records end at the alignment")
    }

    /// The record at `offset` and where the next one begins; nil when it is not well formed. The
    /// payload of one up to index `after` is left out.
    static func decode(
        _ bytes: Bytes, at offset: Int, after: UInt64
    ) -> (record: WAL.Record, next: Int)? {
        precondition(
            offset >= 0 && offset % WAL.Limits.alignment == 0, "records begin at the alignment")
        let start = offset + WAL.Limits.recordHeaderBytes
        guard start <= bytes.count else { return nil }
        let head = bytes.little(UInt64.self, at: offset)
        let length = Int(head & 0xFFFF_FFFF)
        let next = start + WAL.aligned(length)
        guard head >> 40 == 0, length <= WAL.Limits.recordBytes, next <= bytes.count else {
            return nil
        }
        let index: UInt64 = bytes.little(at: offset + 16)
        let record = WAL.Record(
            kind: UInt8(head >> 32), term: bytes.little(at: offset + 8), index: index,
            payload: index > after ? bytes.extracting(start..<start + length).array : [])
        precondition(next > offset, "every record takes some room")
        precondition(next <= bytes.count, "a record lies in its segment")
        return (record, next)
    }
}

extension WAL {
    static func aligned(_ count: Int) -> Int {
        (count + Limits.alignment - 1) & ~(Limits.alignment - 1)
    }
}

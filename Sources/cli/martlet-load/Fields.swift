import Base
import Wire

/// The fields of a message, or of what lies at `range` in it, one after the other and without the rest of
/// it: the load tester should cost less than what it loads.
struct Fields {
    struct Field {
        var number: UInt64
        /// 0 for a field of bytes.
        var value: UInt64
        /// Where the bytes lie; nil for a number.
        var bytes: Range<Int>?
    }

    private var place: Int
    private let end: Int

    init(_ range: Range<Int>) {
        place = range.lowerBound
        end = range.upperBound
    }

    /// What was put, of each event in a WatchResponse; etcd's and ours number the rest alike. False
    /// when it has no events.
    static func eachValue(ofEvents number: UInt64, in message: Bytes, _ visit: (Bytes) -> Void)
        -> Bool
    {
        var hasEvents = false
        // Event: kv 2; KeyValue: value 5.
        var events = Fields(message.indices)
        while let event = events.next(number, in: message) {
            hasEvents = true
            var pairs = Fields(event)
            while let pair = pairs.next(2, in: message) {
                var values = Fields(pair)
                while let value = values.next(5, in: message) { visit(message.extracting(value)) }
            }
        }
        return hasEvents
    }

    /// A number; nil when it is not there, which is 0.
    static func last(_ wanted: UInt64, in message: Bytes) -> UInt64? {
        var found: UInt64?
        var fields = Fields(message.indices)
        while let field = fields.next(in: message) {
            if field.number == wanted, field.bytes == nil { found = field.value }
        }
        return found
    }

    /// Where the next field of bytes with this number lies.
    @inline(__always)
    private mutating func next(_ wanted: UInt64, in message: Bytes) -> Range<Int>? {
        while let field = next(in: message) {
            if field.number == wanted, let bytes = field.bytes { return bytes }
        }
        return nil
    }

    /// Nil at the end, and at what is no field.
    @inline(__always)
    private mutating func next(in message: Bytes) -> Field? {
        guard let tag = varint(message), let value = varint(message) else { return nil }
        switch tag & 7 {
        case 0: return Field(number: tag >> 3, value: value)
        case 2:
            guard value <= UInt64(end - place) else { return nil }
            place += Int(value)
            return Field(number: tag >> 3, value: 0, bytes: place - Int(value)..<place)
        default: return nil
        }
    }

    @inline(__always)
    private mutating func varint(_ message: Bytes) -> UInt64? {
        guard place < end else { return nil }
        let byte = message[place]
        place += 1
        return byte < 0x80 ? UInt64(byte) : longVarint(message, UInt64(byte & 0x7F))
    }

    @inline(__always)
    private mutating func longVarint(_ message: Bytes, _ first: UInt64) -> UInt64? {
        var value = first
        var shift: UInt64 = 7
        while place < end, shift < 64 {
            let byte = message[place]
            place += 1
            value |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return value }
            shift += 7
        }
        return nil
    }
}

internal import Base

/// Encodes protobuf into a buffer whose size was computed beforehand. Zero values are omitted, as
/// in proto3.
@unsafe struct ProtobufEncoder {
    private var at: UnsafeMutablePointer<UInt8>
    private let end: UnsafeMutablePointer<UInt8>

    /// Appends the output of `write`, which must be exactly `size` bytes.
    @inline(__always)
    static func append(
        _ size: Int, to bytes: inout [UInt8], _ write: (inout ProtobufEncoder) -> Void
    ) {
        bytes.append(addingCapacity: size) { span in
            unsafe span.withUnsafeMutableBufferPointer { buffer, count in
                guard let start = buffer.baseAddress else { return }
                var encoder = unsafe ProtobufEncoder(at: start, end: start + size)
                unsafe write(&encoder)
                unsafe precondition(
                    encoder.at == encoder.end, "a message has the size it was measured at")
                count = size
            }
        }
    }

    @inline(__always)
    mutating func byte(_ byte: UInt8) {
        unsafe assert(at < end, "written past what was measured")
        unsafe at.pointee = byte
        unsafe at += 1
    }

    @inline(__always)
    mutating func varint(_ value: UInt64) {
        var value = value
        while value >= 0x80 {
            unsafe byte(UInt8(truncatingIfNeeded: value) | 0x80)
            value >>= 7
        }
        unsafe byte(UInt8(truncatingIfNeeded: value))
    }

    @inline(__always)
    mutating func tag(_ field: Int, _ shape: FieldShape) {
        unsafe varint(UInt64(field) << 3 | UInt64(shape.rawValue))
    }

    /// The tag and length of a length-delimited field, whose `size` bytes follow.
    @inline(__always)
    mutating func lengthDelimited(_ field: Int, _ size: Int) {
        unsafe tag(field, .counted)
        unsafe varint(UInt64(size))
    }

    @inline(__always)
    mutating func number(_ field: Int, _ value: UInt64) {
        guard value != 0 else { return }
        unsafe tag(field, .varint)
        unsafe varint(value)
    }

    @inline(__always)
    mutating func number(_ field: Int, _ value: Int64) {
        unsafe number(field, UInt64(bitPattern: value))
    }

    @inline(__always)
    mutating func fixed64(_ field: Int, _ value: UInt64) {
        guard value != 0 else { return }
        unsafe tag(field, .eight)
        unsafe assert(end - at >= 8, "written past what was measured")
        unsafe UnsafeMutableRawPointer(at).storeBytes(of: value.littleEndian, as: UInt64.self)
        unsafe at += 8
    }

    @inline(__always)
    mutating func bytes(_ field: Int, _ bytes: Bytes) {
        guard bytes.count > 0 else { return }
        unsafe lengthDelimited(field, bytes.count)
        unsafe copy(bytes)
    }

    /// Copies bytes that are already encoded. They must not be empty.
    @inline(__always)
    mutating func copy(_ bytes: Bytes) {
        unsafe precondition(end - at >= bytes.count, "written past what was measured")
        unsafe bytes.withUnsafeBufferPointer {
            unsafe at.update(from: $0.baseAddress!, count: $0.count)
        }
        unsafe at += bytes.count
    }
}

/// The encoded sizes of what `ProtobufEncoder` writes.
enum EncodedSize {
    @inline(__always)
    static func varint(_ value: UInt64) -> Int {
        ((UInt64.bitWidth - (value | 1).leadingZeroBitCount) &* 9 &+ 64) / 64
    }

    @inline(__always)
    static func tag(_ field: Int) -> Int { varint(UInt64(field) << 3) }

    @inline(__always)
    static func number(_ field: Int, _ value: UInt64) -> Int {
        value == 0 ? 0 : tag(field) + varint(value)
    }

    @inline(__always)
    static func number(_ field: Int, _ value: Int64) -> Int {
        number(field, UInt64(bitPattern: value))
    }

    @inline(__always)
    static func fixed64(_ field: Int, _ value: UInt64) -> Int {
        value == 0 ? 0 : tag(field) + 8
    }

    /// A length-delimited field with its tag and length, even if it is empty.
    @inline(__always)
    static func lengthDelimited(_ field: Int, _ size: Int) -> Int {
        tag(field) + varint(UInt64(size)) + size
    }

    @inline(__always)
    static func bytes(_ field: Int, _ count: Int) -> Int {
        count == 0 ? 0 : lengthDelimited(field, count)
    }
}

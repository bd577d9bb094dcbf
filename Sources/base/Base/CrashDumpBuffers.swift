/// References to buffers that are to be dumped if the program crashes.
///
/// The owner registers buffers and keeps them in place until it replaces them. A signal handler
/// may read them, because nothing here allocates or locks. The handler calls `seal` first,
/// after which the owner must not change them.
@safe package final class CrashDumpBuffers: @unchecked Sendable {
    private let pieces: UnsafeMutableBufferPointer<UnsafeRawBufferPointer>
    private var count = 0
    private var last = unsafe UnsafeRawBufferPointer(start: nil, count: 0)
    /// True once the program is crashing.
    package private(set) var isSealed = false

    /// Holds at most `capacity` buffers; further ones are ignored.
    package init(capacity: Int) {
        unsafe pieces = .allocate(capacity: capacity)
        unsafe pieces.initialize(repeating: UnsafeRawBufferPointer(start: nil, count: 0))
    }

    deinit { unsafe pieces.deallocate() }

    /// Removes all buffers except the final one.
    package func clear() { count = 0 }

    /// Adds a buffer, which must stay alive and unchanged until `clear`.
    package func register(_ piece: borrowing [UInt8]) {
        guard unsafe count < pieces.count else { return }
        unsafe pieces[count] = unsafe piece.withUnsafeBytes { unsafe $0 }
        count += 1
    }

    /// Sets the final buffer, replacing the previous one.
    package func register(last piece: borrowing [UInt8]) {
        unsafe last = unsafe piece.withUnsafeBytes { unsafe $0 }
    }

    package func seal() { isSealed = true }

    /// Calls `body` with each buffer in order.
    package func forEachBuffer(_ body: (Bytes) -> Void) {
        for index in 0..<count { unsafe body(Bytes(_bytes: RawSpan(_unsafeBytes: pieces[index]))) }
        if unsafe !last.isEmpty { unsafe body(Bytes(_bytes: RawSpan(_unsafeBytes: last))) }
    }
}

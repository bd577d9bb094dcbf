internal import CTLS

/// A custom OpenSSL BIO that reads directly from the receive buffer and appends directly to the
/// output buffer.
@safe final class BufferBIO {
    private var input: UnsafeRawBufferPointer
    private var position = 0
    private var output: [UInt8] = []

    init() { unsafe input = UnsafeRawBufferPointer(start: nil, count: 0) }

    /// Creates a BIO backed by this object, which must outlive it.
    func makeBIO() -> OpaquePointer? {
        let bio = unsafe BIO_new(BufferBIO.method)
        unsafe BIO_set_data(bio, Unmanaged.passUnretained(self).toOpaque())
        unsafe BIO_set_init(bio, 1)
        return unsafe bio
    }

    /// While `body` runs, OpenSSL reads from `bytes` and appends to `out`.
    func with(
        _ bytes: UnsafeRawBufferPointer, _ out: inout [UInt8], _ body: () -> Void
    ) {
        unsafe input = bytes
        position = 0
        swap(&output, &out)
        body()
        swap(&output, &out)
        unsafe input = UnsafeRawBufferPointer(start: nil, count: 0)
    }

    /// Whether unread input remains.
    var hasInput: Bool { unsafe position < input.count }

    fileprivate static func of(_ bio: OpaquePointer?) -> BufferBIO {
        unsafe Unmanaged<BufferBIO>.fromOpaque(BIO_get_data(bio)).takeUnretainedValue()
    }

    /// Returns the number of bytes read, or -1 if there is no input.
    fileprivate func read(_ target: UnsafeMutablePointer<CChar>, _ wanted: Int32) -> Int32 {
        let count = unsafe min(Int(wanted), input.count - position)
        guard count > 0 else { return -1 }
        unsafe UnsafeMutableRawPointer(target).copyMemory(
            from: input.baseAddress! + position, byteCount: count)
        position += count
        return Int32(count)
    }

    fileprivate func write(_ source: UnsafePointer<CChar>, _ count: Int32) -> Int32 {
        unsafe output.append(
            contentsOf: UnsafeRawBufferPointer(start: source, count: Int(count)))
        return count
    }

    /// Created once per process; OpenSSL only reads it.
    nonisolated(unsafe) private static let method: OpaquePointer = unsafe makeMethod()

    private static func makeMethod() -> OpaquePointer {
        let method = unsafe BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "martlet")!
        unsafe BIO_meth_set_read(method) { bio, target, count in
            unsafe ctls_no_retry(bio)
            guard let target = unsafe target, count > 0 else { return 0 }
            let read = unsafe BufferBIO.of(bio).read(target, count)
            if read < 0 { unsafe ctls_retry_read(bio) }
            return read
        }
        unsafe BIO_meth_set_write(method) { bio, source, count in
            guard let source = unsafe source, count > 0 else { return 0 }
            return unsafe BufferBIO.of(bio).write(source, count)
        }
        // Flushing always succeeds; other controls are unsupported.
        unsafe BIO_meth_set_ctrl(method) { _, command, _, _ in
            command == BIO_CTRL_FLUSH ? 1 : 0
        }
        return unsafe method
    }
}

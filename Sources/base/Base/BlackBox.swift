/// Where memory lies that is wanted when the program dies.
///
/// Its owner shows pieces here that stay where they are until it shows others. A signal handler may look
/// at them, as nothing is allocated and nothing is waited for; it seals the box first, which the owner
/// honours by changing nothing any more.
@safe package final class BlackBox: @unchecked Sendable {
    private let pieces: UnsafeMutableBufferPointer<UnsafeRawBufferPointer>
    private var count = 0
    private var last = unsafe UnsafeRawBufferPointer(start: nil, count: 0)
    /// The program is dying.
    package private(set) var isSealed = false

    /// For at most so many pieces; of more, none is kept.
    package init(capacity: Int) {
        unsafe pieces = .allocate(capacity: capacity)
        unsafe pieces.initialize(repeating: UnsafeRawBufferPointer(start: nil, count: 0))
    }

    deinit { unsafe pieces.deallocate() }

    /// Forgets all pieces but the last.
    package func clear() { count = 0 }

    /// Shows one more; it must stay unchanged, and alive, until `clear`.
    package func show(_ piece: borrowing [UInt8]) {
        guard unsafe count < pieces.count else { return }
        unsafe pieces[count] = unsafe piece.withUnsafeBytes { unsafe $0 }
        count += 1
    }

    /// Shows the piece that comes after all others, in place of the one before.
    package func show(last piece: borrowing [UInt8]) {
        unsafe last = unsafe piece.withUnsafeBytes { unsafe $0 }
    }

    package func seal() { isSealed = true }

    /// Each piece in turn.
    package func visit(_ body: (Bytes) -> Void) {
        for index in 0..<count { unsafe body(Bytes(_bytes: RawSpan(_unsafeBytes: pieces[index]))) }
        if unsafe !last.isEmpty { unsafe body(Bytes(_bytes: RawSpan(_unsafeBytes: last))) }
    }
}

internal import Base
internal import CUV
internal import Glibc

/// Bytes that were read and not yet used: the front part of a frame, as a rule.
@safe struct Leftover {
    private(set) var base: UnsafeMutableRawPointer?
    private(set) var count = 0
    private(set) var capacity = 0

    /// Keeps a copy of `bytes`: of short ones in a block of just that size, of long ones where the rest has
    /// room behind them.
    mutating func keep(_ bytes: UnsafeRawBufferPointer, _ blocks: inout Blocks) {
        let isLong = bytes.count > Limits.copiedLeftover && bytes.count <= Limits.longLeftover / 2
        if isLong ? capacity < Limits.longLeftover : !fits(bytes.count) {
            unsafe move(bytes, into: isLong ? Limits.longLeftover : bytes.count, &blocks)
        } else {
            unsafe memmove(base!, bytes.baseAddress!, bytes.count)
            count = bytes.count
        }
    }

    private func fits(_ size: Int) -> Bool { size <= capacity && capacity <= 2 * size + 1024 }

    /// Makes room for a read after what is there.
    mutating func grow(_ blocks: inout Blocks) {
        guard capacity - count < Limits.copiedLeftover else { return }
        let larger = max(2 * capacity, count + Limits.copiedLeftover)
        unsafe move(UnsafeRawBufferPointer(start: base, count: count), into: larger, &blocks)
    }

    /// Copies `bytes`, which may lie in the present block, into another one of `size` bytes.
    private mutating func move(
        _ bytes: UnsafeRawBufferPointer, into size: Int, _ blocks: inout Blocks
    ) {
        let block = unsafe blocks.take(size)
        unsafe block.copyMemory(from: bytes.baseAddress!, byteCount: bytes.count)
        clear(&blocks)
        unsafe base = block
        count = bytes.count
        capacity = size
    }

    mutating func clear(_ blocks: inout Blocks) {
        if let base = unsafe base { unsafe blocks.giveBack(base, capacity) }
        unsafe base = nil
        count = 0
        capacity = 0
    }
}

/// Memory for what is left over. Some blocks for long frames are kept: else the kernel would have to clear
/// their pages for each frame.
@safe struct Blocks: ~Copyable {
    private var spare: [UnsafeMutableRawPointer] = unsafe []

    mutating func take(_ size: Int) -> UnsafeMutableRawPointer {
        if size == Limits.longLeftover, let block = unsafe spare.popLast() { return unsafe block }
        return .allocate(byteCount: size, alignment: 16)
    }

    mutating func giveBack(_ block: UnsafeMutableRawPointer, _ size: Int) {
        guard size == Limits.longLeftover, unsafe spare.count < Limits.spareLeftovers else {
            return unsafe block.deallocate()
        }
        unsafe spare.append(block)
    }

    deinit {
        for index in unsafe spare.indices { unsafe spare[index].deallocate() }
    }
}

extension Stream {
    /// Begins to show input to `onRead`, or goes on after a pause. What was left over when the pause
    /// began is shown again in the next turn.
    package func resumeReading() {
        guard !isReading, !isClosed, !hasFailed, ending == nil else { return }
        isReading = true
        resumptions &+= 1
        guard held.count > 0 else { return startReading() }
        // A read before that could report the end of input, and the owner would lose the leftover.
        loop.nextTurn { [resumption = resumptions] in
            self.showHeld()
            if self.resumptions == resumption { self.startReading() }
        }
    }

    private func startReading() {
        guard isReading, !isClosed else { return }
        unsafe uv_read_start(
            stream,
            { handle, _, buffer in
                unsafe buffer!.pointee = Handle.of(handle!.pointee.data, Stream.self).room()
            },
            { handle, count, _ in
                unsafe Handle.of(handle!.pointee.data, Stream.self).received(count)
            })
    }

    /// Leaves what comes from now on in the kernel, which makes the other side wait.
    package func pauseReading() {
        guard ending == nil else { return }
        stopReading()
    }

    package var isPaused: Bool { !isReading }

    func stopReading() {
        guard isReading else { return }
        isReading = false
        unsafe uv_read_stop(stream)
    }

    /// Where the next read goes: after what is left over, in the loop's buffer if that is short.
    private func room() -> uv_buf_t {
        if held.count > Limits.copiedLeftover {
            held.grow(&loop.blocks)
            return unsafe uv_buf_init(
                (held.base! + held.count).assumingMemoryBound(to: CChar.self),
                UInt32(held.capacity - held.count))
        }
        let input = unsafe loop.input
        if let base = unsafe held.base {
            unsafe input.baseAddress!.copyMemory(from: base, byteCount: held.count)
        }
        return unsafe uv_buf_init(
            (input.baseAddress! + held.count).assumingMemoryBound(to: CChar.self),
            UInt32(input.count - held.count))
    }

    private func received(_ count: Int) {
        if count > 0 {
            let base =
                unsafe held.count > Limits.copiedLeftover
                ? held.base! : loop.input.baseAddress!
            unsafe show(UnsafeRawBufferPointer(start: base, count: held.count + count))
        } else if count < 0 {
            ended(Int32(count))
        }
    }

    private func showHeld() {
        guard isReading, !isClosed, held.count > 0 else { return }
        unsafe show(UnsafeRawBufferPointer(start: held.base!, count: held.count))
    }

    private func show(_ bytes: UnsafeRawBufferPointer) {
        if ending != nil { return discard(bytes.count) }
        let used = unsafe onRead?(Span(_unsafeBytes: bytes)) ?? bytes.count
        precondition(used >= 0 && used <= bytes.count, "more input used than there was")
        guard !isClosed, ending == nil else { return }
        let rest = bytes.count - used
        if rest == 0 { return held.clear(&loop.blocks) }
        guard rest <= Limits.leftover else {
            return fail(LoopFailure(.unreadInput(limit: Limits.leftover), "read from", peer))
        }
        unsafe held.keep(UnsafeRawBufferPointer(rebasing: bytes[used...]), &loop.blocks)
    }

    private func ended(_ status: Int32) {
        guard status != UV_EOF.rawValue else {
            stopReading()
            guard let ending else {
                onEnd?(.finished)
                return
            }
            self.ending?.isAlone = true
            if ending.isShut { close() }
            return
        }
        fail(LoopFailure(status: status, "read from", peer))
    }
}

internal import CUV

/// Tells that something can be done with a descriptor which belongs to somebody else: a library that
/// polls by itself, or a socket whose peer may leave.
package final class Readiness: Handle {
    package enum Event: Sendable {
        case readable
        /// The other side is gone, or will not speak again.
        case abandoned

        fileprivate var mask: Int32 {
            switch self {
            case .readable: Int32(UV_READABLE.rawValue)
            case .abandoned: Int32(UV_DISCONNECT.rawValue)
            }
        }
    }

    private let event: Event
    private var handler: (() -> Void)?

    /// Calls `handler` repeatedly while the event holds, until closed. It is also called while the
    /// descriptor has a pending error, which it must clear by reading or closing. The descriptor is
    /// never read or closed here, and must stay open for as long as this handle.
    package init(
        on loop: Loop, _ descriptor: Int32, _ event: Event, _ handler: @escaping () -> Void
    ) throws(LoopFailure) {
        self.event = event
        self.handler = handler
        super.init(on: loop, UV_POLL)
        let poll = unsafe memory.assumingMemoryBound(to: uv_poll_t.self)
        let status = unsafe uv_poll_init(loop.raw, poll, descriptor)
        guard status == 0 else {
            throw LoopFailure(status: status, "wait for", "descriptor \(descriptor)")
        }
        register()
        start()
    }

    private func start() {
        unsafe uv_poll_start(memory.assumingMemoryBound(to: uv_poll_t.self), event.mask) {
            poll, status, _ in unsafe Handle.of(poll!.pointee.data, Readiness.self).fire(status)
        }
    }

    private func fire(_ status: Int32) {
        guard !isClosed else { return }
        // libuv stops the handle when it sees POLLERR, such as an ICMP error on a UDP socket.
        if status < 0 { start() }
        handler?()
    }

    override func didClose() { handler = nil }
}

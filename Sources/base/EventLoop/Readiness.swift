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

    private var handler: (() -> Void)?

    /// Calls again and again while it is so, until closed. The descriptor is never read or closed
    /// here, and must stay open for as long as this.
    package init(
        on loop: Loop, _ descriptor: Int32, _ event: Event, _ handler: @escaping () -> Void
    ) throws(LoopFailure) {
        self.handler = handler
        super.init(on: loop, UV_POLL)
        let poll = unsafe memory.assumingMemoryBound(to: uv_poll_t.self)
        let status = unsafe uv_poll_init(loop.raw, poll, descriptor)
        guard status == 0 else {
            throw LoopFailure(status: status, "wait for", "descriptor \(descriptor)")
        }
        register()
        unsafe uv_poll_start(
            poll, event.mask,
            { poll, _, _ in unsafe Handle.of(poll!.pointee.data, Readiness.self).fire() })
    }

    private func fire() {
        guard !isClosed else { return }
        handler?()
    }

    override func didClose() { handler = nil }
}

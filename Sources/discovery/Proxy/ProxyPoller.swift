internal import Base
internal import CLinux
package import EventLoop
internal import Glibc

/// The epoll set, copy buffer and spare pipes that all proxied connections share.
@safe package final class ProxyPoller {
    package let loop: Loop
    let buffer: UnsafeMutableRawBufferPointer
    private let epoll: Int32
    private let events: UnsafeMutablePointer<martlet_event>
    private var readiness: Readiness?
    private var timer: Timer?
    private var handlers: [PollHandler?] = []
    private var free: [Int] = []
    /// Slots that are reused only after the current batch of events, which may still refer to them.
    private var freed: [Int] = []
    private var pipes: [Pipe] = []
    private var runnable: [PollHandler] = []
    /// The number of TCP connections and UDP sessions.
    package private(set) var count = 0
    private var isClosed = false

    package init(on loop: Loop) throws(LoopFailure) {
        self.loop = loop
        unsafe buffer = .allocate(byteCount: Limits.datagram, alignment: 16)
        unsafe events = .allocate(capacity: Limits.news)
        epoll = martlet_epoll()
        guard epoll >= 0 else { throw LoopFailure(status: epoll, "create", "an epoll set") }
        readiness = try Readiness(on: loop, epoll, .readable) { [weak self] in self?.dispatch() }
        timer = Timer(on: loop) { [weak self] _ in self?.checkTimeouts() }
        loop.onStop { [weak self] in self?.close() }
    }

    deinit {
        unsafe buffer.deallocate()
        unsafe events.deallocate()
    }

    /// Closes all connections.
    package func close() {
        guard !isClosed else { return }
        for party in handlers { party?.hangUp() }
        isClosed = true
        readiness?.close()
        timer?.close()
        for pipe in pipes { pipe.close() }
        pipes = []
        _ = Glibc.close(epoll)
    }

    // MARK: Event dispatch

    /// Assigns a slot to the handler; `watch` then registers its sockets.
    func add(_ party: PollHandler) {
        if let place = free.popLast() {
            party.slot = place
            handlers[place] = party
        } else {
            party.slot = handlers.count
            handlers.append(party)
        }
        guard party.isSession else { return }
        count += 1
        if timer?.isActive == false { timer?.start(every: Limits.round) }
    }

    func remove(_ party: PollHandler) {
        guard party.slot >= 0 else { return }
        handlers[party.slot] = nil
        freed.append(party.slot)
        party.slot = -1
        guard party.isSession else { return }
        count -= 1
        if count == 0 { timer?.stop() }
    }

    /// Delivers the events of `socket` to the handler, tagged with `end`, until the socket is
    /// closed.
    func watch(_ socket: Int32, for party: PollHandler, end: End) -> Bool {
        martlet_epoll_add(epoll, socket, UInt64(party.slot) << 1 | end.rawValue) == 0
    }

    private func dispatch() {
        free += freed
        freed.removeAll(keepingCapacity: true)
        let taken = unsafe martlet_epoll_take(epoll, events, Int32(Limits.news))
        for index in 0..<max(0, Int(taken)) {
            let event = unsafe events[index]
            handlers[Int(event.token >> 1)]?.handle(
                Event(
                    isReadable: event.is_readable != 0, isWritable: event.is_writable != 0,
                    hasEnded: event.has_ended != 0),
                at: event.token & 1 == 0 ? .near : .far)
        }
    }

    private func checkTimeouts() {
        let now = loop.now
        for party in handlers { party?.checkTimeouts(at: now) }
    }

    /// Resumes the handler in the next loop iteration, so that others run first.
    func reschedule(_ party: PollHandler) {
        runnable.append(party)
        guard runnable.count == 1 else { return }
        loop.nextTurn { [weak self] in
            guard let self else { return }
            let waiting = runnable
            runnable = []
            for party in waiting where party.slot >= 0 { party.resume() }
        }
    }

    // MARK: Pipes

    func takePipe() -> Pipe? { pipes.popLast() ?? Pipe() }

    /// The pipe must be empty.
    func releasePipe(_ pipe: Pipe) {
        if pipes.count < Limits.sparePipes, !isClosed { pipes.append(pipe) } else { pipe.close() }
    }
}

/// Which side of a connection: the caller's, or that of who serves him.
enum End: UInt64 { case near, far }

struct Event {
    var isReadable: Bool
    var isWritable: Bool
    var hasEnded: Bool
}

/// The base class of objects with sockets in the epoll set.
package class PollHandler {
    let poller: ProxyPoller
    fileprivate(set) var slot = -1
    /// False for listeners.
    var isSession: Bool { true }

    init(_ board: ProxyPoller) { self.poller = board }

    func handle(_ event: Event, at end: End) {}
    /// Called every `Limits.round` to check timeouts.
    func checkTimeouts(at now: Instant) {}
    func resume() {}
    func hangUp() {}
}

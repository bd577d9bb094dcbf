internal import Glibc
internal import Synchronization

/// Writes the output of many streams at the end of a turn, on two threads.
///
/// Both threads take small batches from a shared array until it is empty. If the helper thread
/// starts late, it finds no work, and the loop does not wait for it.
@safe final class Crowd: @unchecked Sendable {
    private struct Leaflet {
        let descriptor: Int32
        let bytes: [UInt8]
        let from: Int
        var written = 0
    }

    /// Until all are done, each element is accessed only by the thread that took it.
    private let pile: UnsafeMutableBufferPointer<Leaflet>
    private let next = Atomic(0)
    private let done = Atomic(0)

    /// Writes as much of each stream's output as the kernel accepts. The streams write the rest as
    /// usual.
    static func write(for streams: [Stream], with helper: Worker<Void>) {
        let ready = streams.filter(\.mayWriteAtOnce)
        let crowd = Crowd(ready)
        helper.perform({ _ in crowd.work() }, then: {})
        crowd.work()
        // The helper has at most one batch left.
        while crowd.done.load(ordering: .acquiring) < ready.count { sched_yield() }
        for (place, stream) in ready.enumerated() {
            stream.taken += unsafe crowd.pile[place].written
        }
        unsafe crowd.pile.deinitialize()
    }

    private init(_ streams: [Stream]) {
        unsafe pile = .allocate(capacity: streams.count)
        for (place, stream) in streams.enumerated() {
            unsafe pile.initializeElement(
                at: place,
                to: Leaflet(
                    descriptor: stream.descriptor ?? -1, bytes: stream.out, from: stream.taken))
        }
    }

    deinit { unsafe pile.deallocate() }

    private func work() {
        while true {
            let first = next.add(Limits.handful, ordering: .relaxed).oldValue
            guard unsafe first < pile.count else { return }
            let end = unsafe min(first + Limits.handful, pile.count)
            for place in first..<end { write(place) }
            done.add(end - first, ordering: .releasing)
        }
    }

    private func write(_ place: Int) {
        let leaflet = unsafe pile[place]
        let count = unsafe leaflet.bytes.withUnsafeBytes {
            unsafe Glibc.write(
                leaflet.descriptor, $0.baseAddress! + leaflet.from, $0.count - leaflet.from)
        }
        unsafe pile[place].written = max(0, count)
    }
}

extension Stream {
    /// The output can be written directly to the socket.
    fileprivate var mayWriteAtOnce: Bool {
        !isClosed && !hasFailed && inFlight == 0 && seal == nil && taken < out.count
    }
}

internal import Glibc
internal import Synchronization

/// Writes the output of many streams at the end of a turn, on two threads.
///
/// Both threads take small batches from a shared array until it is empty. If the helper thread
/// starts late, it finds no work, and the loop does not wait for it.
@safe final class ParallelWriter: @unchecked Sendable {
    private struct PendingWrite {
        let descriptor: Int32
        let bytes: [UInt8]
        let from: Int
        var written = 0
    }

    /// Until all are done, each element is accessed only by the thread that took it.
    private let writes: UnsafeMutableBufferPointer<PendingWrite>
    private let next = Atomic(0)
    private let done = Atomic(0)

    /// Writes as much of each stream's output as the kernel accepts. The streams write the rest as
    /// usual.
    static func write(for streams: [Stream], with helper: Worker<Void>) {
        let ready = streams.filter(\.mayWriteAtOnce)
        let crowd = ParallelWriter(ready)
        helper.perform({ _ in crowd.work() }, then: {})
        crowd.work()
        // The helper has at most one batch left.
        while crowd.done.load(ordering: .acquiring) < ready.count { sched_yield() }
        for (place, stream) in ready.enumerated() {
            stream.taken += unsafe crowd.writes[place].written
        }
        unsafe crowd.writes.deinitialize()
    }

    private init(_ streams: [Stream]) {
        unsafe writes = .allocate(capacity: streams.count)
        for (place, stream) in streams.enumerated() {
            unsafe writes.initializeElement(
                at: place,
                to: PendingWrite(
                    descriptor: stream.descriptor ?? -1, bytes: stream.out, from: stream.taken))
        }
    }

    deinit { unsafe writes.deallocate() }

    private func work() {
        while true {
            let first = next.add(Limits.parallelWriteBatch, ordering: .relaxed).oldValue
            guard unsafe first < writes.count else { return }
            let end = unsafe min(first + Limits.parallelWriteBatch, writes.count)
            for place in first..<end { write(place) }
            done.add(end - first, ordering: .releasing)
        }
    }

    private func write(_ place: Int) {
        let leaflet = unsafe writes[place]
        let count = unsafe leaflet.bytes.withUnsafeBytes {
            unsafe Glibc.write(
                leaflet.descriptor, $0.baseAddress! + leaflet.from, $0.count - leaflet.from)
        }
        unsafe writes[place].written = max(0, count)
    }
}

extension Stream {
    /// The output can be written directly to the socket.
    fileprivate var mayWriteAtOnce: Bool {
        !isClosed && !hasFailed && inFlight == 0 && seal == nil && taken < out.count
    }
}

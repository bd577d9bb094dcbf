internal import Glibc
internal import Synchronization

/// What many streams have to say at the end of one turn, written out by two threads.
///
/// Picture two who hand out leaflets from one pile, and take a few at a time until none is left. Who comes
/// late finds nothing to do, and nobody waits for him.
@safe final class Crowd: @unchecked Sendable {
    private struct Leaflet {
        let descriptor: Int32
        let bytes: [UInt8]
        let from: Int
        var written = 0
    }

    /// Each is touched by the one who took it, until all are done.
    private let pile: UnsafeMutableBufferPointer<Leaflet>
    private let next = Atomic(0)
    private let done = Atomic(0)

    /// For each of `streams` as much as the kernel takes at once. What is left they write as ever.
    static func write(for streams: [Stream], with helper: Worker<Void>) {
        let ready = streams.filter(\.mayWriteAtOnce)
        let crowd = Crowd(ready)
        helper.perform({ _ in crowd.work() }, then: {})
        crowd.work()
        // The other has a few in hand at most.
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
    /// Nothing stands between what was sent and the kernel.
    fileprivate var mayWriteAtOnce: Bool {
        !isClosed && !hasFailed && inFlight == 0 && seal == nil && taken < out.count
    }
}

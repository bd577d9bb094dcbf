internal import Base
internal import CLinux
package import EventLoop

/// Reduces the resident memory of an idle daemon.
///
/// Start-up touches many pages of the program and its libraries that are never used again. The
/// kernel would reclaim them only under memory pressure, so they are released after start-up.
package final class MemoryTrimmer {
    /// Long enough for start-up to finish.
    private static let delay = Instant.Span.seconds(5)

    private let timer: Timer

    /// - Parameter run: executes the trim, on another thread if it may take long.
    package init(
        on loop: Loop, by run: @escaping (@escaping @Sendable () -> Void) -> Void = { $0() }
    ) {
        timer = Timer(on: loop) { _ in run { martlet_give_back() } }
        timer.start(after: MemoryTrimmer.delay)
    }

    /// Trims now, so that what earlier work has touched does not add to the peak of the next.
    package static func trim() { martlet_give_back() }

    /// Makes the allocator keep freed memory until the next trim, for a daemon that allocates
    /// heavily.
    package static func keepFreedMemory() { martlet_keep_memory() }

    /// Requests huge pages for the heap until the next trim. Call it in each turn that accesses
    /// hundreds of megabytes at random.
    package static func useHugePages() { martlet_huge_heap() }

    /// Restarts the delay, so that memory is trimmed when the current activity has ended.
    package func postpone() { timer.start(after: MemoryTrimmer.delay) }
}

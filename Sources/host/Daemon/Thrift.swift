internal import Base
internal import CLinux
package import EventLoop

/// Keeps a daemon small that has little to do.
///
/// A program reads far more of itself and of its libraries while it starts than ever after. The kernel
/// would take those pages back only when memory is short; here they are given back once all is up.
package final class Thrift {
    /// Until then everything has connected that can.
    private static let delay = Instant.Span.seconds(5)

    private let timer: Timer

    /// - Parameter run: does what it is handed, on another thread if that takes long.
    package init(
        on loop: Loop, by run: @escaping (@escaping @Sendable () -> Void) -> Void = { $0() }
    ) {
        timer = Timer(on: loop) { _ in run { martlet_give_back() } }
        timer.start(after: Thrift.delay)
    }

    /// The opposite, for a daemon that takes and frees much all the time: until it rests, what is free stays
    /// with it.
    package static func waive() { martlet_keep_memory() }

    /// Said in each turn in which hundreds of megabytes are gone through at random: until it rests they get
    /// huge pages, where the kernel has any.
    package static func splurge() { martlet_huge_heap() }

    /// There was much to do: the same once that is over.
    package func wait() { timer.start(after: Thrift.delay) }
}

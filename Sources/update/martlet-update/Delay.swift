import Base
import EventLoop

extension Loop {
    /// Calls `work` once, unless the loop stops first.
    func after(_ span: Instant.Span, _ work: @escaping () -> Void) {
        guard !isStopping else { return }
        let timer = Timer(on: self) { timer in
            timer.close()
            work()
        }
        timer.start(after: span)
    }
}

internal import Base
internal import EventLoop

/// Limits what one server spends on TLS handshakes in a turn, so that the connections that are
/// there, such as those of Raft, are served between them.
///
/// A turn takes at least one step. On a slow or busy processor it takes only that one. Handshakes
/// that have begun go before new ones, so that no work is done for many and finished for none.
final class HandshakeLimiter {
    private let loop: Loop
    private let clock: () -> Instant
    /// The steps of this turn, and the time that they took.
    private var steps = 0
    private var spent = Instant.Span(nanoseconds: 0)
    private var laterSteps: [() -> Void] = []
    private var firstSteps: [() -> Void] = []
    private var isArmed = false

    init(on loop: Loop, clock: @escaping () -> Instant = { Loop.clock }) {
        self.loop = loop
        self.clock = clock
    }

    /// Runs a step now if this turn has room for it, and otherwise in a later turn.
    func perform(isFirst: Bool, _ step: @escaping () -> Void) {
        if isFirst { firstSteps.append(step) } else { laterSteps.append(step) }
        runSteps()
    }

    private func runSteps() {
        while steps < Limits.handshakeSteps, spent < Limits.handshakeTime, let step = next() {
            let start = clock()
            step()
            steps += 1
            spent.nanoseconds += clock().since(start).nanoseconds
        }
        guard steps > 0, !isArmed else { return }
        isArmed = true
        loop.nextTurn { self.beginTurn() }
    }

    private func next() -> (() -> Void)? {
        if !laterSteps.isEmpty { return laterSteps.removeFirst() }
        return firstSteps.isEmpty ? nil : firstSteps.removeFirst()
    }

    private func beginTurn() {
        (isArmed, steps, spent.nanoseconds) = (false, 0, 0)
        runSteps()
    }
}

package import Base

/// Runs a core. An event that is sent while effects are performed is handled after the last of them.
package final class Driver<Machine: Core> {
    package private(set) var core: Machine
    private let clock: () -> Time
    private let perform: (Machine.Effect) -> Void
    private let arm: (Instant) -> Void
    private var queue: ArraySlice<Machine.Event> = []
    private var isPerforming = false
    private var armed = Instant.never

    /// `arm` sets the one timer that calls `tick`, or stops it when given `never`.
    package init(
        _ core: Machine, clock: @escaping () -> Time, arm: @escaping (Instant) -> Void,
        perform: @escaping (Machine.Effect) -> Void
    ) {
        self.core = core
        self.clock = clock
        self.arm = arm
        self.perform = perform
    }

    package func send(_ event: Machine.Event) {
        queue.append(event)
        if !isPerforming { run([]) }
    }

    package func tick() {
        precondition(!isPerforming, "a timer does not fire while effects are performed")
        armed = .never
        run(core.tick(at: clock()))
    }

    private func run(_ effects: [Machine.Effect]) {
        isPerforming = true
        performAll(effects)
        while !queue.isEmpty { performAll(core.step(queue.removeFirst(), at: clock())) }
        if queue.startIndex > 0 { queue = [] }
        isPerforming = false
        if exchange(&armed, with: core.due) != armed { arm(armed) }
    }

    /// This class is not specialised, and a generic iterator costs more than most steps.
    private func performAll(_ effects: [Machine.Effect]) {
        for index in 0..<effects.count { perform(effects[index]) }
    }
}

package import Base

/// Decides whether a machine whose record in the store has expired is down.
///
/// Several machines probe it at the same time. If none reaches it, it is down. If one does, it has
/// only lost its connection to the store: its units stay, and it is probed again later.
package struct FailureDetector: Equatable, Sendable {
    package enum Step: Equatable, Sendable {
        /// These machines are to probe it at this address.
        case ask([String], about: String, at: String)
        case down(String)
    }

    private struct Suspect: Equatable {
        let machine: String
        let address: String
        /// The probing machines that have not replied yet.
        var asked: [String] = []
        var isRunning = false
        /// When the current round times out, or when the next round starts.
        var next: Instant
    }

    private var suspected: [Suspect] = []
    private var generator: SeededGenerator

    package init(seed: UInt64) { generator = SeededGenerator(seed: seed, name: "suspicion") }

    /// When `step` must be called even without new events.
    package var due: Instant { suspected.map(\.next).min() ?? .never }

    package func suspects(_ machine: String) -> Bool {
        suspected.contains { $0.machine == machine }
    }

    /// The machine's record has expired. `address` is where it last listened.
    package mutating func lost(_ machine: String, at address: String, _ now: Instant) {
        guard !suspects(machine) else { return }
        suspected.append(Suspect(machine: machine, address: address, next: now))
    }

    /// Stops probing the machine, for example because it has registered again.
    package mutating func clear(_ machine: String) {
        suspected.removeAll { $0.machine == machine }
    }

    /// Records the result of a probe; nil if the probe could not be made.
    package mutating func recordProbe(
        from witness: String, of machine: String, _ isReached: Bool?, at now: Instant
    ) {
        guard let index = suspected.firstIndex(where: { $0.machine == machine }),
            let place = suspected[index].asked.firstIndex(of: witness)
        else { return }
        suspected[index].asked.remove(at: place)
        if isReached == true {
            suspected[index].asked = []
            suspected[index].isRunning = false
            suspected[index].next = now + Limits.seenAgain
        } else if suspected[index].asked.isEmpty {
            suspected[index].next = now
        }
    }

    /// Returns the steps that are due. `here` is the sorted list of registered machines. `me` is
    /// the leader, which always probes too.
    package mutating func step(
        from me: String, among here: [String], at now: Instant
    ) -> [Step] {
        var steps: [Step] = []
        var running = suspected.count { $0.isRunning }
        for index in suspected.indices where suspected[index].next <= now {
            guard !suspected[index].isRunning else {
                steps.append(.down(suspected[index].machine))
                continue
            }
            guard running < Limits.suspects else {
                suspected[index].next = now + Limits.testimony
                continue
            }
            running += 1
            let witnesses = chooseProbers(me, here.filter { $0 != me && !suspects($0) })
            suspected[index].asked = witnesses
            suspected[index].isRunning = true
            suspected[index].next = now + Limits.testimony
            steps.append(
                .ask(witnesses, about: suspected[index].machine, at: suspected[index].address))
        }
        suspected.removeAll { $0.isRunning && $0.next <= now }
        return steps
    }

    private mutating func chooseProbers(_ me: String, _ others: [String]) -> [String] {
        var left = others
        var chosen = [me]
        while chosen.count < Limits.witnesses, !left.isEmpty {
            chosen.append(left.remove(at: Int(generator.below(UInt64(left.count)))))
        }
        return chosen
    }
}

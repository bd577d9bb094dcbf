package import Base

/// Decides whether a machine whose record in the store has expired is down.
///
/// Several machines probe it at the same time. If none reaches it, it is down. If one does, it has
/// only lost its connection to the store: its units stay, and it is probed again later.
package struct Suspicion: Equatable, Sendable {
    package enum Step: Equatable, Sendable {
        /// These machines are to probe it at this address.
        case ask([String], about: String, at: String)
        case down(String)
    }

    private struct Case: Equatable {
        let machine: String
        let address: String
        /// The probing machines that have not replied yet.
        var asked: [String] = []
        var isRunning = false
        /// When the current round times out, or when the next round starts.
        var next: Instant
    }

    private var cases: [Case] = []
    private var chance: Chance

    package init(seed: UInt64) { chance = Chance(seed: seed, name: "suspicion") }

    /// When `look` must be called even without new events.
    package var due: Instant { cases.map(\.next).min() ?? .never }

    package func suspects(_ machine: String) -> Bool { cases.contains { $0.machine == machine } }

    /// The machine's record has expired. `address` is where it last listened.
    package mutating func lost(_ machine: String, at address: String, _ now: Instant) {
        guard !suspects(machine) else { return }
        cases.append(Case(machine: machine, address: address, next: now))
    }

    /// Stops probing the machine, for example because it has registered again.
    package mutating func clear(_ machine: String) {
        cases.removeAll { $0.machine == machine }
    }

    /// Records the result of a probe; nil if the probe could not be made.
    package mutating func heard(
        from witness: String, of machine: String, _ isReached: Bool?, at now: Instant
    ) {
        guard let index = cases.firstIndex(where: { $0.machine == machine }),
            let place = cases[index].asked.firstIndex(of: witness)
        else { return }
        cases[index].asked.remove(at: place)
        if isReached == true {
            cases[index].asked = []
            cases[index].isRunning = false
            cases[index].next = now + Limits.seenAgain
        } else if cases[index].asked.isEmpty {
            cases[index].next = now
        }
    }

    /// Returns the steps that are due. `here` is the sorted list of registered machines. `me` is
    /// the leader, which always probes too.
    package mutating func look(
        from me: String, among here: [String], at now: Instant
    ) -> [Step] {
        var steps: [Step] = []
        var running = cases.count { $0.isRunning }
        for index in cases.indices where cases[index].next <= now {
            guard !cases[index].isRunning else {
                steps.append(.down(cases[index].machine))
                continue
            }
            guard running < Limits.suspects else {
                cases[index].next = now + Limits.testimony
                continue
            }
            running += 1
            let witnesses = witnesses(me, here.filter { $0 != me && !suspects($0) })
            cases[index].asked = witnesses
            cases[index].isRunning = true
            cases[index].next = now + Limits.testimony
            steps.append(
                .ask(witnesses, about: cases[index].machine, at: cases[index].address))
        }
        cases.removeAll { $0.isRunning && $0.next <= now }
        return steps
    }

    private mutating func witnesses(_ me: String, _ others: [String]) -> [String] {
        var left = others
        var chosen = [me]
        while chosen.count < Limits.witnesses, !left.isEmpty {
            chosen.append(left.remove(at: Int(chance.below(UInt64(left.count)))))
        }
        return chosen
    }
}

package import Base

/// Whether a machine that says nothing any more is down.
///
/// Picture a neighbour whose letter box overflows. Before his door is broken open, others of the house are
/// asked whether they have seen him today. Who was seen is only away from his letter box, and keeps his flat.
///
/// A machine that the store has lost is asked for by some others, all at once. When none of them reaches it
/// it is down. When one does, it has only lost the store: its units go on, and it is asked for again later.
package struct Suspicion: Equatable, Sendable {
    package enum Step: Equatable, Sendable {
        /// These are to say whether they reach it at this address.
        case ask([String], about: String, at: String)
        case down(String)
    }

    private struct Case: Equatable {
        let machine: String
        let address: String
        /// Who was asked and has not answered.
        var asked: [String] = []
        var isRunning = false
        /// When those who were asked have had their time, or when it is asked for again.
        var next: Instant
    }

    private var cases: [Case] = []
    private var chance: Chance

    package init(seed: UInt64) { chance = Chance(seed: seed, name: "suspicion") }

    /// When `look` has more to do though nothing new is heard.
    package var due: Instant { cases.map(\.next).min() ?? .never }

    package func suspects(_ machine: String) -> Bool { cases.contains { $0.machine == machine } }

    /// The store knows nothing of it any more. It was last at this address.
    package mutating func lost(_ machine: String, at address: String, _ now: Instant) {
        guard !suspects(machine) else { return }
        cases.append(Case(machine: machine, address: address, next: now))
    }

    /// It is there again, or nobody cares any more.
    package mutating func clear(_ machine: String) {
        cases.removeAll { $0.machine == machine }
    }

    /// What one who was asked has found; nil when he could not look.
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

    /// What is to be done now. `here` are the machines that the store has, in their order; `me` is the one
    /// that decides, and is always asked, too.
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

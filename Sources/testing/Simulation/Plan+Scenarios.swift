import Base

/// Client workloads beyond single requests, which take several steps or several clients.
enum ClientScenario: String, CaseIterable {
    /// Exactly-once writes, retried until the outcome is known.
    case once
    /// Locks and elections, and writes fenced by them.
    case locks
    /// Writes, reads and watches on the directory tree.
    case tree
    /// Batched lease keep-alives.
    case renewals
    /// Watch filters and progress requests.
    case filters
    /// Transactions that write many keys.
    case bulk
}

extension Plan {
    /// Which scenarios a run includes, and how often. Each has its own random generator, so adding
    /// one does not affect the others.
    struct ScenarioMix {
        /// The percentage of client steps that run a scenario.
        var share: UInt64
        /// In the order of `ClientScenario`.
        private var weights: [UInt64]
        private var total: UInt64

        init(seed: UInt64) {
            var generator = SeededGenerator(seed: seed, name: "plan.crafts")
            share = generator.pick([0, 15, 30, 60])
            weights = ClientScenario.allCases.map { scenario in
                var generator = SeededGenerator(
                    seed: seed, name: "plan.crafts.\(scenario.rawValue)")
                // Bulk writes are slow to check.
                let isThere = scenario == .bulk ? generator.once(in: 10) : generator.coin()
                return isThere ? generator.draw(1...4) : 0
            }
            total = weights.reduce(0, +)
            if total == 0 { share = 0 }
        }

        func has(_ scenario: ClientScenario) -> Bool {
            share > 0 && weights[ClientScenario.allCases.firstIndex(of: scenario)!] > 0
        }

        /// The next scenario, or nil for a single request.
        func next(_ generator: inout SeededGenerator) -> ClientScenario? {
            guard share > 0, generator.below(100) < share else { return nil }
            var draw = generator.below(total)
            for (scenario, weight) in zip(ClientScenario.allCases, weights) {
                if draw < weight { return scenario }
                draw -= weight
            }
            return nil
        }
    }
}

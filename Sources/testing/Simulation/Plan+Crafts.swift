import Base

/// Client workloads beyond single requests, which take several steps or several clients.
enum Craft: String, CaseIterable {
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
    struct Crafts {
        /// The percentage of client steps that run a scenario.
        var share: UInt64
        /// In the order of `Craft`.
        private var weights: [UInt64]
        private var total: UInt64

        init(seed: UInt64) {
            var chance = Chance(seed: seed, name: "plan.crafts")
            share = chance.pick([0, 15, 30, 60])
            weights = Craft.allCases.map { craft in
                var chance = Chance(seed: seed, name: "plan.crafts.\(craft.rawValue)")
                // Bulk writes are slow to check.
                let isThere = craft == .bulk ? chance.once(in: 10) : chance.coin()
                return isThere ? chance.draw(1...4) : 0
            }
            total = weights.reduce(0, +)
            if total == 0 { share = 0 }
        }

        func has(_ craft: Craft) -> Bool {
            share > 0 && weights[Craft.allCases.firstIndex(of: craft)!] > 0
        }

        /// The next scenario, or nil for a single request.
        func next(_ chance: inout Chance) -> Craft? {
            guard share > 0, chance.below(100) < share else { return nil }
            var draw = chance.below(total)
            for (craft, weight) in zip(Craft.allCases, weights) {
                if draw < weight { return craft }
                draw -= weight
            }
            return nil
        }
    }
}

import Base

/// What clients do besides single requests: things that take several steps, or several clients.
enum Craft: String, CaseIterable {
    /// Has writes carried out once, asking again until it knows.
    case once
    /// Stands in line for locks and elections, and writes under their protection.
    case locks
    /// Changes the directory tree, looks at it and watches it.
    case tree
    /// Keeps many leases alive at once.
    case renewals
    /// Sifts what watches tell, and asks them how far they are.
    case filters
    /// Writes many keys at once.
    case bulk
}

extension Plan {
    /// Which crafts there are in a world, and how often a client turns to them. Each is drawn from a
    /// stream of its own, so that another craft shifts none.
    struct Crafts {
        /// Percent of all steps.
        var share: UInt64
        /// In the order of `Craft`.
        private var weights: [UInt64]
        private var total: UInt64

        init(seed: UInt64) {
            var chance = Chance(seed: seed, name: "plan.crafts")
            share = chance.pick([0, 15, 30, 60])
            weights = Craft.allCases.map { craft in
                var chance = Chance(seed: seed, name: "plan.crafts.\(craft.rawValue)")
                // Many keys take the checkers long.
                let isThere = craft == .bulk ? chance.once(in: 10) : chance.coin()
                return isThere ? chance.draw(1...4) : 0
            }
            total = weights.reduce(0, +)
            if total == 0 { share = 0 }
        }

        func has(_ craft: Craft) -> Bool {
            share > 0 && weights[Craft.allCases.firstIndex(of: craft)!] > 0
        }

        /// Nil when it is the turn of a single request.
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

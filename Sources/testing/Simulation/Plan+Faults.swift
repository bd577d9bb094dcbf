import Base

extension Plan {
    /// Which faults there are, and how often. Each is drawn from a stream of its own.
    struct FaultRates {
        /// Mean time between two of a kind, in the whole cluster; nil for never.
        private var means = [Instant.Span?](repeating: nil, count: Fault.allCases.count)
        /// How many of a million things that are done it befalls.
        private var odds = [UInt64](repeating: 0, count: Fault.allCases.count)
        /// Times the means, in worlds that take long.
        var stretch: UInt64 = 1
        /// The first members begin with an older program.
        var startsOld = false
        /// How long a member stays down.
        var downtime = Instant.Span.milliseconds(100)
        var partitionTime = Instant.Span.milliseconds(1)

        static let none = FaultRates()

        subscript(fault: Fault) -> Instant.Span? {
            means[fault.rawValue].map { Instant.Span(nanoseconds: $0.nanoseconds * stretch) }
        }

        func odds(of fault: Fault) -> UInt64 { odds[fault.rawValue] }

        mutating func omit(_ fault: Fault) {
            means[fault.rawValue] = nil
            odds[fault.rawValue] = 0
            if fault == .upgrade { startsOld = false }
        }
    }
}

extension Plan {
    static func isBeyondRepair(_ options: Simulation.Options) -> Bool {
        var chance = Chance(seed: options.seed, name: "plan.beyond")
        return options.isBeyondRepair || chance.once(in: 16)
    }
}

extension Plan.FaultRates {
    init(_ weather: Plan.Weather, _ seed: UInt64) {
        for fault in Fault.allCases { draw(fault, weather, seed) }
        var chance = Chance(seed: seed, name: "plan.downtime")
        downtime = .milliseconds(chance.draw(50...3_000))
        partitionTime = .milliseconds(chance.draw(100...3_000))
        startsOld = means[Fault.upgrade.rawValue] != nil && chance.coin()
    }

    private mutating func draw(_ fault: Fault, _ weather: Plan.Weather, _ seed: UInt64) {
        var chance = Chance(seed: seed, name: "plan.\(fault)")
        func isOn(oneIn count: UInt64) -> Bool {
            let isDrawn = chance.once(in: count)
            return switch weather {
            case .calm: isDrawn && fault.isOrdinary
            case .mixed: isDrawn
            case .brutal: isDrawn || chance.coin()
            }
        }
        switch fault.habit {
        case .comes(let seconds, let count):
            let fastest = weather == .brutal ? 1 : seconds.lowerBound
            let mean = chance.draw(fastest * 1_000...seconds.upperBound * 1_000)
            means[fault.rawValue] = isOn(oneIn: count) ? .milliseconds(UInt64(mean)) : nil
        case .befalls(let choices, let count):
            let drawn = weather == .brutal ? choices.last! : chance.pick(choices)
            odds[fault.rawValue] = isOn(oneIn: count) ? drawn : 0
        }
    }
}

/// A fault that befalls things that are done, with its own stream of chance.
struct Odds {
    var perMillion: UInt64
    private var chance: Chance

    init(_ fault: Fault, perMillion: UInt64, seed: UInt64) {
        self.perMillion = perMillion
        chance = Chance(seed: seed, name: "befalls.\(fault)")
    }

    @inline(__always)
    mutating func strike() -> Bool { perMillion > 0 && chance.happens(perMillion: perMillion) }

    /// For what follows when it strikes.
    mutating func draw(_ range: ClosedRange<Int>) -> Int { chance.draw(range) }

    mutating func around(_ mean: Instant.Span) -> Instant.Span { chance.around(mean) }

    mutating func with<R>(_ body: (inout Chance) -> R) -> R { body(&chance) }
}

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
        var generator = SeededGenerator(seed: options.seed, name: "plan.beyond")
        return options.isBeyondRepair || generator.once(in: 16)
    }
}

extension Plan.FaultRates {
    init(_ weather: Plan.Severity, _ seed: UInt64) {
        for fault in Fault.allCases { draw(fault, weather, seed) }
        var generator = SeededGenerator(seed: seed, name: "plan.downtime")
        downtime = .milliseconds(generator.draw(50...3_000))
        partitionTime = .milliseconds(generator.draw(100...3_000))
        startsOld = means[Fault.upgrade.rawValue] != nil && generator.coin()
    }

    private mutating func draw(_ fault: Fault, _ weather: Plan.Severity, _ seed: UInt64) {
        var generator = SeededGenerator(seed: seed, name: "plan.\(fault)")
        func isOn(oneIn count: UInt64) -> Bool {
            let isDrawn = generator.once(in: count)
            return switch weather {
            case .calm: isDrawn && fault.isOrdinary
            case .mixed: isDrawn
            case .brutal: isDrawn || generator.coin()
            }
        }
        switch fault.trigger {
        case .periodic(let seconds, let count):
            let fastest = weather == .brutal ? 1 : seconds.lowerBound
            let mean = generator.draw(fastest * 1_000...seconds.upperBound * 1_000)
            means[fault.rawValue] = isOn(oneIn: count) ? .milliseconds(UInt64(mean)) : nil
        case .perOperation(let choices, let count):
            let drawn = weather == .brutal ? choices.last! : generator.pick(choices)
            odds[fault.rawValue] = isOn(oneIn: count) ? drawn : 0
        }
    }
}

/// A fault that befalls things that are done, with its own stream of chance.
struct Odds {
    var perMillion: UInt64
    private var generator: SeededGenerator

    init(_ fault: Fault, perMillion: UInt64, seed: UInt64) {
        self.perMillion = perMillion
        generator = SeededGenerator(seed: seed, name: "befalls.\(fault)")
    }

    @inline(__always)
    mutating func strike() -> Bool { perMillion > 0 && generator.happens(perMillion: perMillion) }

    /// For what follows when it strikes.
    mutating func draw(_ range: ClosedRange<Int>) -> Int { generator.draw(range) }

    mutating func around(_ mean: Instant.Span) -> Instant.Span { generator.around(mean) }

    mutating func with<R>(_ body: (inout SeededGenerator) -> R) -> R { body(&generator) }
}

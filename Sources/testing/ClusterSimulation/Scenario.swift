import Base
import Simulation

/// What kind of world a seed makes: how many machines, how fast, and how badly things go.
struct Scenario {
    var machines: Int
    /// How long faults go on; then everything is healed.
    var duration: Instant.Span
    /// Of a message, on average.
    var delay: Instant.Span
    /// Of a million messages so many are lost, or come twice.
    var loss: UInt64
    var repetition: UInt64
    /// Of a million starts so many fail without a reason.
    var failure: UInt64
    /// Between two wishes.
    var think: Instant.Span
    /// Wishes with which the world begins, for each machine.
    var fill: Int
    /// Between two accidents of a kind, on average; nil: there are none.
    var faultIntervals: [Instant.Span?]

    var injectedBug: InjectedBug?

    init(_ options: ClusterSimulation.Options) {
        var generator = SeededGenerator(seed: options.seed, name: "cluster.scenario")
        let isCalm = generator.once(in: 10)
        machines = generator.pick([1, 2, 3, 3, 3, 5, 5, 8, 12, 20, 30])
        duration = .seconds(UInt64(generator.draw(20...180)))
        delay = .milliseconds(generator.pick([1, 1, 5, 50]))
        loss = isCalm ? 0 : generator.pick([0, 1_000, 10_000, 50_000])
        repetition = isCalm ? 0 : generator.pick([0, 1_000, 10_000, 50_000])
        failure = isCalm ? 0 : generator.pick([0, 10_000, 100_000])
        think = .milliseconds(generator.pick([200, 1_000, 5_000]))
        fill = generator.pick([1, 3, 6])
        faultIntervals = ClusterFault.allCases.map { _ in
            let mean = generator.pick([10, 30, 60, 120] as [UInt64])
            return generator.once(in: 3) || isCalm ? nil : .seconds(mean)
        }
        for (place, fault) in ClusterFault.allCases.enumerated()
        where options.without.contains("\(fault)") {
            faultIntervals[place] = nil
        }
        if options.without.contains("\(ClusterFault.loss)") { (loss, repetition) = (0, 0) }
        if options.without.contains("\(ClusterFault.failure)") { failure = 0 }
        injectedBug = options.injectedBug
        machines = options.machines ?? machines
        duration = options.duration ?? duration
    }
}

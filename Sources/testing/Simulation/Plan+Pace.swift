import Base
import Store

extension Plan {
    /// How densely things happen.
    package enum Pace: String, CaseIterable, Sendable {
        /// Clients ask all the time and faults come by the second: everything meets everything.
        case dense
        /// Hours of an ordinary day: clients think for seconds, faults are minutes apart. It shows what
        /// only time brings about: leases, intervals, long silence, logs that grow slowly.
        case long
    }

    /// From a stream of its own, so that it shifts no other draw. Who says how long it is to take
    /// wants a dense world.
    static func pace(_ options: Simulation.Options) -> Pace {
        if let pace = options.pace { return pace }
        guard options.duration == nil else { return .dense }
        var generator = SeededGenerator(seed: options.seed, name: "plan.pace")
        return generator.once(in: 8) ? .long : .dense
    }

    /// Makes it long: what was drawn for seconds is for minutes now.
    mutating func stretch(_ options: Simulation.Options) {
        var generator = SeededGenerator(seed: options.seed, name: "plan.pace.long")
        let length = Instant.Span.seconds(UInt64(generator.draw(1_200...7_200)))
        duration = options.duration ?? length
        let election = UInt64(generator.pick([250, 500, 1_000, 3_000]))
        settings.election = .milliseconds(election)
        settings.heartbeat = .milliseconds(election / UInt64(generator.draw(3...6)))
        settings.progressInterval = .seconds(UInt64(generator.draw(5...60)))
        settings.proposalTimeout = .milliseconds(2 * election + 4_000)
        work.stretch(&generator)
        faults.stretch(by: UInt64(generator.draw(40...120)))
    }
}

extension Plan.WorkRates {
    fileprivate mutating func stretch(_ generator: inout SeededGenerator) {
        think = .seconds(UInt64(generator.draw(2...15)))
        disconnect = .seconds(UInt64(generator.draw(60...1_800)))
        leaseSeconds = 5...generator.draw(30...600)
    }
}

extension Plan.FaultRates {
    /// Downtimes and cuts grow, but less: a cluster is whole most of the time.
    fileprivate mutating func stretch(by factor: UInt64) {
        stretch = factor
        downtime = Instant.Span(nanoseconds: downtime.nanoseconds * 10)
        partitionTime = Instant.Span(nanoseconds: partitionTime.nanoseconds * 10)
    }
}

package import Base
/// A cluster that runs units, in a world where nothing is left to chance and everything goes wrong.
///
/// Picture a flight simulator. The pilots are real: a `Controller` decides which machine runs what, and a
/// `Reconciler` on each machine does it. The rest is stage: a store that answers late, twice or not at
/// all, machines that lose power, units that hang, people who change their minds. A referee who knows all of
/// it, which no pilot does, stops the world at the first broken promise, and its seed brings it back.
///
/// - `World` is clock and stage; `Scenario` is what a seed makes of it.
/// - `Store`, `Client`, `Systemd` stand for the real ones; `Dispatcher` and `Desk` for the daemon's two halves.
/// - `People` want units, `Accidents` happen. `Picture` judges what a leader decides by what it knew, with
///   `Absences` for what updates and drains may take down; `Referee` sees what really happens.
/// - `Metropolis` is the big one: 10,000 machines without accidents of their own.
///
/// Invariants:
/// - The same seed and options make the same run.
/// - No assignment breaks a rule that its leader could know; no `Exclusive=` unit runs twice; what runs is
///   stopped only with a cause on record, and only so many of a template at once; each unit that waits has a
///   reason; in each zone one machine goes down at a time; without faults all comes to rest.
///
/// Imports: `Placement`, `Records`, `UnitFiles`, `Wire`, `Base`, and clock and schedule of `Simulation`.
/// Never: sockets, files, clocks, threads.
package import Simulation

package struct ClusterSimulation {
    /// What to run. What is nil is drawn from the seed.
    package struct Options {
        package var seed: UInt64
        package var machines: Int?
        /// How long faults go on, in simulated time.
        package var duration: Instant.Span?
        /// Accidents, by name, that never happen.
        package var without: [String] = []
        /// A mistake on purpose, to try who looks for it.
        package var planted: Planted?
        /// Is given every line of the trace.
        package var trace: ((String) -> Void)?

        package init(seed: UInt64) { self.seed = seed }

        /// The one line that runs this world again.
        package var line: String {
            var line = "swift run -c release martlet-simulate --scheduler --seed \(seed)"
            if let machines { line += " --machines \(machines)" }
            if let duration { line += " --ticks \(duration.nanoseconds / 1_000_000)" }
            for accident in without { line += " --without \(accident)" }
            return line
        }
    }

    /// What came of it.
    package struct Report: Equatable, Sendable {
        package var seed: UInt64
        /// The same for the same run.
        package var hash: UInt64
        package var machines: Int
        package var simulated: Moment
        package var violation: Violation?
        package var tally: Tally
    }

    package static let machines = Limits.machines
    package static let accidents = Accident.allCases.map { "\($0)" }

    package static func run(_ options: Options) -> Report {
        let world = World(options)
        world.run()
        return Report(
            seed: options.seed, hash: world.trace.hash, machines: world.nodes.count,
            simulated: world.now, violation: world.violation, tally: world.tally)
    }

    /// The same failure with less around it, as long as that helps.
    package static func shrink(_ options: Options, tell: (String) -> Void) -> Report? {
        var smallest = options
        smallest.trace = nil
        var report = run(smallest)
        guard let first = report.violation else { return nil }
        func attempt(_ change: (inout Options) -> Void) -> Bool {
            var candidate = smallest
            change(&candidate)
            guard candidate.line != smallest.line else { return false }
            let result = run(candidate)
            guard result.violation?.kind == first.kind else { return false }
            (smallest, report) = (candidate, result)
            tell(candidate.line)
            return true
        }
        for accident in accidents { _ = attempt { $0.without.append(accident) } }
        for part in [8, 4, 2] as [UInt64] {
            let whole = Scenario(smallest).duration.nanoseconds
            while attempt({
                let now = Scenario($0).duration.nanoseconds
                $0.duration = .milliseconds((now - min(now, whole / part)) / 1_000_000)
            }) {}
        }
        while attempt({ $0.machines = max(1, Scenario($0).machines - 1) }) {}
        return report
    }
}

extension Violation {
    /// Without its numbers.
    fileprivate var kind: String { text.filter { !$0.isNumber } }
}

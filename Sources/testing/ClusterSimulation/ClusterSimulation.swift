/// A deterministic simulation of the scheduler, with fault injection.
///
/// It runs the cores that ship: `Dispatcher` and `Agent`, with `Fence`, `Controller`, `Placement` and
/// `Reconciler`. `DispatcherHost` and `AgentHost` perform their effects on models of the store, its
/// client and systemd. Secrets, load reports and the limited rights of workers are not simulated.
///
/// The store replies late, twice or never, and is restored from backups. Machines lose power or their
/// member, calls to systemd and its jobs fail, units hang, and users change the desired state. A run
/// stops at the first violated invariant, and its seed reproduces it.
///
/// - `ClusterSimulation.run` is the entry point. `World` holds the clock and the event queue;
///   `Scenario` is the configuration drawn from the seed.
/// - `SimulatedUsers` changes the desired state, and `ClusterFaultInjector` injects faults.
/// - `SimulatedVolumes` gives units data in every second run, abandons volumes and replaces disks.
/// - `TransferTrial` moves and promotes one volume instead, with `VolumeController` and `VolumeWorker`.
/// - `ApplicationTrial` deploys a Compose project instead, and overlaps all operations on it.
///   `LeaderHost` runs `LeaderLoop` for both trials. In both, `HandoverFaults` strikes at the steps of
///   moves and promotions, and `SimulatedDatabase` judges by the true history of writes.
/// - `LeaderView` checks each decision against what the leader knew, with `DisruptionChecker` for the
///   disruption budget. `InvariantChecker` checks the actual state of all machines.
/// - `LargeCluster` is a benchmark of `Placement` alone, for 10,000 machines.
///
/// Invariants:
/// - The same seed and options produce the same run.
/// - No unit starts away from its data, unless that was abandoned or a restore has lost its record.
/// - Checked in every run: no assignment violates a constraint that its leader could know; no
///   `Exclusive=` unit runs twice; a running unit is stopped only for a recorded cause, and within
///   its template's budget; every pending unit has a reason; one machine in a zone reboots at a
///   time; a unit that never ran is not reported as ended; the cluster converges once the faults
///   end, with its replicas spread, and leaves no unit files behind.
///
/// Imports: `Scheduling`, `Leading`, `Compose`, the cores below them, the machines of `UpdateSimulation`,
/// and the clock and event queue of `Simulation`. Never: sockets, files, real clocks, threads.
package import Base
package import Simulation

package struct ClusterSimulation {
    /// What to run. What is nil is drawn from the seed.
    package struct Options {
        package var seed: UInt64
        package var machines: Int?
        /// How long faults go on, in simulated time.
        package var duration: Instant.Span?
        /// The names of faults and actions to disable.
        package var without: [String] = []
        /// A mistake on purpose, to try who looks for it.
        package var injectedBug: InjectedBug?
        package var transfer: Transfer?
        /// It runs `ApplicationTrial`.
        package var hasApplication = false
        package var applicationBug: ApplicationBug?
        /// Is given every line of the trace.
        package var trace: ((String) -> Void)?

        package init(seed: UInt64) { self.seed = seed }

        /// The one line that runs this world again.
        package var line: String {
            let mode =
                transfer.map { "transfer \($0)" } ?? (hasApplication ? "application" : "scheduler")
            var line = "swift run -c release martlet-simulate --\(mode) --seed \(seed)"
            if let machines { line += " --machines \(machines)" }
            if let duration { line += " --ticks \(duration.nanoseconds / 1_000_000)" }
            for fault in without { line += " --without \(fault)" }
            if let applicationBug { line += " --plant \(applicationBug)" }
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
        package var counters: Counters
    }

    package static let machines = Limits.machines
    package static let faults = {
        let general = ClusterFault.allCases.map { "\($0)" }
        return general + HandoverFault.allCases.map { "\($0)" }.filter { !general.contains($0) }
    }()
    package static let actions =
        OperatorAction.allCases.map { "\($0)" } + [SimulatedRetirements.action]

    package static func run(_ options: Options) -> Report {
        let world = World(options)
        world.run()
        return Report(
            seed: options.seed, hash: world.trace.hash, machines: world.nodes.count,
            simulated: world.now, violation: world.violation, counters: world.counters)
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
        for fault in faults + (options.hasApplication ? actions : []) {
            _ = attempt { $0.without.append(fault) }
        }
        for part in [8, 4, 2] as [UInt64] {
            let whole = Scenario(smallest).duration.nanoseconds
            while attempt({
                let now = Scenario($0).duration.nanoseconds
                $0.duration = .milliseconds((now - min(now, whole / part)) / 1_000_000)
            }) {}
        }
        while attempt({ $0.machines = max($0.transfer == nil ? 1 : 3, Scenario($0).machines - 1) })
        {}
        return report
    }
}

extension Violation {
    /// Without its numbers.
    fileprivate var kind: String { text.filter { !$0.isNumber } }
}

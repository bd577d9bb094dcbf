import ArgumentParser
internal import Base
internal import ClusterSimulation
import Glibc
internal import Simulation

/// Worlds of the scheduler, in place of the store's.
struct SchedulerFlags: ParsableArguments {
    @Flag(
        help: ArgumentHelp(
            "Simulate the scheduler instead of the store: its placement and agent logic under machine "
                + "failures, hung units and store outages."))
    var scheduler = false

    @Flag(
        help: ArgumentHelp(
            "Simulate a Compose project instead, under overlapping deployments, rollouts, drains and "
                + "volume moves, with the faults of --scheduler."))
    var application = false

    @Option(
        help: ArgumentHelp(
            "With --application: plant a bug that the checks must find.", valueName: "bug"))
    var plant: ApplicationBug?

    @Option(
        help: ArgumentHelp(
            "Simulate a fault at each step of a volume's move or promotion instead: 'all', 'random', 'limping', or "
                + "some of the words in a list such as 'move,installing,restore,target,0'.",
            valueName: "words"))
    var transfer: String?

    var isChosen: Bool { scheduler || application || transfer != nil }

    @Option(
        help: ArgumentHelp(
            "Number of machines. Default: chosen by the seed, or 10000 with --large.",
            valueName: "count"))
    var machines: Int?

    @Flag(
        help: ArgumentHelp(
            "Measure the CPU time and memory that one scheduler needs to place --units on --machines."
        ))
    var large = false

    @Option(help: ArgumentHelp("Number of units for --large.", valueName: "count"))
    var units = 1_000_000

    func validate() throws {
        guard units > 0 else { throw ValidationError("--units must be at least 1") }
        guard plant == nil || application else {
            throw ValidationError("--plant requires --application")
        }
        guard !scheduler || !application else {
            throw ValidationError("--scheduler and --application cannot be combined")
        }
        guard let transfer else { return }
        guard !scheduler, !application else {
            throw ValidationError("--transfer cannot be combined with --scheduler or --application")
        }
        guard machines ?? 3 >= 3 else {
            throw ValidationError("--transfer needs 3 machines or more")
        }
        guard !ClusterSimulation.Transfer.matching(transfer).isEmpty else {
            throw ValidationError("--transfer: no combination matches '\(transfer)'")
        }
    }
}

extension ApplicationBug: ExpressibleByArgument {}

extension Simulate {
    func runClusters() throws {
        var total = ClusterSimulation.Counters()
        var simulated: UInt64 = 0
        var (runs, broken) = (0, 0)
        forEachRun { options, report in
            let seed = options.seed
            runs += 1
            total += report.counters
            simulated += report.simulated.nanoseconds / 1_000_000_000
            if hash {
                print("\(seed) \(Hex.id(report.hash))")
            } else if verbose || seeds == 1 && cluster.transfer == nil {
                tell(report)
            }
            guard let violation = report.violation else { return }
            broken += 1
            print("seed \(seed) failed: \(violation.text)")
            print("replay: \(options.line)")
            fflush(nil)
            if shrink { makeSmall(options) }
        }
        if !hash {
            print(
                "\(counted(runs, "run")) from seed \(seed), \(simulated) simulated seconds, \(total.words(cluster)): "
                    + (broken == 0 ? "all checks passed" : "\(broken) failed"))
        }
        if broken > 0 { throw ExitCode(1) }
    }

    private func forEachRun(_ body: (ClusterSimulation.Options, ClusterSimulation.Report) -> Void) {
        let transfers: [ClusterSimulation.Transfer?] =
            cluster.transfer.map { ClusterSimulation.Transfer.matching($0) } ?? [nil]
        for seed in seed...(seed + (seeds - 1)) {
            var options = clusterOptions(seed)
            for transfer in transfers {
                options.transfer = transfer
                ClusterSimulation.runEachStep(
                    options, willRun: { CrashReporter.setReplayCommand($0.line) }, then: body)
            }
        }
    }

    private func clusterOptions(_ seed: UInt64) -> ClusterSimulation.Options {
        var options = ClusterSimulation.Options(seed: seed)
        options.machines = cluster.machines
        options.duration = ticks.map { .milliseconds($0) }
        (options.hasApplication, options.applicationBug) = (cluster.application, cluster.plant)
        options.without = without
        options.trace = trace ? { print($0) } : nil
        return options
    }

    private func tell(_ report: ClusterSimulation.Report) {
        print(
            "seed \(report.seed): trace \(Hex.id(report.hash)), \(report.machines) machines, "
                + "\(report.simulated) s, converged after \(report.counters.convergenceTime.nanoseconds / 1_000_000_000)"
                + " s, \(report.counters.words(cluster))")
        fflush(nil)
    }

    private func makeSmall(_ options: ClusterSimulation.Options) {
        let report = ClusterSimulation.shrink(options) { print("still fails: \($0)") }
        if let violation = report?.violation { print("smallest failing run: \(violation.text)") }
    }
}

extension ClusterSimulation.Counters {
    fileprivate func words(_ flags: SchedulerFlags) -> String {
        let data =
            "\(handovers) volume handovers, \(handoverFaults) faults at their steps, "
            + "\(removals) removals and resets, \(losses) losses, \(suggestedCommands) suggested commands"
        guard flags.transfer == nil else {
            return "\(events) events, \(restores) restores, \(data)"
        }
        guard !flags.application else {
            return
                "\(events) events, \(faults) faults, \(restores) restores, \(userActions) orders, "
                + "\(deployments) deployments, \(rollouts) rollouts, \(rollbacks) rollbacks, "
                + "\(autoUpdates) automatic updates, "
                + "\(data), \(endings) runs to an end, \(commands) one-off commands"
        }
        return "\(events) events, \(faults) faults, \(restores) restores, \(busErrors) bus errors, "
            + "\(userActions) spec changes, \(leaderTerms) leaders elected, \(plans) plans, "
            + "\(assignments) assignments, \(releases) releases, \(starts) starts, \(stops) stops, "
            + "\(startsWithData) starts with data, \(abandonments) volumes abandoned"
    }
}

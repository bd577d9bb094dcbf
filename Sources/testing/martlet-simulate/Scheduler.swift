import ArgumentParser
internal import Base
internal import ClusterSimulation
import Glibc
internal import Simulation

/// Worlds of the scheduler, in place of the store's.
struct SchedulerFlags: ParsableArguments {
    @Flag(
        help: ArgumentHelp(
            "Run clusters of machines and their units, in place of stores: real placement and real machine "
                + "sides, where machines vanish, units hang and the store goes away."))
    var scheduler = false

    @Option(help: ArgumentHelp("Machines of such a cluster; else drawn.", valueName: "count"))
    var machines: Int?

    @Flag(
        help: ArgumentHelp(
            "Measure how long one scheduler takes to place --units on --machines, and what it needs for "
                + "that."))
    var large = false

    @Option(help: ArgumentHelp("Units of the large cluster.", valueName: "count"))
    var units = 1_000_000

    func validate() throws {
        guard units > 0 else { throw ValidationError("--units must be at least 1") }
        let range = large ? 1...100_000 : ClusterSimulation.machines
        if let machines, !range.contains(machines) {
            throw ValidationError(
                "--machines must be \(range.lowerBound) to \(range.upperBound), not \(machines)")
        }
    }
}

extension Simulate {
    func runClusters() throws {
        var total = ClusterSimulation.Tally()
        var simulated: UInt64 = 0
        var broken = 0
        for seed in seed...(seed + (seeds - 1)) {
            let options = clusterOptions(seed)
            Tombstone.prepare(options.line)
            let report = ClusterSimulation.run(options)
            total += report.tally
            simulated += report.simulated.nanoseconds / 1_000_000_000
            if hash {
                print("\(seed) \(Hex.id(report.hash))")
            } else if verbose || seeds == 1 {
                tell(report)
            }
            guard let violation = report.violation else { continue }
            broken += 1
            print("seed \(seed) failed: \(violation.text)")
            print("replay: \(options.line)")
            fflush(nil)
            if shrink { makeSmall(options) }
        }
        if !hash {
            print(
                "\(seeds) worlds from seed \(seed), \(simulated) simulated seconds, \(total.words): "
                    + (broken == 0 ? "all promises were kept" : "\(broken) failed"))
        }
        if broken > 0 { throw ExitCode(1) }
    }

    private func clusterOptions(_ seed: UInt64) -> ClusterSimulation.Options {
        var options = ClusterSimulation.Options(seed: seed)
        options.machines = cluster.machines
        options.duration = ticks.map { .milliseconds($0) }
        options.without = without
        options.trace = trace ? { print($0) } : nil
        return options
    }

    private func tell(_ report: ClusterSimulation.Report) {
        print(
            "seed \(report.seed): trace \(Hex.id(report.hash)), \(report.machines) machines, "
                + "\(report.simulated) s, at rest after \(report.tally.rest.nanoseconds / 1_000_000_000)"
                + " s, \(report.tally.words)")
        fflush(nil)
    }

    private func makeSmall(_ options: ClusterSimulation.Options) {
        let report = ClusterSimulation.shrink(options) { print("still fails: \($0)") }
        if let violation = report?.violation { print("the smallest fails: \(violation.text)") }
    }
}

extension ClusterSimulation.Tally {
    fileprivate var words: String {
        "\(events) events, \(accidents) accidents, \(wishes) wishes, \(reigns) reigns, \(plans) plans, "
            + "\(assignments) assignments, \(releases) releases, \(starts) starts, \(stops) stops"
    }
}

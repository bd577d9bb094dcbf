/// The command line of the deterministic simulators.
///
/// It runs one simulation per seed, of the store (`Simulation`), the scheduler
/// (`ClusterSimulation`) or updates (`UpdateSimulation`).
/// A seed gives the same run on any machine, so a failure is reported as the
/// command that reproduces it. The program also replays flight recordings and checks client
/// histories from real clusters.
///
/// Imports: `Simulation`, `ClusterSimulation`, `UpdateSimulation`, `Store` (to read recordings), `Base`,
/// ArgumentParser, Glibc. Never: sockets, the event loop.
import ArgumentParser
internal import Base
internal import ClusterSimulation
import Glibc
internal import Simulation
internal import UpdateSimulation

@main
struct Simulate: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-simulate",
        abstract: "Simulate store clusters under faults and check their guarantees.",
        discussion: """
            Each run is determined by its seed. The exit code is 0 if all checks passed, 1 if one \
            failed, and 64 for a usage error.

            Examples:
              martlet-simulate --seed 7
              martlet-simulate --seed 7 --trace
              martlet-simulate --seed 1000 --seeds 500
              martlet-simulate --seed 7 --shrink
              martlet-simulate --pace long --seeds 20
              martlet-simulate --members 3 --crash-every 1
              martlet-simulate --benchmark
              martlet-simulate --coverage --budget 100
              martlet-simulate --recording ./m1.rec
              martlet-simulate --recording ./m1.rec --recording ./m2.rec --trace
              martlet-simulate --history ./history.jsonl
              martlet-simulate --scheduler --seeds 100
              martlet-simulate --application --seeds 100
              martlet-simulate --update machine --power-cuts 1000000
              martlet-simulate --large --machines 10000 --units 1000000
            """)

    @Option(help: ArgumentHelp("Seed of the first run.", valueName: "number"))
    var seed: UInt64 = 1

    @Option(
        help: ArgumentHelp("Number of runs, with consecutive seeds.", valueName: "count"))
    var seeds: UInt64 = 1

    @Option(
        help: ArgumentHelp(
            "Initial number of members. Default: chosen by the seed.", valueName: "count"))
    var members: Int?

    @Option(
        help: ArgumentHelp("Number of clients. Default: chosen by the seed.", valueName: "count"))
    var clients: Int?

    @Option(
        help: ArgumentHelp(
            "Duration of fault injection, in simulated milliseconds. Default: chosen by the seed.",
            valueName: "ms"))
    var ticks: UInt64?

    @Option(
        help: ArgumentHelp(
            "Event rate: 'dense' (faults seconds apart) or 'long' (up to two hours of light load). "
                + "Default: chosen by the seed, or 'dense' with --ticks.", valueName: "pace"))
    var pace: String?

    @Option(help: ArgumentHelp("Maximum number of client operations.", valueName: "count"))
    var operations: Int?

    @Option(
        help: ArgumentHelp(
            "Disable a fault, or an order of --application. Can be repeated.", valueName: "fault"))
    var without: [String] = []

    @Option(
        name: .customLong("crash-at"),
        help: ArgumentHelp(
            "Cut a member's power just before this effect, counted across all members.",
            valueName: "number"))
    var crashAt: Int?

    @Option(
        name: .customLong("crash-every"),
        help: ArgumentHelp(
            "Run a short script repeatedly, cutting power at a different effect each time, in steps "
                + "of this many effects.", valueName: "count"))
    var crashEvery: Int?

    @Option(
        help: ArgumentHelp(
            "Start no further run after this much CPU time.",
            valueName: "seconds"))
    var budget: Int?

    @Option(
        help: ArgumentHelp(
            "Start no further run after this many simulated hours.", valueName: "count"))
    var hours: Int?

    @Flag(help: "Run a short fixed script instead of a random workload.")
    var script = false

    @Flag(
        name: .customLong("beyond-repair"),
        help: ArgumentHelp(
            "Corrupt disks without limit, as some seeds do anyway. The cluster may become "
                + "unavailable, but must not return wrong answers."))
    var beyondRepair = false

    @Flag(help: "Minimize a failing run and print the command that reproduces it.")
    var shrink = false

    @Flag(help: "Measure the simulator's speed on dense and long runs.")
    var benchmark = false

    @Flag(
        help: ArgumentHelp(
            "Run until every coverage mark is reached 100 times, and list those that were not. "
                + "Requires --seeds or --budget as a limit."))
    var coverage = false

    @Flag(name: .customLong("marks"), help: .private)
    var coverageAlias = false

    var countsCoverage: Bool { coverage || coverageAlias }

    @Option(
        help: ArgumentHelp(
            "Replay or check a member's flight recording. Repeat to compare members.",
            valueName: "file"))
    var recording: [String] = []

    @Option(
        help: ArgumentHelp(
            "Check a client history recorded by compose/torture. Can be repeated.",
            valueName: "file"))
    var history: [String] = []

    @OptionGroup var cluster: SchedulerFlags
    @OptionGroup var updates: UpdateFlags

    @Flag(help: "Print every event.")
    var trace = false

    @Flag(help: "Print only each seed and the hash of its trace.")
    var hash = false

    @Flag(help: "Print a summary line for each seed.")
    var verbose = false

    func validate() throws {
        guard seeds > 0 else { throw ValidationError("--seeds must be at least 1") }
        try check("--members", members, Simulation.members)
        try check("--clients", clients, Simulation.clients)
        let machines =
            updates.update != nil
            ? 5...1_000 : cluster.large ? 1...100_000 : ClusterSimulation.machines
        try check("--machines", cluster.machines, machines)
        if let pace, Plan.Pace(rawValue: pace) == nil {
            throw ValidationError("--pace must be 'dense' or 'long', not '\(pace)'")
        }
        for (name, value) in [
            ("--operations", operations), ("--crash-at", crashAt), ("--crash-every", crashEvery),
            ("--budget", budget), ("--hours", hours),
        ] where value ?? 1 < (name == "--operations" ? 0 : 1) {
            throw ValidationError(
                "\(name) must be at least \(name == "--operations" ? 0 : 1), not \(value!)")
        }
        guard !countsCoverage || seeds > 1 || budget != nil else {
            throw ValidationError("--coverage requires a limit: --budget or --seeds")
        }
        let actions = cluster.application ? ClusterSimulation.actions : []
        let faults = cluster.isChosen ? ClusterSimulation.faults + actions : Simulation.faults
        let isKnown = cluster.isChosen ? faults.contains : Simulation.isFault
        for fault in without where !isKnown(fault) {
            throw ValidationError(
                "--without: unknown fault '\(fault)'; valid faults: "
                    + faults.joined(separator: ", "))
        }
        guard seeds - 1 <= UInt64.max - seed else {
            throw ValidationError("--seed and --seeds together exceed the largest seed")
        }
    }

    private func check(_ name: String, _ value: Int?, _ range: ClosedRange<Int>) throws {
        guard let value, !range.contains(value) else { return }
        throw ValidationError(
            "\(name) must be \(range.lowerBound) to \(range.upperBound), not \(value)")
    }

    func run() throws {
        if let scenario = updates.update { return try runUpdates(scenario) }
        if cluster.large { return measureLarge() }
        if cluster.isChosen { return try runClusters() }
        guard history.isEmpty else { return try checkHistories() }
        guard recording.isEmpty else { return try replayRecordings() }
        if benchmark { return measure() }
        if let crashEvery { return try crashEverywhere(crashEvery) }
        if shrink { return try makeSmall() }
        if countsCoverage { return try countMarks() }
        var total = RunStatistics()
        var simulated: UInt64 = 0
        var broken = 0
        var worlds: UInt64 = 0
        let begun = processorTime()
        let deadline = budget.map { begun + Double($0) } ?? .infinity
        let enough = Double(hours ?? .max)
        for seed in seed...(seed + (seeds - 1)) {
            CrashReporter.setReplayCommand(options(seed).line)
            let report = Simulation.run(options(seed))
            worlds += 1
            total += report.statistics
            simulated += report.simulated.nanoseconds / 1_000_000
            if report.violation != nil { broken += 1 }
            tell(report)
            let isEnough = Double(simulated) / 3_600_000 >= enough
            if isEnough || processorTime() >= deadline { break }
        }
        if !hash {
            print(summary(worlds, total, simulated, broken, processorTime() - begun))
        }
        if broken > 0 { throw ExitCode(1) }
    }

    func options(_ seed: UInt64) -> Simulation.Options {
        var options = Simulation.Options(
            seed: seed, members: members, clients: clients,
            duration: ticks.map { .milliseconds($0) }, trace: trace ? { print($0) } : nil)
        options.pace = pace.flatMap { Plan.Pace(rawValue: $0) }
        options.operations = operations
        options.without = without
        options.crashAt = crashAt
        options.isScript = script
        options.isBeyondRepair = beyondRepair
        return options
    }

    func tell(_ report: Simulation.Report) {
        if hash {
            print("\(report.seed) \(hex(report.hash))")
        } else if verbose || (seeds == 1 && !countsCoverage) {
            print(
                "seed \(report.seed): trace \(hex(report.hash)), \(report.severity), "
                    + "\(report.pace), \(report.simulated) s, healed in \(report.elections) "
                    + "election timeouts, converged after \(report.rest.nanoseconds / 1_000_000) ms, "
                    + "\(report.statistics)")
        }
        // Flush, so that the output is complete if the next run crashes the process.
        defer { fflush(nil) }
        guard let violation = report.violation else { return }
        print("seed \(report.seed) failed: \(violation.text)")
        print("replay: \(options(report.seed).line)")
    }

    private func hex(_ number: UInt64) -> String {
        let digits = String(number, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    private func summary(
        _ worlds: UInt64, _ total: RunStatistics, _ milliseconds: UInt64, _ broken: Int,
        _ seconds: Double
    ) -> String {
        "\(counted(worlds, "run")) from seed \(seed), \(milliseconds / 1000) simulated seconds, "
            + "\(total.events) events, "
            + "\(total.entries) entries, \(total.operations) operations, \(total.crashes) crashes, "
            + "\(total.leadersElected) leaders elected, \(total.snapshots) snapshots, "
            + "\(speed(total.events, milliseconds, seconds)): "
            + (broken == 0 ? "all checks passed" : "\(broken) failed")
    }
}

/// Runs the store in worlds that are worse than any data centre, one for each seed.
///
/// A world's whole fate is its seed: `martlet-simulate --seed 7` does the same thing today, tomorrow
/// and on another machine, so a failure is reported as the one line that replays it.
///
/// Imports: `Simulation`, `ClusterSimulation`, `Base`, ArgumentParser. Never: the store itself.
import ArgumentParser
internal import Base
internal import ClusterSimulation
import Glibc
internal import Simulation

@main
struct Simulate: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-simulate",
        abstract: "Runs store clusters in a simulated world and checks what they promise.",
        discussion: """
            Every world is made by one number, its seed. The exit code is 0 when all promises were \
            kept, 1 when one was broken, 2 when this command was misused.

            Examples:
              martlet-simulate --seed 7
              martlet-simulate --seed 7 --trace
              martlet-simulate --seed 1000 --seeds 500
              martlet-simulate --seed 7 --shrink
              martlet-simulate --pace long --seeds 20
              martlet-simulate --members 3 --crash-every 1
              martlet-simulate --benchmark
              martlet-simulate --marks --budget 100
              martlet-simulate --recording ./m1.rec
              martlet-simulate --recording ./m1.rec --recording ./m2.rec --trace
              martlet-simulate --history ./history.jsonl
              martlet-simulate --scheduler --seeds 100
              martlet-simulate --large --machines 10000 --units 1000000
            """)

    @Option(help: ArgumentHelp("The first world's seed.", valueName: "number"))
    var seed: UInt64 = 1

    @Option(
        help: ArgumentHelp("How many worlds to run, one seed after the other.", valueName: "count"))
    var seeds: UInt64 = 1

    @Option(help: ArgumentHelp("Members of the cluster at first; else drawn.", valueName: "count"))
    var members: Int?

    @Option(help: ArgumentHelp("Clients; else drawn.", valueName: "count"))
    var clients: Int?

    @Option(
        help: ArgumentHelp(
            "How long faults go on, in simulated milliseconds; else drawn.", valueName: "count"))
    var ticks: UInt64?

    @Option(
        help: ArgumentHelp(
            "How densely things happen, 'dense' or 'long' (hours of an ordinary day); else drawn, "
                + "or 'dense' with --ticks.", valueName: "pace"))
    var pace: String?

    @Option(help: ArgumentHelp("Operations that clients ask for at most.", valueName: "count"))
    var operations: Int?

    @Option(help: ArgumentHelp("A fault that never comes; may be repeated.", valueName: "fault"))
    var without: [String] = []

    @Option(
        name: .customLong("crash-at"),
        help: ArgumentHelp(
            "Power fails at the member that is about to carry out this effect, counted over all.",
            valueName: "number"))
    var crashAt: Int?

    @Option(
        name: .customLong("crash-every"),
        help: ArgumentHelp(
            "Run a short script again and again, with power failing at one of its effects, each of "
                + "which so many are between.", valueName: "count"))
    var crashEvery: Int?

    @Option(
        help: ArgumentHelp(
            "Stop after the seed with which so many seconds of one core are used up.",
            valueName: "seconds"))
    var budget: Int?

    @Option(
        help: ArgumentHelp(
            "Stop after the seed with which so many simulated hours are over.", valueName: "count"))
    var hours: Int?

    @Flag(help: "A short script in place of what the seed would draw.")
    var script = false

    @Flag(
        name: .customLong("beyond-repair"),
        help: ArgumentHelp(
            "Damage disks without measure, as some seeds do by themselves: the cluster may stop, but "
                + "must not say what is wrong."))
    var beyondRepair = false

    @Flag(help: "Make a world that fails as small as can be, and print the line that runs it.")
    var shrink = false

    @Flag(help: "Measure how fast worlds are run, dense and moderate ones.")
    var benchmark = false

    @Flag(
        help: ArgumentHelp(
            "Count rare situations until each was met 100 times, and name those that were not; stops "
                + "with --seeds or --budget at the latest."))
    var marks = false

    @Option(
        help: ArgumentHelp(
            "Do a real member's recording again, or look through it; may be repeated, to compare.",
            valueName: "file"))
    var recording: [String] = []

    @Option(
        help: ArgumentHelp(
            "Check what clients of real members recorded (compose/torture); may be repeated.",
            valueName: "file"))
    var history: [String] = []

    @OptionGroup var cluster: SchedulerFlags

    @Flag(help: "Print everything that happens.")
    var trace = false

    @Flag(help: "Print each seed with the hash of its trace, and nothing else.")
    var hash = false

    @Flag(help: "Print a line for each seed.")
    var verbose = false

    func validate() throws {
        guard seeds > 0 else { throw ValidationError("--seeds must be at least 1") }
        try check("--members", members, Simulation.members)
        try check("--clients", clients, Simulation.clients)
        if let pace, Plan.Pace(rawValue: pace) == nil {
            throw ValidationError("--pace must be 'dense' or 'long', not '\(pace)'")
        }
        for (name, value) in [
            ("--operations", operations), ("--crash-at", crashAt), ("--crash-every", crashEvery),
            ("--budget", budget), ("--hours", hours),
        ] where value ?? 1 < (name == "--operations" ? 0 : 1) {
            throw ValidationError("\(name) must be at least 1, not \(value!)")
        }
        guard !marks || seeds > 1 || budget != nil else {
            throw ValidationError("--marks needs an end: --budget or --seeds")
        }
        let faults = cluster.scheduler ? ClusterSimulation.accidents : Simulation.faults
        for fault in without where !faults.contains(fault) {
            throw ValidationError(
                "--without: there is no fault '\(fault)', but " + faults.joined(separator: ", "))
        }
        guard seeds - 1 <= UInt64.max - seed else {
            throw ValidationError("--seed and --seeds together go beyond the largest seed")
        }
    }

    private func check(_ name: String, _ value: Int?, _ range: ClosedRange<Int>) throws {
        guard let value, !range.contains(value) else { return }
        throw ValidationError(
            "\(name) must be \(range.lowerBound) to \(range.upperBound), not \(value)")
    }

    func run() throws {
        if cluster.large { return measureLarge() }
        if cluster.scheduler { return try runClusters() }
        guard history.isEmpty else { return try checkHistories() }
        guard recording.isEmpty else { return try replayRecordings() }
        if benchmark { return measure() }
        if let crashEvery { return try crashEverywhere(crashEvery) }
        if shrink { return try makeSmall() }
        if marks { return try countMarks() }
        var total = Tally()
        var simulated: UInt64 = 0
        var broken = 0
        var worlds: UInt64 = 0
        let begun = processorTime()
        let deadline = budget.map { begun + Double($0) } ?? .infinity
        let enough = Double(hours ?? .max)
        for seed in seed...(seed + (seeds - 1)) {
            Tombstone.prepare(options(seed).line)
            let report = Simulation.run(options(seed))
            worlds += 1
            total += report.tally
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
        } else if verbose || (seeds == 1 && !marks) {
            print(
                "seed \(report.seed): trace \(hex(report.hash)), \(report.weather), "
                    + "\(report.pace), \(report.simulated) s, healed in \(report.elections) "
                    + "elections, at rest after \(report.rest.nanoseconds / 1_000_000) ms, "
                    + "\(report.tally)")
        }
        // Whoever reads along knows how far it was, should the next world end this process.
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
        _ worlds: UInt64, _ total: Tally, _ milliseconds: UInt64, _ broken: Int, _ seconds: Double
    ) -> String {
        "\(worlds) worlds from seed \(seed), \(milliseconds / 1000) simulated seconds, "
            + "\(total.events) events, "
            + "\(total.entries) entries, \(total.operations) operations, \(total.crashes) crashes, "
            + "\(total.reigns) reigns, \(total.snapshots) snapshots, "
            + "\(speed(total.events, milliseconds, seconds)): "
            + (broken == 0 ? "all promises were kept" : "\(broken) failed")
    }
}

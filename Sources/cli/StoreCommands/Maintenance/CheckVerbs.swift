package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Wire

package struct CheckNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "check", "Check cluster performance using temporary keys.",
            [CheckPerfVerb.self, CheckDatascaleVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

/// The workload size of a check.
package enum CheckWorkload: String, CaseIterable, ExpressibleByArgument, Sendable {
    case small = "s"
    case medium = "m"
    case large = "l"
    case huge = "xl"

    /// Puts per second, and the maximum number in flight.
    var pace: (rate: Int, clients: Int) {
        switch self {
        case .small: (150, 50)
        case .medium: (1_000, 200)
        case .large: (8_000, 500)
        case .huge: (15_000, 1_000)
        }
    }

    /// The number of 1 KiB keys for `check datascale`.
    var keys: Int {
        switch self {
        case .small: 10_000
        case .medium: 100_000
        case .large: 1_000_000
        case .huge: 3_000_000
        }
    }
}

package struct CheckPerfVerb: Verb {
    package static let examples = [
        Example("Check with the small workload", "martlet store check perf --yes"),
        Example("Check with the large workload", "martlet store check perf --load l"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "perf", "Check write throughput and latency at a fixed rate.",
            more: """
                The workloads are 150 (s), 1,000 (m), 8,000 (l) and 15,000 (xl) puts per second of \
                1 KiB each, with up to 50, 200, 500 and 1,000 in flight. The check passes if it \
                reaches at least 90% of the rate, no put takes longer than 500 ms, the standard \
                deviation is at most 100 ms, and no put fails. Latency is measured from each put's \
                scheduled time. Exits with 0 if the check passes and 1 otherwise.

                The keys are written under 'martlet-check/' and deleted afterwards; their \
                revisions remain until the next compaction.
                """)
    }

    @Option(help: ArgumentHelp("The workload size.", valueName: "load"))
    package var load = CheckWorkload.small
    @Option(help: ArgumentHelp("How long to run, such as '30s'. Default: 1m.", valueName: "time"))
    package var duration: DurationArgument?
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let span = duration?.span ?? .seconds(60)
        let (rate, clients) = load.pace
        let count = max(1, Int(Double(rate) * Double(span.nanoseconds) / 1e9))
        try session.confirm(
            yes,
            "put \(Formatting.count(count, "key")) of 1 KiB at \(Formatting.count(rate)) per second"
        )
        let plan = PutBenchmark.Plan(
            clients: clients, rate: rate, count: count, valueSize: 1_024,
            prefix: Checks.prefix(session))
        let (report, removed) = try Checks.run(plan, session, "perf")
        var results = CheckResults()
        let least = Double(rate) * 0.9
        results.add(
            "throughput", report.perSecond >= least,
            "\(CheckResults.tenths(report.perSecond))/s", "at least \(CheckResults.tenths(least))/s"
        )
        results.add(
            "slowest put", report.slowest <= 500, "\(CheckResults.tenths(report.slowest)) ms",
            "at most 500 ms")
        results.add(
            "deviation", report.deviation <= 100, "\(CheckResults.tenths(report.deviation)) ms",
            "at most 100 ms")
        Checks.addCriterion(failures: report, &results)
        try Checks.printResults(results, report, removed, session)
    }
}

package struct CheckDatascaleVerb: Verb {
    package static let examples = [
        Example("Check with 10,000 keys", "martlet store check datascale --yes"),
        Example("Check with 1,000,000 keys", "martlet store check datascale --load l"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "datascale", "Check memory usage and latency while writing many keys.",
            more: """
                Writes 10,000 (s), 100,000 (m), 1,000,000 (l) or 3,000,000 (xl) keys of 1 KiB as \
                fast as possible. The check passes if the leader's resident memory, including its \
                share of the page cache, grows by at most 128 MiB plus twice the bytes written, no \
                put takes longer than one second, and no put fails. Exits with 0 if the check \
                passes and 1 otherwise.

                The keys are written under 'martlet-check/' and deleted afterwards; their \
                revisions remain until the next compaction. The disk must have enough space for \
                all of them.
                """)
    }

    @Option(help: ArgumentHelp("The workload size.", valueName: "load"))
    package var load = CheckWorkload.small
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let plan = PutBenchmark.Plan(
            clients: 500, rate: nil, count: load.keys, valueSize: 1_024,
            prefix: Checks.prefix(session))
        let bytes = Int64(plan.count) * 1_060
        try session.confirm(
            yes, "put \(Formatting.count(plan.count, "key")), \(Formatting.size(bytes)) in total")
        let before = try memory(session)
        var after: Int64 = 0
        let (report, removed) = try Checks.run(plan, session, "datascale") {
            () throws(CommandError) in
            after = try memory(session)
        }
        var results = CheckResults()
        let limit = 128 << 20 + 2 * Int64(report.puts) * 1_060
        results.add(
            "leader's memory", after - before <= limit,
            "\(Formatting.size(before)) → \(Formatting.size(after))",
            "at most \(Formatting.size(limit)) more")
        results.add(
            "slowest put", report.slowest <= 1_000, "\(CheckResults.tenths(report.slowest)) ms",
            "at most 1,000 ms")
        Checks.addCriterion(failures: report, &results)
        try Checks.printResults(results, report, removed, session)
    }

    private func memory(_ session: CommandContext) throws(CommandError) -> Int64 {
        let report = try StoreSurvey.findings(session).report
        guard let leader = report.leader else {
            throw .failed("cannot read the leader's memory usage: \(report.headline())")
        }
        return leader.residentBytes
    }
}

/// What both have in common.
private enum Checks {
    /// No other check has it, nor do people.
    static func prefix(_ session: CommandContext) -> String {
        var generator = SeededGenerator(seed: Loop.seed(), name: "check")
        return "martlet-check/\(Hex.id(generator.next()))/"
    }

    /// Puts, and removes what was put, also when it was interrupted.
    static func run(
        _ plan: PutBenchmark.Plan, _ session: CommandContext, _ name: String,
        beforeRemoval: () throws(CommandError) -> Void = {}
    ) throws(CommandError) -> (PutBenchmark.Report, Int64) {
        let benchmark = PutBenchmark(session, try session.client(), plan)
        let progress = ProgressReporter(session, "check") {
            (Int64(benchmark.done), Int64(plan.count), benchmark.done)
        }
        let report = benchmark.run()
        progress.end()
        var complaint: CommandError?
        do throws(CommandError) { try beforeRemoval() } catch { complaint = error }
        let removed = try benchmark.deleteKeys()
        if let complaint { throw complaint }
        guard !benchmark.isInterrupted else {
            throw .failed(
                "the check was interrupted; deleted \(Formatting.count(removed, "test key"))")
        }
        return (report, removed)
    }

    static func addCriterion(failures report: PutBenchmark.Report, _ results: inout CheckResults) {
        let why = report.failure.map { ": \($0)" } ?? ""
        results.add(
            "failures", report.failures == 0, Formatting.count(report.failures) + why, "none")
    }

    static func printResults(
        _ results: CheckResults, _ report: PutBenchmark.Report, _ removed: Int64,
        _ session: CommandContext
    ) throws(CommandError) {
        let seconds = CheckResults.tenths(report.milliseconds / 1000)
        session.note(
            "\(Formatting.count(report.puts, "put")) in \(seconds) s, "
                + "\(CheckResults.tenths(report.perSecond))/s, mean "
                + "\(CheckResults.tenths(report.mean)) ms; "
                + "\(Formatting.count(removed, "key")) deleted")
        session.print(
            Rendering.object([
                ("pass", .bool(results.passed)), ("puts", .integer(Int64(report.puts))),
                ("milliseconds", .integer(Int64(report.milliseconds))),
                ("checks", results.json),
            ]), or: results.text(session.terminal.paint))
        guard results.passed else { throw CommandError(.silent, "") }
    }
}

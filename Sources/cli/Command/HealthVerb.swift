package import ArgumentParser
internal import BackupCommands
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Problems

package struct HealthVerb: Verb {
    package static let clusterCheck = ClusterCheck.Policy.note
    package static let examples = [
        Example("List what is wrong", "martlet health"),
        Example("Wait until everything has started", "martlet health --wait --timeout 5m"),
        Example("Print the list again whenever it changes", "martlet health --watch"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "health", "List the problems of the applications, the machines and the store.",
            more: """
                Each problem has a severity, a cause and a command to run next. Planned work, such \
                as a rolling update or a coordinated reboot, is not a problem unless it overruns.

                Exits with 1 if there is an error, and with 0 if there are only warnings. To be \
                told without asking, see 'martlet webhook'.
                """)
    }

    @Flag(help: "Keep running, and print the list whenever it changes.") package var watch = false
    @Flag(
        help: ArgumentHelp(
            "Wait until there is no error and nothing is starting or rebooting, for up to "
                + "--timeout (1m by default)."))
    package var wait = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    /// Between two looks of `health --watch` and `--wait`.
    private static let interval = Instant.Span.seconds(1)

    package func validate() throws {
        guard !watch || !wait else { throw ValidationError("use either --watch or --wait") }
    }

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard !watch else { return try follow(session) }
        let health = try wait ? waited(session) : read(session, EmptyClusterCheck(session))
        // "No problems" would be taken for a statement about the cluster that the user knows.
        if session.isClusterInDoubt, health.problems.isEmpty { throw CommandError(.silent, "") }
        try show(health, session)
        if health.problems.hasError { throw CommandError(.silent, "") }
        if wait, let obstacle = obstacle(health, isFinal: true) {
            throw .failed("timed out: \(obstacle)")
        }
    }

    private func read(_ session: CommandContext, _ check: EmptyClusterCheck) throws(CommandError)
        -> ClusterHealth
    {
        let health = try ClusterHealth(session, in: session.namespace, unrestored: check.result)
        guard health.isRefused, try ProjectRelay(session)?.run(request) == true else {
            return health
        }
        throw CommandError(.exited(0), "")
    }

    /// Replicas that are still to be spread are worth the wait, but they work.
    private func obstacle(_ health: ClusterHealth, isFinal: Bool = false) -> String? {
        if health.isUnreadable { return health.gap }
        let error = health.problems.first { $0.severity == .error }
        let transition = health.transitions.first { !isFinal || $0.kind != .replicasTogether }
        return (error ?? transition)?.sentence
    }

    private func waited(_ session: CommandContext) throws(CommandError) -> ClusterHealth {
        let deadline = session.loop.now + (globalOptions.timeout?.span ?? CommandBase.Limits.wait)
        let check = EmptyClusterCheck(session)
        var shown: String?
        while true {
            let health = try read(session, check)
            guard let obstacle = obstacle(health), session.loop.now < deadline else {
                return health
            }
            if obstacle != shown { session.note("waiting: \(obstacle)") }
            shown = obstacle
            _ = session.loop.run(for: Self.interval) { false }
        }
    }

    private func follow(_ session: CommandContext) throws(CommandError) {
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        let check = EmptyClusterCheck(session)
        var shown: [String]?
        while !interrupt.came, session.terminal.writeError == nil {
            let health = try read(session, check)
            let state =
                health.problems.map { "\($0.id) \($0.kind) \($0.severity)" } + [health.gap ?? ""]
            if state != shown {
                if !session.isJSON {
                    session.terminal.print((shown == nil ? "" : "\n") + UTC.text(Loop.wallClock))
                }
                do { try show(health, session) } catch { session.note(error.message) }
                session.terminal.flush()
            }
            shown = state
            _ = session.loop.run(for: Self.interval) { interrupt.came }
        }
    }

    /// A cluster that could not be read is never called healthy.
    private func show(_ health: ClusterHealth, _ session: CommandContext) throws(CommandError) {
        if let gap = health.gap {
            if health.isUnreadable, !health.problems.hasError { throw .failed(gap) }
            session.note("problems may be missing: \(gap)")
        }
        session.print(.object(health.json), or: text(health, session.terminal.paint))
    }

    private func text(_ health: ClusterHealth, _ paint: (String, Terminal.Colour) -> String)
        -> String
    {
        guard !health.problems.isEmpty else {
            let transition = health.transitions.first
            return paint("no problems", .green)
                + (transition.map { "; not settled yet: \($0.sentence)" } ?? "")
        }
        let entries = health.problems.map { problem in
            let age = Formatting.time(
                seconds: Int64(Loop.wallClock.since(problem.since).nanoseconds / 1_000_000_000))
            return
                "\(problem.label(paint)) \(problem.sentence)\n  for \(age); next: \(problem.command)"
        }
        return (entries + [health.problems.summary]).joined(separator: "\n")
    }
}

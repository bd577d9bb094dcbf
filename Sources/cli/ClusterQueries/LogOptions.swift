package import ArgumentParser
internal import Base
internal import CommandBase
internal import Compose
internal import EventLoop
internal import Logs
internal import Tickets
internal import Wire

/// The options of the commands that show the logs of units.
package struct LogOptions: ParsableArguments {
    @OptionGroup package var selection: LogSelection
    @Flag(name: .shortAndLong, help: "Show the time of each line.") package var timestamps = false
    @Flag(help: "Also show what systemd and podman have written.") package var system = false
    package init() {}
}

/// The options that choose among the lines of any log.
package struct LogSelection: ParsableArguments {
    @Flag(
        name: .shortAndLong, help: "Keep printing new lines, also through deployments and reboots.")
    package var follow = false
    @Option(
        name: [.customShort("n"), .long, .customLong("lines")],
        help: ArgumentHelp(
            "The number of recent lines (of a service: of each replica), or 'all', which is the "
                + "default with --since, --until or --grep.", valueName: "lines"))
    package var tail: String?
    @Option(
        help: ArgumentHelp(
            "Show the lines since then: a duration such as 1h30m or 2d, or a time such as "
                + "2026-11-21T05:40:00Z.", valueName: "time"))
    package var since: String?
    @Option(help: ArgumentHelp("Show the lines before then.", valueName: "time"))
    package var until: String?
    @Option(
        help: ArgumentHelp(
            "Show the lines that match this regular expression. One without capitals ignores case.",
            valueName: "pattern"))
    package var grep: String?
    @Option(help: "Read only the logs on this machine.") package var machine: String?
    package init() {}

    func ticket(defaultLines: UInt32, _ session: CommandContext) throws(CommandError) -> CallTicket
    {
        let (start, end) = (try time(since, "--since"), try time(until, "--until"))
        guard until == nil || start < end else { throw .usage("--until must be after --since") }
        let isSearch = since ?? until ?? grep != nil
        let ticket = CallTicket(
            lines: try lines(session) ?? (isSearch ? Logs::Limits.allLines : defaultLines),
            follow: follow && (until == nil || end > Loop.wallClock.nanoseconds / 1_000),
            sinceUs: start, json: session.isJSON,
            journal: JournalRequest(untilUs: end, pattern: grep ?? ""))
        do { _ = try LogFilter(ticket) } catch {
            throw .usage("invalid --grep \(Formatting.quoted(Array((grep ?? "").utf8))): \(error)")
        }
        return ticket
    }

    private func lines(_ session: CommandContext) throws(CommandError) -> UInt32? {
        guard let tail else { return nil }
        guard tail != "all" else { return Logs::Limits.allLines }
        guard let count = UInt64(tail) else {
            throw .usage("invalid --tail '\(tail.printable)': expected a number or 'all'")
        }
        if count > Tickets::Limits.lines {
            session.note(
                "showing at most \(Tickets::Limits.lines) lines of each replica; 'all' shows more")
        }
        return UInt32(min(count, UInt64(Tickets::Limits.lines)))
    }

    /// In microseconds since 1970; 0 without a text.
    private func time(_ text: String?, _ option: String) throws(CommandError) -> UInt64 {
        guard let text else { return 0 }
        guard let time = ComposeTime.microseconds(text, now: Loop.wallClock.nanoseconds / 1_000)
        else {
            throw .usage(
                "invalid \(option) '\(text.printable)': expected a duration such as 10m, or a time "
                    + "such as 2026-11-21T05:40:00Z")
        }
        return time
    }
}

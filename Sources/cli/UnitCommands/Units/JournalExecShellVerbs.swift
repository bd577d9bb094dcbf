package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
package import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Logs
internal import Records
internal import Tickets
internal import UnitFiles
internal import UserOperations
internal import Wire

package struct UnitJournalVerb: Verb {
    package static let examples = [
        Example("Show the most recent logs of a unit", "martlet unit journal web.service"),
        Example("Follow the logs", "martlet unit journal -f web.service"),
        Example(
            "Show the logs of all instances of a template",
            "martlet unit journal --lines 100 worker@.service"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "journal", "Show a unit's journal, with systemd's lines, from all machines.",
            more: """
                It shows the last 10 lines of each instance, also of those that have moved or are \
                gone. With --json, each entry is one object with the journal's fields.
                """)
    }
    @Argument(help: "The name of the unit or template.") package var unit: String
    @OptionGroup package var options: LogOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let printer = try JournalPrinter(options, .journal, session)
        let scope = try session.scope(of: [try session.unitName(unit)])
        let view = try session.clusterSnapshot(of: scope, with: JournalPrinter.kinds)
        let sources = try UnitLookup.forms(of: unit, session).map(LogSource.unit)
        guard try !printer.print(sources, view, in: scope) else { return }
        _ = try session.resolveUnit(unit, view)
    }
}

/// The options that `unit exec` and `machine shell` share.
package struct TTYOptions: ParsableArguments {
    @Flag(name: .customLong("no-tty"), help: "Do not allocate a TTY, even on a terminal.")
    package var noTTY = false
    /// A hidden alias of `--no-tty`.
    @Flag(help: .private) package var noTerminal = false
    package init() {}

    var isAllowed: Bool { !noTTY && !noTerminal }
}

package struct UnitExecVerb: Verb {
    package static let examples = [
        Example("Open a shell in a unit", "martlet unit exec web.service"),
        Example("Run one command", "martlet unit exec web.service -- ls -l /var/lib/web"),
        Example(
            "Run a command with a file as its input",
            "martlet unit exec db.service -- psql <dump.sql"),
        Example(
            "Run a command outside the unit's container",
            "martlet unit exec web.service --on-host -- podman top web"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "exec", "Run a command inside a running unit.",
            more: """
                The command runs in the unit's cgroup and namespaces, with the unit's user and \
                environment and no additional privileges. The unit's system call filter does not \
                apply to it. If the unit runs a container, the command runs in the container, \
                with the container's user and system call filter.

                With --on-host it runs beside the container's runtime instead, which needs the \
                permission for 'martlet machine shell'. So does podman, docker, rkt, crun or runc \
                without the flag, if the container lacks that program and the unit is not a \
                Quadlet file.

                martlet exits with the command's exit code. If standard input and output are a \
                terminal, a TTY is allocated; press Ctrl-] three times to disconnect.
                """)
    }
    @Argument(help: "The name of the unit.") package var unit: String
    @Option(help: "The machine to use if the unit runs on several.") package var machine: String?
    @Flag(help: "Run the command outside the unit's container, with the host's files.")
    package var onHost = false
    @OptionGroup package var tty: TTYOptions
    @Argument(parsing: .postTerminator, help: "The command to run, after '--'. Default: a shell.")
    package var command: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot()
        let named = try session.resolveUnit(unit, view)
        let instances = UnitLookup.instances(of: named, in: view)
        guard instances.count == 1, let name = instances.first else {
            throw .failed(named.adviceToNameInstance)
        }
        let running = view.currentLocations(name.description).filter {
            $0.report?.active == "active"
        }
        .map(\.machine)
        guard let place = machine ?? running.first else {
            throw .failed("'\(name)' is not running. Try 'martlet unit why \(name)'")
        }
        guard running.contains(place) else {
            throw .failed(
                "'\(name)' is not running on '\(place)'. Try 'martlet unit status \(name)'")
        }
        guard machine != nil || running.count == 1 else {
            throw .usage(
                "'\(name)' runs on \(running.joined(separator: ", ")): choose one with --machine")
        }
        let isOnHost = onHost ? true : try isMeantForHost(name, on: place, view, session)
        let what = "run a command " + (isOnHost ? "on the host of '\(name)'" : "in '\(name)'")
        let remote = try RemoteCommand(session, what, on: place, view, wantsTerminal: tty.isAllowed)
        try remote.run(isOnHost ? .execOnHost(name) : .exec(name), command)
    }

    /// Runs the command's `ContainerToolProbe`, if it has one, and announces a change of place.
    private func isMeantForHost(
        _ name: UnitName, on machine: String, _ state: ClusterView, _ session: CommandContext
    ) throws(CommandError) -> Bool {
        guard let text = state.desiredState(of: name.description)?.text,
            let probe = ContainerToolProbe(command, in: name, UnitFile(text))
        else { return false }
        var errors: [UInt8] = []
        var outcome: Result<UInt32, ClientFailure>?
        let call = TicketedCall(
            try session.client(), to: try CommandError.mapping(state.agentAddress(of: machine)),
            .exec(name),
            on: machine, CallTicket(arguments: probe.arguments),
            onOutput: { errors += $0.errors.prefix(Limits.probeOutput - errors.count) },
            then: { outcome = $0 })
        defer { call.cancel() }
        _ = session.loop.run(for: Limits.probe) { outcome != nil }
        // If the probe could not run, the command itself reports why.
        guard case .success(let code)? = outcome,
            probe.isMissing(code: code, errors: String(decoding: errors, as: UTF8.self))
        else { return false }
        session.note(
            "the container of '\(name)' has no '\(command[0].printable)': running it on the host, "
                + "as --on-host does")
        return true
    }
}

package struct MachineShellVerb: Verb {
    package static let examples = [
        Example("Open a shell on a machine", "martlet machine shell m1"),
        Example("Run one command", "martlet machine shell m1 -- df -h"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "shell", "Run a shell or a command on a machine, as root.",
            more: """
                The machine's martlet-scheduler runs the command, so you need no account there. \
                The store authorizes the call ('martlet role grant ROLE --machine-access shell') and \
                records it in its audit log. A scheduler started with --user runs the command as \
                its own user. On a terminal, press Ctrl-] three times to disconnect.
                """)
    }
    @Argument(help: "The name of the machine.") package var machine: String
    @OptionGroup package var tty: TTYOptions
    @Argument(parsing: .postTerminator, help: "The command to run, after '--'. Default: a shell.")
    package var command: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot(of: nil)
        let machine = try session.resolveMachine(machine, view)
        let remote = try RemoteCommand(
            session, "run a command on '\(machine)'", on: machine, view,
            wantsTerminal: tty.isAllowed)
        try remote.run(.shell, command)
    }
}

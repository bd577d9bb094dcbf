internal import CSystemd

extension SystemdBus {
    /// A command that systemd runs once as a transient service, for an exec session. It is not a
    /// child of this process, so this process's sandbox and limits do not apply to it.
    package struct TransientCommand: Equatable, Sendable {
        /// What the command's standard input, output and error are connected to.
        package enum StandardStreams: Equatable, Sendable {
            /// The path of a terminal, such as "/dev/pts/7".
            case terminal(String)
            case pipes(input: Int32, output: Int32, errors: Int32)
        }

        /// The unit's name, including ".service".
        package var unit: String
        package var command: [String]
        package var environment: [String]
        package var streams: StandardStreams
        /// Nil: the default user of this systemd instance.
        package var user: String?

        package init(
            _ unit: String, _ command: [String], environment: [String] = [],
            streams line: StandardStreams,
            user: String? = nil
        ) {
            self.unit = unit
            self.command = command
            self.environment = environment
            self.streams = line
            self.user = user
        }
    }

    /// How a transient command's main process ended, in the terms of waitid(2).
    package struct ExitStatus: Equatable, Sendable {
        /// 1: exited; 2 and 3: killed by a signal; 0: never started.
        package var code: Int32
        package var status: Int32
    }

    /// Starts the command. `then` receives an error if systemd rejects it; `onUnit` reports its
    /// state.
    package func start(_ command: TransientCommand, then: @escaping (String?) -> Void) {
        launch(command.unit, command.properties, then: then)
    }

    /// Reads how the unit's main process ended.
    package func exitStatus(of unit: String, then: @escaping (ExitStatus) -> Void) {
        var status = ExitStatus(code: 0, status: 0)
        get(unit, "ExecMainCode") { status.code = Int32(truncatingIfNeeded: $0.number("i") ?? 0) }
        get(unit, "ExecMainStatus") {
            status.status = Int32(truncatingIfNeeded: $0.number("i") ?? 0)
            then(status)
        }
    }

    /// Reads a service's main PID and cgroup; nil if it has no main process.
    package func mainProcess(
        of unit: String, then: @escaping ((process: Int32, group: String)?) -> Void
    ) {
        var process: Int32 = 0
        get(unit, "MainPID") { process = Int32(truncatingIfNeeded: $0.number("u") ?? 0) }
        group(of: unit) { group in then(process > 0 ? group.map { (process, $0) } : nil) }
    }

    /// Sends a signal to the unit's main process.
    package func signal(_ unit: String, _ number: Int32) {
        ask(
            SystemdBus.root, "\(SystemdBus.manager).Manager", "KillUnit", [unit, "main"],
            more: { builder in
                builder.add(number)
                return builder.status
            }, then: { _ in })
    }

    /// Drops this connection's reference, so that systemd can unload the unit.
    package func unref(_ unit: String) {
        ask(SystemdBus.root, "\(SystemdBus.manager).Manager", "UnrefUnit", [unit]) { _ in }
    }

    private func get(_ unit: String, _ property: String, then: @escaping (Reply) -> Void) {
        ask(
            SystemdBus.path(of: unit), "org.freedesktop.DBus.Properties", "Get",
            ["\(SystemdBus.manager).Service", property], then: then)
    }
}

extension SystemdBus.TransientCommand {
    /// The time between SIGTERM and SIGKILL, in microseconds.
    private static let stopTimeout: UInt64 = 5_000_000

    fileprivate var properties: [SystemdBus.Property] {
        var all: [SystemdBus.Property] = [
            .init("Description", .text("Martlet exec session")),
            .init("Type", .text("exec")),
            // Keep the unit loaded until its exit status has been read.
            .init("AddRef", .flag(true)),
            .init("CollectMode", .text("inactive-or-failed")),
            .init("SendSIGHUP", .flag(true)),
            .init("TimeoutStopUSec", .number(Self.stopTimeout)),
            .init("Environment", .texts(environment)),
            .init("ExecStart", .command(command, mayFail: false)),
        ]
        if let user {
            all += [.init("User", .text(user)), .init("WorkingDirectory", .text("-~"))]
        }
        return all + streamProperties
    }

    private var streamProperties: [SystemdBus.Property] {
        let names = ["StandardInput", "StandardOutput", "StandardError"]
        switch streams {
        case .terminal(let path):
            return names.map { .init($0, .text("tty")) } + [.init("TTYPath", .text(path))]
        case .pipes(let input, let output, let errors):
            return zip(names, [input, output, errors]).map {
                .init($0 + "FileDescriptor", .descriptor($1))
            }
        }
    }
}

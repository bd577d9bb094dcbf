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

    /// Queues the start of the command. The unit stays loaded until `unref`, so that its exit status
    /// can be read; `onUnit` reports its state.
    package func start(_ command: TransientCommand, then: @escaping Completion<Void>) {
        call(
            "StartTransientUnit", [command.unit, "replace"],
            more: { builder in
                builder.array("(sv)") {
                    for property in command.properties { builder.write(property) }
                }
                builder.array("(sa(sv))") {}
            }, read: { _ in () }, then: then)
    }

    /// Sends a signal to the unit's main process.
    package func signal(_ unit: String, _ number: Int32, then: @escaping Completion<Void>) {
        call("KillUnit", [unit, "main"], more: { $0.add(number) }, read: { _ in () }, then: then)
    }

    /// Drops this connection's reference, so that systemd can unload the unit. If that fails, the
    /// reference ends with the connection.
    package func unref(_ unit: String) {
        call("UnrefUnit", [unit], read: { _ in () }, then: { _ in })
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
            .init("ExecStartEx", .command(command)),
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

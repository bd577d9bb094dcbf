internal import CSystemd

extension SystemdBus {
    /// A command that systemd runs once as a transient service, for an exec session. It is not a
    /// child of this process, so this process's sandbox and limits do not apply to it.
    package struct Guest: Equatable, Sendable {
        /// What the command's standard input, output and error are connected to.
        package enum Line: Equatable, Sendable {
            /// The path of a terminal, such as "/dev/pts/7".
            case terminal(String)
            case pipes(input: Int32, output: Int32, errors: Int32)
        }

        /// The unit's name, including ".service".
        package var unit: String
        package var command: [String]
        package var environment: [String]
        package var line: Line
        /// Nil: the default user of this systemd instance.
        package var user: String?

        package init(
            _ unit: String, _ command: [String], environment: [String] = [], line: Line,
            user: String? = nil
        ) {
            self.unit = unit
            self.command = command
            self.environment = environment
            self.line = line
            self.user = user
        }
    }

    /// How a transient command's main process ended, in the terms of waitid(2).
    package struct Leave: Equatable, Sendable {
        /// 1: exited; 2 and 3: killed by a signal; 0: never started.
        package var how: Int32
        package var status: Int32
    }

    /// Starts the command. `then` receives an error if systemd rejects it; `onUnit` reports its
    /// state.
    package func begin(_ guest: Guest, then: @escaping (String?) -> Void) {
        launch(guest.unit, guest.properties, then: then)
    }

    /// Reads how the unit's main process ended.
    package func leave(of unit: String, then: @escaping (Leave) -> Void) {
        var leave = Leave(how: 0, status: 0)
        get(unit, "ExecMainCode") { leave.how = Int32(truncatingIfNeeded: $0.number("i") ?? 0) }
        get(unit, "ExecMainStatus") {
            leave.status = Int32(truncatingIfNeeded: $0.number("i") ?? 0)
            then(leave)
        }
    }

    /// Reads a service's main PID and cgroup; nil if it has no main process.
    package func home(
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
            more: { letter in
                letter.add(number)
                return letter.status
            }, then: { _ in })
    }

    /// Drops this connection's reference, so that systemd can unload the unit.
    package func forget(_ unit: String) {
        ask(SystemdBus.root, "\(SystemdBus.manager).Manager", "UnrefUnit", [unit]) { _ in }
    }

    private func get(_ unit: String, _ property: String, then: @escaping (Reply) -> Void) {
        ask(
            SystemdBus.path(of: unit), "org.freedesktop.DBus.Properties", "Get",
            ["\(SystemdBus.manager).Service", property], then: then)
    }
}

extension SystemdBus.Guest {
    /// The time between SIGTERM and SIGKILL, in microseconds.
    private static let patience: UInt64 = 5_000_000

    fileprivate var properties: [SystemdBus.Property] {
        var all: [SystemdBus.Property] = [
            .init("Description", .text("Martlet exec session")),
            .init("Type", .text("exec")),
            // Keep the unit loaded until its exit status has been read.
            .init("AddRef", .flag(true)),
            .init("CollectMode", .text("inactive-or-failed")),
            .init("SendSIGHUP", .flag(true)),
            .init("TimeoutStopUSec", .number(Self.patience)),
            .init("Environment", .texts(environment)),
            .init("ExecStart", .command(command, mayFail: false)),
        ]
        if let user {
            all += [.init("User", .text(user)), .init("WorkingDirectory", .text("-~"))]
        }
        return all + standing
    }

    private var standing: [SystemdBus.Property] {
        let names = ["StandardInput", "StandardOutput", "StandardError"]
        switch line {
        case .terminal(let path):
            return names.map { .init($0, .text("tty")) } + [.init("TTYPath", .text(path))]
        case .pipes(let input, let output, let errors):
            return zip(names, [input, output, errors]).map {
                .init($0 + "FileDescriptor", .descriptor($1))
            }
        }
    }
}

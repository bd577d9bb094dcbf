internal import CSystemd

extension SystemdBus {
    /// A command that systemd runs once for somebody who waits for it, as a service that nobody has written
    /// down. It is no child of ours, so none of our own limits hold for it.
    package struct Guest: Equatable, Sendable {
        /// What stands behind its first three descriptors.
        package enum Line: Equatable, Sendable {
            /// As in "/dev/pts/7".
            case terminal(String)
            case pipes(input: Int32, output: Int32, errors: Int32)
        }

        /// With ".service".
        package var unit: String
        package var command: [String]
        package var environment: [String]
        package var line: Line
        /// Nil: who runs the units of this systemd.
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

    /// What is known of a guest's process, as waitid(2) has it.
    package struct Leave: Equatable, Sendable {
        /// 1: it ended by itself; 2 and 3: by a signal; 0: it never began.
        package var how: Int32
        package var status: Int32
    }

    /// `then` hears why systemd does not take it. How it fares is told by `onUnit`.
    package func begin(_ guest: Guest, then: @escaping (String?) -> Void) {
        launch(guest.unit, guest.properties, then: then)
    }

    /// How its process ended.
    package func leave(of unit: String, then: @escaping (Leave) -> Void) {
        var leave = Leave(how: 0, status: 0)
        get(unit, "ExecMainCode") { leave.how = Int32(truncatingIfNeeded: $0.number("i") ?? 0) }
        get(unit, "ExecMainStatus") {
            leave.status = Int32(truncatingIfNeeded: $0.number("i") ?? 0)
            then(leave)
        }
    }

    /// The process that a service is, and where its cgroup is; nil when it has none.
    package func home(
        of unit: String, then: @escaping ((process: Int32, group: String)?) -> Void
    ) {
        var process: Int32 = 0
        get(unit, "MainPID") { process = Int32(truncatingIfNeeded: $0.number("u") ?? 0) }
        group(of: unit) { group in then(process > 0 ? group.map { (process, $0) } : nil) }
    }

    /// To its process.
    package func signal(_ unit: String, _ number: Int32) {
        ask(
            SystemdBus.root, "\(SystemdBus.manager).Manager", "KillUnit", [unit, "main"],
            more: { letter in
                letter.add(number)
                return letter.status
            }, then: { _ in })
    }

    /// Nobody asks about it any more.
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
    /// How long it may take to end when it was asked to, in microseconds.
    private static let patience: UInt64 = 5_000_000

    fileprivate var properties: [SystemdBus.Property] {
        var all: [SystemdBus.Property] = [
            .init("Description", .text("A command for somebody who waits")),
            .init("Type", .text("exec")),
            // It stays known until it was asked how it went.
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

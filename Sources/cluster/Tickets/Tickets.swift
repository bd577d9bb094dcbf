/// Single-use tickets that authorize reading logs, running a command in a unit, or opening a shell
/// on a machine.
///
/// A machine has no user database. A client writes a ticket to the store, which checks its
/// permission for that key, and presents the ticket to the machine. The machine reads the ticket,
/// deletes it, and does only what its key names. proto/machine.proto describes the protocol.
///
/// - `Ticket` is a ticket's key: its purpose, its machine and a random ID.
/// - `ContainerToolProbe` finds the commands that are meant for the host of a unit's container.
/// - `ContainerProcess` describes a command in a container, and `FileCopy` where a copy goes.
/// - `ProjectCall` and `PullTicket` check the arguments of the commands that run with a machine's rights.
/// - `DetachSequence` detects the key sequence that leaves an unresponsive terminal.
///
/// Invariants:
/// - What a ticket permits is in its key, which the store authorizes. Its value holds only the
///   secret and the parameters.
/// - No part of a ticket is interpreted by a shell, or as an option of another program, unless that
///   is the requested command.
///
/// Imports: `UnitFiles`, `Wire`, `Base`. Never: sockets, store connections, user identities.
package import Base
package import UnitFiles
package import Wire

/// Where a ticket lies, and so what it is for.
package struct Ticket: Equatable, Sendable {
    /// The shell command with which a member backs up. Without HOME it reads the machine's config file,
    /// and not one of root's own.
    package static let backupCommand = ["env", "-u", "HOME", "martlet", "backup", "run"]

    /// What is done with a unit's container. The one argument is a path, or the port for `connect`.
    package enum ContainerAction: String, Sendable {
        /// Starts the container of a `martlet compose run`, with the session's input and output.
        case attach
        /// Prints a `PathKind`.
        case stat
        /// Prints a tar archive.
        case read
        /// Unpacks a tar archive into a directory.
        case write
        /// Relays the session's input and output to a TCP port. A plain unit takes this too.
        case connect
    }

    package enum Purpose: Equatable, Sendable {
        case journal(UnitName)
        /// The key lies among those of the namespace's `journal`.
        case namespaceJournal(String)
        case exec(UnitName)
        case shell
        /// A command beside a unit's main process, outside its container. The container's runtime
        /// usually runs as root, so the key lies among those of `shell`.
        case execOnHost(UnitName)
        /// A pull of an image into this namespace, which may be empty. The key lies among those of the
        /// namespace's `exec`.
        case pull(String)
        /// A `ProjectCall` for this namespace.
        case project(String)
        /// The key lies among those of `exec`.
        case container(UnitName, ContainerAction)

        /// The parts of the key before the ID.
        fileprivate func keyParts(on machine: String) -> [String] {
            switch self {
            case .journal(let unit): ["journal", unit.description, machine]
            case .namespaceJournal(let namespace): ["journal", "\(namespace):", machine]
            case .exec(let unit): ["exec", unit.description, machine]
            case .shell: ["shell", machine]
            case .execOnHost(let unit): ["shell", machine, unit.description]
            case .pull(let namespace): ["exec", "\(namespace):", machine]
            case .project(let namespace): ["project", "\(namespace):", machine]
            case .container(let unit, let action):
                ["exec", unit.description, machine, action.rawValue]
            }
        }
    }

    package var purpose: Purpose
    package var machine: String
    package var id: String

    /// With an id from two numbers that nobody can guess.
    package init(_ purpose: Purpose, on machine: String, _ one: UInt64, _ other: UInt64) {
        self.purpose = purpose
        self.machine = machine
        id = Hex.id(one) + Hex.id(other)
    }

    package init?(key: [UInt8]) {
        guard key.starts(with: SystemKeys.tickets), key.count <= Limits.key,
            let path = String(validating: key.dropFirst(SystemKeys.tickets.count), as: UTF8.self)
        else { return nil }
        let words = path.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard words.count >= 3, !words.contains("") else { return nil }
        let unit = { (word: String) in
            (try? UnitName(word)).flatMap { $0.description == word ? $0 : nil }
        }
        let namespace = unit(words[1] + "a.service")?.namespace.flatMap {
            $0 + ":" == words[1] ? $0 : nil
        }
        let found: Purpose? =
            switch (words[0], words.count) {
            case ("journal", 4) where words[1].hasSuffix(":"):
                namespace.map { .namespaceJournal(String($0)) }
            case ("journal", 4): unit(words[1]).map(Purpose.journal)
            case ("exec", 4) where words[1] == ":": .pull("")
            case ("exec", 4) where words[1].hasSuffix(":"):
                namespace.map { .pull(String($0)) }
            case ("exec", 4): unit(words[1]).map(Purpose.exec)
            case ("exec", 5):
                ContainerAction(rawValue: words[3]).flatMap { action in
                    unit(words[1]).map { Purpose.container($0, action) }
                }
            case ("project", 4): namespace.map { .project(String($0)) }
            case ("shell", 3): .shell
            case ("shell", 4): unit(words[2]).map(Purpose.execOnHost)
            default: nil
            }
        guard let found else { return nil }
        purpose = found
        machine = words[words[0] == "shell" ? 1 : 2]
        id = words[words.count - 1]
    }

    package var key: [UInt8] {
        let path = (purpose.keyParts(on: machine) + [id]).joined(separator: "/")
        return SystemKeys.tickets + Array(path.utf8)
    }
}

extension CallTicket {
    /// Takes as long for a wrong secret as for the right one.
    package func opens(with shown: [UInt8]) -> Bool {
        guard secret.count >= Limits.secret, shown.count == secret.count else { return false }
        var difference: UInt8 = 0
        for index in secret.indices { difference |= secret[index] ^ shown[index] }
        return difference == 0
    }

    /// Takes out what may have a password, and returns it as `MachineCallRequest.command`. The store
    /// keeps the rest in its history. `salt` is random, so that the digest cannot be guessed from.
    package mutating func takeCommand(salt: [UInt8], digest: ([UInt8]) -> String) -> [UInt8] {
        let command = CallTicket(secret: salt, arguments: arguments, environment: environment)
            .encoded
        (arguments, environment, commandDigest) = ([], [], digest(command))
        return command
    }

    /// Nil unless that is the command which was taken out of it.
    package func completed(by command: [UInt8], digest: ([UInt8]) -> String) -> CallTicket? {
        guard !commandDigest.isEmpty else { return self }
        guard digest(command) == commandDigest, let parts = try? CallTicket(decoding: command.span)
        else { return nil }
        var whole = self
        (whole.arguments, whole.environment) = (parts.arguments, parts.environment)
        return whole
    }

    /// What is wrong with the command, if anything.
    package var fault: String? {
        if arguments.count > Limits.arguments {
            return "the command has more than \(Limits.arguments) arguments"
        }
        let words = arguments + environment + [user, directory]
        if words.reduce(0, { $0 + $1.utf8.count }) > Limits.command {
            return "the command is longer than \(Limits.command) bytes"
        }
        if arguments.first?.isEmpty == true { return "the command name is empty" }
        if words.contains(where: { $0.utf8.contains(0) }) {
            return "an argument of the command contains a NUL byte"
        }
        guard directory.isEmpty || directory.hasPrefix("/") else {
            return "the working directory must be an absolute path"
        }
        if environment.contains(where: { $0.hasPrefix("=") || !$0.utf8.contains(0x3D) }) {
            return "a variable is not of the form NAME=VALUE"
        }
        let isProper = terminal.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F && $0 != 0x3D }
        guard isProper, terminal.utf8.count <= Limits.terminal else {
            return "invalid terminal type (TERM)"
        }
        return nil
    }

    /// What journalctl is asked for a client of an earlier release, about a unit of the machine or of a
    /// user.
    package func journal(of unit: UnitName, isUsers: Bool) -> [String] {
        var words = [
            "--quiet", "--no-pager", "--lines=\(min(lines, Limits.lines))",
            "--output=\(json ? "json" : "short")",
            "\(isUsers ? "--user-unit" : "--unit")=\(unit)",
        ]
        if follow { words.append("--follow") }
        if sinceUs > 0 {
            let rest = String(sinceUs % 1_000_000)
            let zeros = String(repeating: "0", count: 6 - rest.utf8.count)
            words.append("--since=@\(sinceUs / 1_000_000).\(zeros)\(rest)")
        }
        return words
    }
}

/// Detects Ctrl-] typed three times within one second, which detaches from a terminal even if the
/// remote side does not respond.
package struct DetachSequence: Equatable, Sendable {
    private var first = Instant.zero
    private var count = 0

    package init() {}

    package static let key: UInt8 = 0x1D

    /// Feeds typed bytes, and returns true if they complete the sequence.
    package mutating func feed(_ typed: [UInt8], at now: Instant) -> Bool {
        for key in typed {
            guard key == DetachSequence.key else {
                count = 0
                continue
            }
            if count == 0 || now.since(first) > Limits.detachment {
                first = now
                count = 0
            }
            count += 1
            if count == 3 { return true }
        }
        return false
    }
}

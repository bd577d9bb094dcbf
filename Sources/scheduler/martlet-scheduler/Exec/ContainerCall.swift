import Containers
import Daemon
import Glibc
import Tickets

/// Carries out a ticket's `ContainerAction`, as the command of an exec session.
///
/// podman packs and unpacks the archives itself, so the image needs neither tar nor a shell.
enum ContainerCall {
    /// Returns the exit code.
    static func run(_ action: Ticket.ContainerAction, _ target: ExecTarget) -> Int32 {
        guard action != .attach else { return OneOffClient(supervisor: target.process).run() }
        guard let container = target.container else {
            return ExecTarget.fail("the unit has no running container", 1)
        }
        // A path that begins with a slash is no option, and names no other container.
        let path = "/" + target.command[0].drop { $0 == "/" }
        let place = "\(container.id):\(path)"
        switch action {
        case .read: return copy([place, "-"])
        case .write: return copy(["--archive=false", "-", place])
        case .stat, .attach:
            do {
                let kind = try container.kind(of: path)
                try FileDescriptor(borrowing: 1).writeAll(Array(kind.rawValue.utf8))
                return 0
            } catch {
                return ExecTarget.fail("cannot look at '\(path)': \(error)", 1)
            }
        }
    }

    private static func copy(_ words: [String]) -> Int32 {
        // podman keeps its input in a file, and /tmp is in memory.
        unsafe _ = setenv("TMPDIR", "/var/tmp", 1)
        unsafe ProcessFacts.withStrings([ContainerPaths.podman, "cp"] + words) {
            unsafe _ = execv($0[0]!, $0)
        }
        return ExecTarget.printError("cannot run podman", 126)
    }
}

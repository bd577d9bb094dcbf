import Containers
import Daemon
import Glibc
import Tickets
import VolumeFiles

/// Carries out a ticket's `ContainerAction`, as the command of an exec session.
///
/// The machine's programs pack and unpack the archives, so the image needs neither tar nor a shell.
enum ContainerCall {
    /// Returns the exit code.
    static func run(_ action: Ticket.ContainerAction, _ target: ExecTarget) -> Int32 {
        guard action != .attach else { return OneOffClient(supervisor: target.process).run() }
        guard action != .connect else { return PortRelay.run(to: target.command[0], of: target) }
        guard let container = target.container else {
            return ExecTarget.fail("the unit has no running container", 1)
        }
        // A path that begins with a slash is no option, and names no other container.
        let path = "/" + target.command[0].drop { $0 == "/" }
        switch action {
        case .read:
            do { return try replace(by: packing(path, of: container)) } catch {
                return ExecTarget.fail("cannot read '\(path)': \(error)", 1)
            }
        case .write:
            do {
                let command = try unpacking(at: path, of: container)
                return Census.excusing(container.mountSources) { wait(for: command) }
            } catch {
                return ExecTarget.fail("cannot write to '\(path)': \(error)", 1)
            }
        case .stat, .attach, .connect:
            do {
                let kind = try container.kind(of: path)
                try FileDescriptor(borrowing: 1).writeAll(Array(kind.rawValue.utf8))
                return 0
            } catch {
                return ExecTarget.fail("cannot look at '\(path)': \(error)", 1)
            }
        }
    }

    /// podman writes as the machine's root, which an ID-mapped volume refuses. So a container with a
    /// user namespace gets tar as its own root. A link may lead that to the machine's files, which are
    /// read-only for it.
    private static func unpacking(at path: String, of container: UnitContainer) throws -> [String] {
        let process = try container.process()
        guard !ExecTarget.isSame("user", process) else {
            // podman keeps its input in a file, and /tmp is in memory.
            unsafe _ = setenv("TMPDIR", "/var/tmp", 1)
            return [ContainerPaths.podman, "cp", "--archive=false", "-", "\(container.id):\(path)"]
        }
        _ = try container.enterDirectory(of: path, isDirectory: true)
        unsafe _ = setenv("PWD", "/proc/self/cwd", 1)
        let script = """
            mount -o remount,bind,ro=recursive / && nsenter --user --target="$0" \
                tar --extract --file=- --numeric-owner --no-overwrite-dir || exit
            [ -d "/proc/$0" ] || { echo 'the container was stopped meanwhile' >&2; exit 1; }
            """
        return ["/usr/bin/unshare", "--mount", "sh", "-c", script, "\(process)"]
    }

    private static func wait(for command: [String]) -> Int32 {
        let signals = SignalQueue([SIGCHLD])
        let child = signals.spawn(command)
        guard child > 0 else { return ExecTarget.printError("cannot run '\(command[0])'", 126) }
        while true {
            if let code = signals.exitCode(of: child) { return code }
            _ = signals.next(milliseconds: 1_000)
        }
    }

    /// tar's exit code 1 only says that a file has changed while it was read. A container that has
    /// stopped has lost its mounts, so the archive may lack any file.
    private static let script = """
        tar "$@" || [ $? = 1 ] || exit 1
        [ -d "/proc/$0" ] || { echo 'the container was stopped meanwhile' >&2; exit 1; }
        """

    /// podman would give every file to the container's user, so that a backup lost its owners. tar
    /// follows no link.
    private static func packing(_ path: String, of container: UnitContainer) throws -> [String] {
        let (isDirectory, process) = (
            try container.kind(of: path) == .directory, try container.process()
        )
        let real = try container.enterDirectory(of: path, isDirectory: isDirectory)
        let source = isDirectory ? "." : String(real.split(separator: "/").last ?? "")
        let name = path.split(separator: "/").last.flatMap { $0 == ".." ? nil : String($0) }
        let skipped = real == "/" ? ["dev", "proc", "sys"].map { "--exclude=./\($0)/*" } : []
        // The directory is in another mount namespace, so the shell would warn that it has no path.
        unsafe _ = setenv("PWD", "/proc/self/cwd", 1)
        return
            (ExecTarget.isSame("user", process)
            ? [] : ["nsenter", "--user", "--target=\(process)"])
            + ["sh", "-c", script, "\(process)", "--warning=no-file-ignored"] + skipped
            + (try CopyArchive.arguments(
                source, isDirectory: isDirectory, as: name ?? ".", followsLink: false,
                keepsOwners: true))
    }

    /// Returns only if the program cannot run.
    private static func replace(by command: [String]) -> Int32 {
        unsafe ProcessFacts.withStrings(command) { unsafe _ = execvp($0[0]!, $0) }
        return ExecTarget.printError("cannot run '\(command[0])'", 126)
    }
}

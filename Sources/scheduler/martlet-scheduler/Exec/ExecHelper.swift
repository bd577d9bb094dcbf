import CLinux
import Daemon
import Glibc

/// Executes a command inside a unit: in its cgroup and namespaces, as its user, with its
/// environment and its capability bounding set. The unit's system call filter does not apply.
struct ExecHelper {
    static let argument = "visit"

    private let target: ExecTarget

    init(_ target: ExecTarget) { self.target = target }

    /// Returns only on failure, with the exit code.
    func run() -> Int32 {
        let procDirectory = unsafe open(
            "/proc/\(target.process)", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        let process = martlet_process(target.process)
        guard procDirectory >= 0, process >= 0 else {
            return ExecTarget.printError("cannot find the unit's main process", 126)
        }
        let folder = unsafe openat(procDirectory, "cwd", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        let environment = ExecTarget.read("environ", in: procDirectory)
        guard ExecTarget.write("0", to: target.cgroup + "/cgroup.procs") else {
            return ExecTarget.printError("cannot join the unit's cgroup", 126)
        }
        let kinds = target.namespacesToJoin
        if kinds != 0, martlet_join(process, kinds) != 0 {
            return ExecTarget.printError("cannot join the unit's namespaces", 126)
        }
        // Read after joining, so that the IDs are those of the unit's user namespace.
        let facts = ProcessCredentials(
            String(decoding: ExecTarget.read("status", in: procDirectory), as: UTF8.self))
        if folder < 0 || fchdir(folder) != 0 { unsafe _ = chdir("/") }
        if target.hasTerminal { _ = fchown(0, facts.user, gid_t.max) }
        let status = unsafe martlet_become(
            facts.user, facts.group, facts.groups, facts.groups.count, facts.capabilities,
            facts.noNewPrivileges ? 1 : 0)
        guard status == 0 else {
            return ExecTarget.printError("cannot switch to the unit's user", 126)
        }
        adoptEnvironment(environment)
        unsafe ProcessFacts.withStrings(target.command) { unsafe _ = execvp($0[0]!, $0) }
        return ExecTarget.printError(
            "cannot run '\(target.command[0])'", errno == ENOENT ? 127 : 126)
    }

    private func adoptEnvironment(_ environment: [UInt8]) {
        let terminal = unsafe getenv("TERM").map { unsafe String(cString: $0) }
        clearenv()
        unsafe _ = setenv("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", 1)
        for word in environment.split(separator: 0) {
            let halves = word.split(
                separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false
            )
            .map { String(decoding: $0, as: UTF8.self) }
            // Skip the variables that are private between the unit and systemd.
            guard halves.count == 2, !ExecHelper.private.contains(halves[0]) else { continue }
            unsafe _ = setenv(halves[0], halves[1], 1)
        }
        if let terminal { unsafe _ = setenv("TERM", terminal, 1) }
    }

    private static let `private` = [
        "NOTIFY_SOCKET", "WATCHDOG_PID", "WATCHDOG_USEC", "LISTEN_PID", "LISTEN_FDS",
        "LISTEN_FDNAMES",
        "MAINPID", "INVOCATION_ID", "JOURNAL_STREAM",
    ]

    /// The credentials in /proc/PID/status; proc_pid_status(5).
    private struct ProcessCredentials {
        var user: UInt32 = 65_534
        var group: UInt32 = 65_534
        var groups: [UInt32] = []
        var capabilities: UInt64 = 0
        var noNewPrivileges = true

        init(_ text: String) {
            for line in text.split(separator: "\n") {
                let words = line.split(whereSeparator: { $0 == "\t" || $0 == " " })
                let numbers = words.dropFirst().compactMap { UInt32($0) }
                switch words.first {
                case "Uid:": user = numbers.count > 1 ? numbers[1] : user
                case "Gid:": group = numbers.count > 1 ? numbers[1] : group
                case "Groups:": groups = numbers
                case "CapBnd:": capabilities = words.last.flatMap { UInt64($0, radix: 16) } ?? 0
                case "NoNewPrivs:": noNewPrivileges = numbers.first != 0
                default: break
                }
            }
        }
    }
}

import CLinux
import Glibc

/// Executes a command inside a unit: in its cgroup and namespaces, as its user, with its
/// environment and its capability bounding set. The unit's system call filter does not apply.
struct Visitor {
    static let word = "visit"

    private let house: House

    init(_ house: House) { self.house = house }

    /// Returns only on failure, with the exit code.
    func run() -> Int32 {
        let door = unsafe open("/proc/\(house.process)", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        let process = martlet_process(house.process)
        guard door >= 0, process >= 0 else {
            return House.complain("cannot find the unit's main process", 126)
        }
        let folder = unsafe openat(door, "cwd", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        let environment = House.read("environ", in: door)
        guard House.write("0", to: house.cgroup + "/cgroup.procs") else {
            return House.complain("cannot join the unit's cgroup", 126)
        }
        let kinds = house.foreignKinds
        if kinds != 0, martlet_join(process, kinds) != 0 {
            return House.complain("cannot join the unit's namespaces", 126)
        }
        // Read after joining, so that the IDs are those of the unit's user namespace.
        let facts = Facts(String(decoding: House.read("status", in: door), as: UTF8.self))
        if folder < 0 || fchdir(folder) != 0 { unsafe _ = chdir("/") }
        if house.hasTerminal { _ = fchown(0, facts.user, gid_t.max) }
        let status = unsafe martlet_become(
            facts.user, facts.group, facts.groups, facts.groups.count, facts.rights,
            facts.isBound ? 1 : 0)
        guard status == 0 else { return House.complain("cannot switch to the unit's user", 126) }
        take(environment)
        unsafe House.withStrings(house.command) { unsafe _ = execvp($0[0]!, $0) }
        return House.complain("cannot run '\(house.command[0])'", errno == ENOENT ? 127 : 126)
    }

    private func take(_ environment: [UInt8]) {
        let terminal = unsafe getenv("TERM").map { unsafe String(cString: $0) }
        clearenv()
        unsafe _ = setenv("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", 1)
        for word in environment.split(separator: 0) {
            let halves = word.split(
                separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false
            )
            .map { String(decoding: $0, as: UTF8.self) }
            // Skip the variables that are private between the unit and systemd.
            guard halves.count == 2, !Visitor.private.contains(halves[0]) else { continue }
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
    private struct Facts {
        var user: UInt32 = 65_534
        var group: UInt32 = 65_534
        var groups: [UInt32] = []
        var rights: UInt64 = 0
        var isBound = true

        init(_ text: String) {
            for line in text.split(separator: "\n") {
                let words = line.split(whereSeparator: { $0 == "\t" || $0 == " " })
                let numbers = words.dropFirst().compactMap { UInt32($0) }
                switch words.first {
                case "Uid:": user = numbers.count > 1 ? numbers[1] : user
                case "Gid:": group = numbers.count > 1 ? numbers[1] : group
                case "Groups:": groups = numbers
                case "CapBnd:": rights = words.last.flatMap { UInt64($0, radix: 16) } ?? 0
                case "NoNewPrivs:": isBound = numbers.first != 0
                default: break
                }
            }
        }
    }
}

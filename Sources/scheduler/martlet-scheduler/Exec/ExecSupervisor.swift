import CLinux
import Daemon
@unsafe @preconcurrency import Glibc
import VolumeFiles

/// Supervises the command of one exec session. systemd runs it as a transient unit.
///
/// It forwards signals to the command, and kills the command and all its descendants when the
/// command exits or the client disconnects.
///
/// To run a command in a unit, it first creates a cgroup below the unit's own, so that the unit's
/// limits apply. It then spawns `ExecHelper`, which joins that cgroup and takes on the unit's
/// namespaces, user and environment.
struct ExecSupervisor {
    /// The first argument, which selects the supervisor. A running daemon of an older release may
    /// pass it to this binary, so it must not change.
    enum Mode: String {
        /// If the target is a unit with a container, the command runs in that.
        case enteringContainer = "attend"
        case onHost = "attend-on-host"
    }

    /// Runs the supervisor or the helper and returns its exit code; nil if the arguments select
    /// neither.
    static func runIfRequested(_ arguments: [String]) -> Int32? {
        guard arguments.count > 2 else { return nil }
        var target = ExecTarget(arguments.dropFirst(2))
        if arguments[1] == ExecHelper.argument { return ExecHelper(target).run() }
        guard let mode = Mode(rawValue: arguments[1]) else { return nil }
        if mode == .enteringContainer, target.isUnit { target.enterContainer() }
        var supervisor = ExecSupervisor(target)
        return supervisor.run()
    }

    private var target: ExecTarget
    private var cgroup = ""
    private var hangUpTime: Int?

    private init(_ target: ExecTarget) { self.target = target }

    /// Seconds between the hangup and SIGKILL.
    private static let killDelay = 3
    private static let handledSignals = [SIGCHLD, SIGHUP, SIGINT, SIGTERM]

    private mutating func run() -> Int32 {
        var signals = sigset_t()
        unsafe sigemptyset(&signals)
        for number in ExecSupervisor.handledSignals { unsafe _ = sigaddset(&signals, number) }
        unsafe _ = sigprocmask(SIG_BLOCK, &signals, nil)
        cgroup = target.isUnit ? target.cgroup : ExecTarget.ownCgroup
        if target.isUnit, unsafe mkdir(cgroup, 0o755) != 0, errno != EEXIST {
            return ExecTarget.printError("cannot create a cgroup in the unit", 126)
        }
        defer { if target.isUnit { removeCgroup() } }
        if target.isUnit { target.joinPIDNamespace() }
        let child = spawn()
        guard child > 0 else {
            return ExecTarget.printError(
                "cannot run '\(target.command[0])'", errno == ENOENT ? 127 : 126)
        }
        return supervise(child, signals)
    }

    /// Spawns the command, or the helper that enters the unit first.
    private func spawn() -> pid_t {
        let words =
            target.isUnit
            ? [SchedulerPrograms.own, ExecHelper.argument] + target.arguments : target.command
        var usual = posix_spawnattr_t()
        var none = sigset_t()
        var all = sigset_t()
        unsafe sigemptyset(&none)
        unsafe sigfillset(&all)
        unsafe posix_spawnattr_init(&usual)
        unsafe posix_spawnattr_setsigmask(&usual, &none)
        unsafe posix_spawnattr_setsigdefault(&usual, &all)
        unsafe posix_spawnattr_setflags(
            &usual, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))
        defer { unsafe _ = posix_spawnattr_destroy(&usual) }
        var child: pid_t = 0
        let status = unsafe ProcessFacts.withStrings(words) { words in
            unsafe posix_spawnp(&child, words[0]!, nil, &usual, words, environ)
        }
        errno = status
        return status == 0 ? child : -1
    }

    private mutating func supervise(_ child: pid_t, _ signals: sigset_t) -> Int32 {
        var signals = signals
        while true {
            var second = timespec(tv_sec: 1, tv_nsec: 0)
            let number = unsafe sigtimedwait(&signals, nil, &second)
            if number == SIGCHLD {
                var status: Int32 = 0
                guard unsafe waitpid(child, &status, WNOHANG) == child else { continue }
                let signal = status & 0x7F
                return signal == 0 ? (status >> 8) & 0xFF : 128 + signal
            }
            // A terminal has already delivered Ctrl-C to its foreground process group.
            if number == SIGINT, !target.hasTerminal { signalAll(SIGINT) }
            if number == SIGTERM || number == SIGHUP || (number < 0 && isClientGone) { hangUp() }
        }
    }

    /// Whether the reader of standard output has gone.
    private var isClientGone: Bool {
        var line = pollfd(fd: 1, events: 0, revents: 0)
        return unsafe poll(&line, 1, 0) > 0
            && line.revents & Int16(POLLERR | POLLHUP | POLLNVAL) != 0
    }

    private mutating func hangUp() {
        let now = time(nil)
        let isPatient = now - (hangUpTime ?? now) < ExecSupervisor.killDelay
        if hangUpTime == nil { hangUpTime = now }
        signalAll(isPatient ? SIGHUP : SIGKILL)
        if isPatient { signalAll(SIGTERM) }
        // A stopped process does not handle signals until it is continued.
        signalAll(SIGCONT)
    }

    /// Signals the command and all its descendants.
    private func signalAll(_ number: Int32) {
        for process in ExecTarget.processes(in: cgroup) where process != getpid() {
            kill(process, number)
        }
    }

    /// Kills the remaining processes and removes the cgroup.
    private func removeCgroup() {
        for _ in 0..<100 {
            signalAll(SIGKILL)
            if unsafe rmdir(cgroup) == 0 || errno == ENOENT { return }
            _ = poll(nil, 0, 10)
        }
    }
}

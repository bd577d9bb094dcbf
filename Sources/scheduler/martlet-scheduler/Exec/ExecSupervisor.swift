import CLinux
import Daemon
@unsafe @preconcurrency import Glibc
import Tickets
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
    struct Mode: Equatable {
        /// If the target is a unit with a container, the command runs in that.
        static let enteringContainer = Mode(rawValue: "attend")
        static let onHost = Mode(rawValue: "attend-on-host")
        fileprivate static let actionPrefix = "attend-container-"

        let rawValue: String
    }

    /// Runs the supervisor or the helper and returns its exit code; nil if the arguments select
    /// neither.
    static func runIfRequested(_ arguments: [String]) -> Int32? {
        guard arguments.count > 2 else { return nil }
        var target = ExecTarget(arguments.dropFirst(2))
        if arguments[1] == ExecHelper.argument { return ExecHelper(target).run() }
        if arguments[1] == OneOffSupervisor.argument {
            return OneOffSupervisor(Array(arguments[2...])).run()
        }
        let mode = Mode(rawValue: arguments[1])
        if let action = mode.action { return ContainerCall.run(action, target) }
        guard mode == .enteringContainer || mode == .onHost else { return nil }
        let container = mode == .enteringContainer && target.isUnit ? target.container : nil
        guard container != nil || mode == .onHost || !target.needsContainer else {
            return ExecTarget.fail("the unit has no running container", 126)
        }
        defer { if let container { try? SmallFile.remove(container.processFile) } }
        do {
            if let container { try target.enter(container) }
        } catch is ContainerProcess.MissingProgram {
            return ExecTarget.fail(
                ContainerProcess.MissingProgram.message(target.command[0]),
                ContainerProcess.MissingProgram.exitCode)
        } catch {
            return ExecTarget.fail("cannot enter the container: \(error)", 126)
        }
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
        let signals = SignalQueue(ExecSupervisor.handledSignals)
        cgroup = target.isUnit ? target.cgroup : ExecTarget.ownCgroup
        if target.isUnit, unsafe mkdir(cgroup, 0o755) != 0, errno != EEXIST {
            return ExecTarget.printError("cannot create a cgroup in the unit", 126)
        }
        defer { if target.isUnit { removeCgroup() } }
        if target.isUnit { target.joinPIDNamespace() }
        let child = signals.spawn(
            target.isUnit
                ? [SchedulerPrograms.own, ExecHelper.argument] + target.arguments : target.command)
        guard child > 0 else {
            return ExecTarget.printError(
                "cannot run '\(target.command[0])'", errno == ENOENT ? 127 : 126)
        }
        return supervise(child, signals)
    }

    private mutating func supervise(_ child: pid_t, _ signals: SignalQueue) -> Int32 {
        while true {
            let number = signals.next(milliseconds: 1_000)
            if number == SIGCHLD, let code = signals.exitCode(of: child) { return code }
            // A terminal has already delivered Ctrl-C to its foreground process group.
            if number == SIGINT, !target.hasTerminal { signalAll(SIGINT) }
            if number == SIGTERM || number == SIGHUP || number == nil && ExecTarget.isClientGone {
                hangUp()
            }
        }
    }

    private mutating func hangUp() {
        let now = time(nil)
        let isInGracePeriod = now - (hangUpTime ?? now) < ExecSupervisor.killDelay
        if hangUpTime == nil { hangUpTime = now }
        signalAll(isInGracePeriod ? SIGHUP : SIGKILL)
        if isInGracePeriod { signalAll(SIGTERM) }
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

extension ExecSupervisor.Mode {
    init(_ action: Ticket.ContainerAction) {
        self.init(rawValue: Self.actionPrefix + action.rawValue)
    }

    fileprivate var action: Ticket.ContainerAction? {
        guard rawValue.hasPrefix(Self.actionPrefix) else { return nil }
        return Ticket.ContainerAction(rawValue: String(rawValue.dropFirst(Self.actionPrefix.count)))
    }
}

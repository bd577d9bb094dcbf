import Base
import CLinux
import CProcess
import Compat
import Daemon
import Glibc

/// Runs a container for `docker` or `rkt` in the cgroup of the unit that calls them.
///
/// Where the output goes to the journal, podman only starts the container. This process then waits for
/// the container's monitor, which exits with the container's code, and forwards signals.
enum ContainerRunner {
    /// The service that this process runs in.
    private static var unit: String? {
        let name = ProcessFacts.controlGroup.split(separator: "/").last {
            $0.contains(".") && !$0.hasPrefix(".")
        }
        // Logins and exec sessions end sooner than the containers that are started in them.
        guard let name, name.hasSuffix(".service"),
            !["ssh", "getty@", "serial-getty@", "martlet-"].contains(where: { name.hasPrefix($0) })
        else { return nil }
        return String(name)
    }

    private static var writesToJournal: Bool {
        var output = stat()
        return unsafe fstat(1, &output) == 0
            && ThisProcess.variable("JOURNAL_STREAM") == "\(output.st_dev):\(output.st_ino)"
    }

    private static let ownDNS = "/usr/lib/martlet/containers-own-dns.conf"
    private static let forwarded = [SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2]

    /// `verb` is "run" or "create".
    static func run(_ verb: String, _ run: DockerRun) throws(Failure) -> Int32 {
        var run = run
        try prepareVolumes(run.hostPaths)
        if run.options["dns"] != nil, FileStamp(of: ownDNS) != nil {
            ThisProcess.set("CONTAINERS_CONF_OVERRIDE", ownDNS)
        }
        let isDetached = run.options.has("detach")
        let outlivesUnit = isDetached ? try !remainsAfterExit(unit) : false
        if let unit, !run.needsOwnCgroup, !outlivesUnit {
            let properties = run.takeUnitProperties()
            if !properties.isEmpty {
                try Subprocess.output(
                    of: ["systemctl", "set-property", "--runtime", unit] + properties)
            }
            run.options.add("cgroups", "disabled")
        } else {
            // With this variable podman leaves the monitor in the caller's cgroup.
            ThisProcess.set("INVOCATION_ID", nil)
        }
        let isPlain = !["interactive", "help"].contains(where: run.options.has)
        guard verb == "run", !isDetached, isPlain, writesToJournal, run.options["attach"] == nil,
            run.options["cgroups"] == "disabled"
        else {
            try ThisProcess.exec(Podman.command([verb] + run.options.flags + run.options.operands))
        }
        for name in ["detach", "sig-proxy"] { run.options.take(name) }
        if run.options["log-driver"] == nil { run.options.add("log-driver", "journald") }
        return try supervise(run.options)
    }

    /// A detached container of any other unit is meant to outlive it.
    private static func remainsAfterExit(_ unit: String?) throws(Failure) -> Bool {
        guard let unit else { return false }
        return try Subprocess.output(of: [
            "systemctl", "show", "--value", "-p", "RemainAfterExit", unit,
        ])
            == "yes"
    }

    private static func prepareVolumes(_ paths: [String]) throws(Failure) {
        for path in paths where FileStamp(of: path) == nil {
            if path.hasSuffix("/run/docker.sock") {
                try Subprocess.output(of: ["systemctl", "start", "docker.socket"])
            } else {
                try ThisProcess.files("create '\(path)'") { try SmallFile.makeFolder(path) }
            }
        }
    }

    private static func supervise(_ options: Options) throws(Failure) -> Int32 {
        var signals = sigset_t()
        unsafe sigemptyset(&signals)
        for number in forwarded + [SIGCHLD] { unsafe _ = sigaddset(&signals, number) }
        unsafe _ = sigprocmask(SIG_BLOCK, &signals, nil)
        _ = martlet_become_subreaper()
        let stem = "/run/martlet-containers/\(getpid())"
        try ThisProcess.files("create '\(stem)'") {
            try SmallFile.makeFolder("/run/martlet-containers")
        }
        let own = ["run", "--detach", "--conmon-pidfile=\(stem).monitor", "--pidfile=\(stem).pid"]
        let command = Podman.command(own + options.flags + options.operands)
        var started = try Subprocess.capture(command)
        if started.code == 125, try removeLeftover(options) {
            started = try Subprocess.capture(command)
        }
        let pids = ["monitor", "pid"].map {
            ThisProcess.firstLine(of: "\(stem).\($0)").flatMap { pid_t($0) }
        }
        for suffix in ["monitor", "pid"] { try? SmallFile.remove("\(stem).\(suffix)") }
        guard started.code == 0 else { return started.code }
        guard let monitor = pids[0], let container = pids[1] else {
            throw Failure("podman did not report the container's process", exitCode: 125)
        }
        let (code, wasSignalled) = wait(for: monitor, forwarding: signals, to: container)
        if wasSignalled {
            // The signal may have ended podman's own cleanup too.
            let removal = options.has("rm") ? ["--rm"] : []
            _ = try Subprocess.capture(
                Podman.command(["container", "cleanup"] + removal + [started.output]), isQuiet: true
            )
        }
        return code
    }

    /// A container with `--rm` stays behind when its whole unit is killed. Docker would have removed it.
    private static func removeLeftover(_ options: Options) throws(Failure) -> Bool {
        guard let name = options["name"], let old = try Podman.refresh(name),
            old["HostConfig"]?["AutoRemove"]?.isTrue == true,
            old["State"]?["Running"]?.isTrue != true
        else { return false }
        return try Subprocess.capture(Podman.command(["rm", "--force", name])).code == 0
    }

    private static func wait(for monitor: pid_t, forwarding signals: sigset_t, to container: pid_t)
        -> (code: Int32, wasSignalled: Bool)
    {
        var (signals, wasSignalled) = (signals, false)
        while true {
            var status: Int32 = 0
            let child = unsafe waitpid(-1, &status, WNOHANG)
            if child == monitor { return (exitCode(of: status), wasSignalled) }
            if child < 0 { return (125, wasSignalled) }
            guard child == 0 else { continue }
            martlet_give_back()
            let number = unsafe sigwaitinfo(&signals, nil)
            guard forwarded.contains(number) else { continue }
            wasSignalled = true
            kill(container, number)
        }
    }

    /// Converts a wait status as a shell does.
    private static func exitCode(of status: Int32) -> Int32 {
        status & 0x7F == 0 ? (status >> 8) & 0xFF : 128 + status & 0x7F
    }

    /// Moves this process to the cgroup of a container that has none of its own, so that what it starts
    /// there is under the unit's limits.
    static func joinCgroup(of container: JSON?) throws(Failure) {
        guard container?["HostConfig"]?["Cgroups"]?.text == "disabled",
            let process = container?["State"]?["Pid"]?.integer, process > 0,
            let lines = ThisProcess.text(at: "/proc/\(process)/cgroup"),
            let line = lines.split(separator: "\n").first(where: { $0.hasPrefix("0::") })
        else { return }
        guard
            ThisProcess.write(line: "0", toFile: "/sys/fs/cgroup\(line.dropFirst(3))/cgroup.procs")
        else {
            throw Failure("cannot join the container's cgroup", exitCode: 125)
        }
    }
}

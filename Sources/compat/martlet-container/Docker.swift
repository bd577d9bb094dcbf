import Base
import Compat
import Daemon
import Glibc

/// `docker`, performed by podman.
enum Docker {
    static func run(_ words: [String]) throws(Failure) -> Int32 {
        let command = try DockerCommand(words)
        if command.verb.hasPrefix("--") { try ThisProcess.exec(Podman.command([command.verb])) }
        try becomeRoot(words)
        switch command.verb {
        case "run", "create":
            var run = try DockerRun(command.arguments)
            for link in run.links {
                let name = link.halves(at: ":").head
                guard let target = try Podman.inspect("container", name) else {
                    throw Failure("cannot link to '\(name)': no such container", exitCode: 125)
                }
                try run.link(link, to: target)
            }
            return try ContainerRunner.run(command.verb, run)
        case "exec":
            let name = try command.parsed().operands.first ?? ""
            try ContainerRunner.joinCgroup(of: Podman.inspect("container", name))
            try ThisProcess.exec(Podman.command(["exec"] + command.arguments))
        case "stop", "kill": return try stop(command)
        case "rm":
            for name in command.arguments where !name.hasPrefix("-") {
                _ = try Podman.refresh(name)
            }
            return try perform(Podman.command(command.podmanArguments))
        case "start", "restart": return try start(command)
        case "login", "logout":
            // podman's own file would be gone after a reboot.
            ThisProcess.set(
                "REGISTRY_AUTH_FILE",
                "\(ThisProcess.variable("HOME") ?? rootHome)/.docker/config.json")
            return try perform(Podman.command(command.podmanArguments))
        default: return try perform(Podman.command(command.podmanArguments))
        }
    }

    private static var rootHome: String {
        unsafe getpwuid(0).map { unsafe String(cString: $0.pointee.pw_dir) } ?? "/"
    }

    /// sudo replaces itself with the command (see /etc/sudoers.d/docker), so the process stays the
    /// unit's main process.
    private static func becomeRoot(_ words: [String]) throws(Failure) {
        if geteuid() != 0 {
            var groups = [gid_t](repeating: 0, count: 1_024)
            let count = unsafe getgroups(Int32(groups.count), &groups)
            let docker = unsafe getgrnam("docker").map { unsafe $0.pointee.gr_gid }
            guard
                (groups.prefix(max(0, Int(count))) + [getegid()]).contains(where: { $0 == docker })
            else { throw Failure("permission denied: docker needs root or the group 'docker'") }
            try ThisProcess.exec(
                ["sudo", "--non-interactive", "--preserve-env", "/usr/bin/docker"] + words)
        }
        // Every caller sees the machine's containers and registry credentials.
        ThisProcess.set("XDG_RUNTIME_DIR", nil)
        ThisProcess.set("XDG_CONFIG_HOME", rootHome + "/.config")
    }

    /// Docker exits with 1 where podman exits with 125.
    private static func perform(_ words: [String]) throws(Failure) -> Int32 {
        let code = try Subprocess.run(words)
        return code == 125 ? 1 : code
    }

    private static func stop(_ command: DockerCommand) throws(Failure) -> Int32 {
        let options = try command.parsed()
        let isFinal = ["KILL", "SIGKILL", "9"].contains(options["signal"] ?? "KILL")
        var containers: [JSON?] = []
        for name in isFinal ? options.operands : [] {
            containers.append(try Podman.refresh(name))
        }
        let code = try perform(Podman.command(command.podmanArguments))
        if code == 0 { containers.forEach(Podman.awaitCleanup) }
        return code
    }

    /// Without `--attach` the container outlives the caller, so it gets a scope of its own.
    private static func start(_ command: DockerCommand) throws(Failure) -> Int32 {
        let words = Podman.command(command.podmanArguments)
        if try command.parsed().has("attach") { try ThisProcess.exec(words) }
        return try perform(["systemd-run", "--scope", "--quiet", "--collect"] + words)
    }
}

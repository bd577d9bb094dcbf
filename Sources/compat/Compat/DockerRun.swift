package import Base

/// The arguments of `docker run` or `docker create`, as podman takes them.
package struct DockerRun: Equatable, Sendable {
    /// The operands are the image and its command.
    package var options: Options
    /// `CONTAINER[:ALIAS]`
    package let links: [String]

    private static let syntax = Options.Syntax(
        switches: """
            d:detach i:interactive t:tty P:publish-all rm privileged read-only init sig-proxy \
            oom-kill-disable no-healthcheck disable-content-trust q:quiet help replace
            """,
        valued: """
            a:attach c:cpu-shares e:env h:hostname l:label m:memory p:publish u:user v:volume \
            w:workdir net:network cpuset:cpuset-cpus dns-opt:dns-option name link dns dns-search \
            entrypoint env-file volumes-from expose cidfile restart cap-add cap-drop pid add-host
            """, isOpen: true)

    package init(_ arguments: [String]) throws(Failure) {
        options = try Options(arguments, DockerRun.syntax)
        links = options.take("link")
        for ignored in ["disable-content-trust", "lxc-conf"] { options.take(ignored) }
        options.all.removeAll { $0.name == "network" && $0.value == "default" }
        // Docker's other log drivers do not exist here; all output goes to the journal.
        if options.take("log-driver").last == "none" { options.add("log-driver", "none") }
        options.take("log-opt")
    }

    /// The host paths of volumes. Docker creates those that do not exist.
    package var hostPaths: [String] {
        options.values("volume").map { $0.halves(at: ":") }
            .filter { $0.tail != nil && $0.head.hasPrefix("/") }.map(\.head)
    }

    /// podman needs a cgroup of the container's own to find the processes of a shared PID namespace, and
    /// for the limits that `unitProperties` cannot express.
    package var needsOwnCgroup: Bool {
        options.all.contains { option in
            ["pid", "cgroup-parent", "cgroups", "cpuset-cpus", "cpu-quota", "blkio-weight"]
                .contains(option.name)
        }
    }

    /// Removes the container's limits, and returns them as properties of the unit that it lives in.
    package mutating func takeUnitProperties() -> [String] {
        var properties: [String] = []
        if let memory = options.take("memory").last, memory != "0" {
            let size = memory.uppercased()
            properties.append("MemoryMax=" + (size.hasSuffix("B") ? String(size.dropLast()) : size))
        }
        if let shares = options.take("cpu-shares").last.flatMap({ Int32($0) }), shares > 0 {
            properties.append("CPUWeight=\(max(1, min(10_000, Int(shares) * 100 / 1_024)))")
        }
        if let cpus = options.take("cpus").last.flatMap(Double.init), cpus > 0, cpus < 10_000 {
            properties.append("CPUQuota=\(max(1, Int(cpus * 100)))%")
        }
        for other in ["memory-swap", "memory-reservation", "memory-swappiness", "pids-limit"] {
            options.take(other)
        }
        return properties
    }

    /// Adds what Docker's legacy link gives: host names, and variables for ports and environment.
    /// `target` is the linked container as `podman container inspect` shows it.
    package mutating func link(_ link: String, to target: JSON) throws(Failure) {
        let (name, given) = link.halves(at: ":")
        let alias = given ?? name
        let network = target["NetworkSettings"]
        let addresses = (network?["Networks"]?.members ?? []).compactMap {
            $0.value["IPAddress"]?.text
        }
        guard target["State"]?["Running"]?.isTrue == true,
            let address = addresses.first(where: { !$0.isEmpty })
        else {
            throw Failure(
                "cannot link to '\(name)': it is not running on a bridge network", exitCode: 125)
        }
        let prefix = alias.uppercased().replacing("-", with: "_")
        var variables = ["\(prefix)_NAME=/\(options["name"] ?? "")/\(alias)"]
        let declared = [network?["Ports"], target["Config"]?["ExposedPorts"]]
            .flatMap { $0?.members ?? [] }.map(\.name)
        let ports = Set(declared).map { $0.halves(at: "/") }
            .map { (number: Int($0.head) ?? 0, transport: $0.tail ?? "tcp") }
            .sorted { ($0.transport, $0.number) < ($1.transport, $1.number) }
        for (index, port) in ports.enumerated() {
            let url = "\(port.transport)://\(address):\(port.number)"
            let stem = "\(prefix)_PORT_\(port.number)_\(port.transport.uppercased())"
            if index == 0 { variables.append("\(prefix)_PORT=\(url)") }
            variables += [
                "\(stem)=\(url)", "\(stem)_ADDR=\(address)", "\(stem)_PORT=\(port.number)",
                "\(stem)_PROTO=\(port.transport)",
            ]
        }
        variables += (target["Config"]?["Env"]?.items ?? []).compactMap(\.text)
            .filter {
                !["HOME", "PATH", "HOSTNAME", "container"].contains($0.halves(at: "=").head)
            }
            .map { "\(prefix)_ENV_\($0)" }
        // The command line's own variables come later, and win.
        options.all.insert(contentsOf: variables.map { .init(name: "env", value: $0) }, at: 0)
        for host in Set([alias, name]).sorted() { options.add("add-host", "\(host):\(address)") }
    }
}

internal import UnitFiles

/// What a Pod says for all of its containers: of a Pod with one container its only unit has it, else the unit
/// that holds the network for the others.
extension Pod {
    var isSingle: Bool { containers.count == 1 && first.isEmpty }

    /// What has to be known before the containers can be read.
    mutating func exchangeHead(_ paper: inout Paper, _ names: Names) {
        paper.kept("Volume", &volumes)
        var rights: PodSecurity? = security == PodSecurity() ? nil : security
        paper.kept("PodSecurity", &rights)
        security = rights ?? PodSecurity()
        paper.kept("RestartPolicy", &restart)
        var patience: Int? = grace ?? Pod.usualGrace
        paper.number("--stop-timeout", &patience)
        grace = patience == Pod.usualGrace ? nil : patience
        paper.one(
            "--network", &hasHostNetwork, write: { _ in "host" },
            read: { $0 == "host" ? true : nil })
        paper.one(
            "--pid", &hasHostProcesses, write: { _ in "host" }, read: { $0 == "host" ? true : nil })
        paper.one("--ipc", &hasHostIPC, write: { _ in "host" }, read: { $0 == "host" ? true : nil })
        paper.kept("ShareProcessNamespace", &sharesProcesses)
        exchangeNetwork(&paper, names)
        exchangePlace(&paper)
        paper.kept("AutomountServiceAccountToken", &wantsToken)
        paper.kept("EnableServiceLinks", &wantsLinks)
    }

    private mutating func exchangeNetwork(_ paper: inout Paper, _ names: Names) {
        paper.kept("Hostname", &hostname)
        let usual = names.name + (names.isSet ? "-%i" : "")
        paper.derived("--hostname", hasHostNetwork == true ? [] : [hostname ?? usual])
        paper.kept("DNSPolicy", &nameService)
        var resolver: Resolver? = self.resolver == Resolver() ? nil : self.resolver
        paper.kept("DNSConfig", &resolver)
        self.resolver = resolver ?? Resolver()
        let options = self.resolver.options.map { $0.name + ($0.value.map { ":\($0)" } ?? "") }
        paper.derived("--dns", self.resolver.servers.map(Literal.escape))
        paper.derived("--dns-search", self.resolver.domains.map(Literal.escape))
        paper.derived("--dns-option", options.map(Literal.escape))
        paper.kept("HostAlias", &aliases)
        let hosts = aliases.flatMap { alias in alias.names.map { "\($0):\(alias.address)" } }
        paper.derived("--add-host", hosts.map(Literal.escape))
        paper.derived(
            "--sysctl", security.settings.map { Literal.escape("\($0.name)=\($0.value)") })
    }

    private mutating func exchangePlace(_ paper: inout Paper) {
        paper.one("X-Martlet/MachineID", &machine, write: { $0 }, read: { $0 })
        paper.kept("Toleration", &tolerations)
        paper.kept("TopologySpread", &spread)
        paper.derived("X-Martlet/Spread", spread.map(\.topology))
        paper.kept("PriorityClass", &priority)
        paper.derived("X-Martlet/Priority", priority.flatMap(Pod.level).map { [String($0)] } ?? [])
    }

    /// Classes of Kubernetes' own, and ours, "martlet-70".
    static func level(_ priority: String) -> Int? {
        switch priority {
        case "system-node-critical": return 100
        case "system-cluster-critical": return 90
        default:
            guard priority.hasPrefix("martlet-"), let level = Int(priority.dropFirst(8)) else {
                return nil
            }
            return (0...UnitFiles.Limits.priority).contains(level) ? level : nil
        }
    }

    /// What follows from the containers; `preparations` are those of the only one.
    func exchangeTail(_ paper: inout Paper, _ names: Names, _ preparations: [String] = []) {
        let ports = containers.flatMap(\.ports)
        let isHost = hasHostNetwork == true
        paper.derived("--publish", isHost ? [] : ports.compactMap(\.publication))
        let outside = ports.compactMap { isHost ? $0.outside ?? $0.number : $0.outside }
        paper.derived(
            "X-Martlet/Ports",
            outside.isEmpty ? [] : [outside.map(String.init).joined(separator: " ")])
        let scratch = volumes.filter { $0.scratch != nil }.map { $0.folder(names) }
        let folders = scratch.isEmpty ? [] : [names.folder] + scratch
        paper.derived(
            "Service/RuntimeDirectory", folders.isEmpty ? [] : [folders.joined(separator: " ")])
        paper.derived("Service/RuntimeDirectoryMode", folders.isEmpty ? [] : ["0777"])
        // It stays while containers crash, and goes with the Pod.
        paper.derived("Service/RuntimeDirectoryPreserve", folders.isEmpty ? [] : ["restart"])
        let made = volumes.compactMap { $0.host?.type == "DirectoryOrCreate" ? $0.host?.path : nil }
        paper.derived(
            "Service/ExecStartPre",
            made.map { "/usr/bin/mkdir -p " + Quoting.quote(Literal.escape($0)) } + preparations)
    }
}

extension Port {
    /// "127.0.0.1:80:8080/udp"; nil when nobody outside is to reach it.
    fileprivate var publication: String? {
        guard let outside, let number else { return nil }
        let kind = transport.map { "/" + $0.lowercased() } ?? ""
        return (address.map { "\($0):" } ?? "") + "\(outside):\(number)\(kind)"
    }
}

/// How podman and systemd run a container together.
extension Paper {
    mutating func exchangeService(_ names: Names, _ part: String?, endsByItself: Bool) {
        plumbing("--name", names.podman(part))
        plumbing("--replace", "")
        plumbing("--rm", "")
        plumbing("--cgroups", "split")
        plumbing("--log-driver", "passthrough")
        if isReading || !endsByItself { plumbing("--detach", "") }
        plumbing("--sdnotify", endsByItself ? "ignore" : "conmon")
        plumbing("Service/Type", endsByItself ? "oneshot" : "notify")
        if isReading || !endsByItself { plumbing("Service/NotifyAccess", "all") }
        plumbing("Service/Delegate", "yes")
        plumbing("Service/KillMode", "mixed")
        // What ends when it is told to has not failed; what is to end by itself has.
        if isReading || !endsByItself { plumbing("Service/SuccessExitStatus", "143") }
    }
}

internal import UnitFiles

/// What a Pod says for all of its containers: of a Pod with one container its only unit has it, else the unit
/// that holds the network for the others.
extension Pod {
    var isSingle: Bool { containers.count == 1 && first.isEmpty }

    /// Without the container network the variable is empty, which podman takes for its default network.
    private var needsFixedAddress: Bool {
        hasHostNetwork != true
            && (!services.isEmpty
                || (first + containers).contains { $0.environment.contains(where: \.isPodAddress) })
    }

    /// What has to be known before the containers can be read.
    mutating func exchangeHead(_ unit: inout PodmanUnit, _ names: WorkloadNames) {
        unit.preserved("Volume", &volumes)
        unit.preserved("Service", &services)
        var rights: PodSecurity? = security == PodSecurity() ? nil : security
        unit.preserved("PodSecurity", &rights)
        security = rights ?? PodSecurity()
        unit.preserved("RestartPolicy", &restart)
        var stopTimeout: Int? = grace ?? Pod.usualGrace
        unit.number("--stop-timeout", &stopTimeout)
        grace = stopTimeout == Pod.usualGrace ? nil : stopTimeout
        let network = "${\(UnitAddress.networkVariable)}"
        unit.ignore(["--network"]) { $0 == network }
        if !unit.isReading, needsFixedAddress { unit.integration("--network", network) }
        unit.one(
            "--network", &hasHostNetwork, write: { _ in "host" },
            read: { $0 == "host" ? true : nil })
        unit.one(
            "--pid", &hasHostProcesses, write: { _ in "host" }, read: { $0 == "host" ? true : nil })
        unit.one("--ipc", &hasHostIPC, write: { _ in "host" }, read: { $0 == "host" ? true : nil })
        unit.preserved("ShareProcessNamespace", &sharesProcesses)
        exchangeNetwork(&unit, names)
        exchangePlace(&unit)
        unit.preserved("AutomountServiceAccountToken", &wantsToken)
        unit.preserved("EnableServiceLinks", &wantsLinks)
    }

    private mutating func exchangeNetwork(_ unit: inout PodmanUnit, _ names: WorkloadNames) {
        unit.preserved("Hostname", &hostname)
        let usual = names.name + (names.isTemplate ? "-%i" : "")
        unit.derived("--hostname", hasHostNetwork == true ? [] : [hostname ?? usual])
        unit.preserved("DNSPolicy", &nameService)
        var resolver: Resolver? = self.resolver == Resolver() ? nil : self.resolver
        unit.preserved("DNSConfig", &resolver)
        self.resolver = resolver ?? Resolver()
        let options = self.resolver.options.map { $0.name + ($0.value.map { ":\($0)" } ?? "") }
        unit.derived("--dns", self.resolver.servers.map(Literal.escape))
        let isInCluster = nameService != "None" && nameService != "Default"
        let domains = ["\(names.namespace ?? "default").svc.", "svc.", ""].map {
            $0 + "cluster.local"
        }
        unit.derived(
            "--dns-search", (isInCluster ? domains : []) + self.resolver.domains.map(Literal.escape)
        )
        unit.derived("--dns-option", (isInCluster ? ["ndots:5"] : []) + options.map(Literal.escape))
        unit.preserved("HostAlias", &aliases)
        let hosts = aliases.flatMap { alias in alias.names.map { "\($0):\(alias.address)" } }
        unit.derived("--add-host", hosts.map(Literal.escape))
        unit.derived(
            "--sysctl", security.settings.map { Literal.escape("\($0.name)=\($0.value)") })
    }

    private mutating func exchangePlace(_ unit: inout PodmanUnit) {
        unit.one("X-Martlet/MachineID", &machine, write: { $0 }, read: { $0 })
        unit.preserved("Toleration", &tolerations)
        unit.preserved("TopologySpread", &spread)
        unit.derived("X-Martlet/Spread", spread.map(\.topology))
        unit.preserved("PriorityClass", &priority)
        unit.derived("X-Martlet/Priority", priority.flatMap(Pod.level).map { [String($0)] } ?? [])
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

    /// The ports of all containers, and the services that they provide.
    func derivePorts(_ unit: inout PodmanUnit, _ names: WorkloadNames) {
        let automatic = deriveServices(&unit, names)
        let ports = containers.flatMap(\.ports)
        let isHost = hasHostNetwork == true
        unit.derived("--publish", isHost ? [] : ports.compactMap(\.publication) + automatic)
        let outside = ports.compactMap { isHost ? $0.outside ?? $0.number : $0.outside }
        unit.derived(
            "X-Martlet/Ports",
            outside.isEmpty ? [] : [outside.map(String.init).joined(separator: " ")])
        let open = ports.compactMap { port in
            port.outside.map { "\($0)" + (port.transport == "UDP" ? "/udp" : "") }
        }
        unit.derived("X-Martlet/Public", open.isEmpty ? [] : [open.joined(separator: " ")])
    }
}

extension Port {
    /// "127.0.0.1:80:8080/udp"; nil when nobody outside is to reach it.
    fileprivate var publication: String? {
        guard let outside, let number else { return nil }
        let host = address.map { $0.contains(":") && !$0.hasPrefix("[") ? "[\($0)]" : $0 }
        let kind = transport.map { "/" + $0.lowercased() } ?? ""
        return (host.map { $0 + ":" } ?? "") + "\(outside):\(number)\(kind)"
    }
}

/// How podman and systemd run a container together.
extension PodmanUnit {
    mutating func exchangeService(_ names: WorkloadNames, _ part: String?, endsByItself: Bool) {
        integration("--name", names.podman(part))
        integration("--replace", "")
        integration("--rm", "")
        integration("--cgroups", "split")
        // Not 'passthrough': a program cannot open /dev/stdout when that is the journal's socket.
        integration("--log-driver", endsByItself ? "none" : "journald")
        integration("X-Kubernetes/Format", "2")
        if isReading || !endsByItself { integration("--detach", "") }
        integration("--sdnotify", endsByItself ? "ignore" : "conmon")
        integration("Service/Type", endsByItself ? "oneshot" : "notify")
        if isReading || !endsByItself { integration("Service/NotifyAccess", "all") }
        integration("Service/Delegate", "yes")
        integration("Service/KillMode", "mixed")
        // What ends when it is told to has not failed; what is to end by itself has.
        if isReading || !endsByItself { integration("Service/SuccessExitStatus", "143") }
    }
}

internal import Base
internal import UnitFiles

/// `healthcheck`, and the `[X-Service]` sections with the service's names and domains.
extension ServiceConverter {
    /// Returns whether the container's own check, which may be its image's, says if it is healthy.
    func convertHealthCheck() throws -> Bool {
        let isAwaited = context.awaited[service.name]?.contains(.healthy) == true
        let check = healthCheck
        try check.allow([
            "test", "interval", "timeout", "retries", "start_period", "start_interval", "disable",
        ])
        let test = try check.items("test").map { try $0.text() }
        if try check.flag("disable") || test.first == "NONE" {
            pass("--no-healthcheck", check)
            return false
        }
        guard !service.isJob else {
            ignore(["healthcheck"], of: node, "a job succeeds or fails by its exit code")
            return false
        }
        guard let origin = check["test"], !test.isEmpty else {
            ignore(
                ["interval", "timeout", "retries", "start_period"], of: check,
                imageConfig == nil
                    ? "without 'test', the image's check applies as it is"
                    : "neither it nor the image has a test")
            return isAwaited || !check.isNull
        }
        add("Container", "HealthCmd", try healthCommand(test, origin), origin)
        for (key, option) in [
            ("interval", "HealthInterval"), ("timeout", "HealthTimeout"),
            ("start_period", "HealthStartPeriod"),
        ] {
            guard let value = check[key], try value.milliseconds() > 0 else { continue }
            // podman refuses a timeout of less than a second.
            let span = max(try value.milliseconds(), key == "timeout" ? 1_000 : 0)
            add("Container", option, UnitText.duration(milliseconds: span), value)
        }
        if let retries = check["retries"], try retries.integer() > 0 {
            add("Container", "HealthRetries", "\(try retries.integer())", retries)
        }
        ignore(["start_interval"], of: check, "a starting container is checked twice a second")
        // Checks that are written for Docker often fail during a first start, which must not be cut
        // short.
        add("Container", "HealthOnFailure", "none", check)
        return true
    }

    /// podman 5.4 splits an array that starts with "CMD" at its spaces, and gives one of a single
    /// word to a shell.
    private func healthCommand(_ test: [String], _ origin: Node) throws -> String {
        let words = Array(test.dropFirst())
        guard ["CMD", "CMD-SHELL"].contains(test[0]), !words.isEmpty else {
            throw origin.invalid(expected: "a string, or a list of CMD or CMD-SHELL and a command")
        }
        if test[0] == "CMD-SHELL" { return ServiceConverter.array(test) }
        if words.count > 1 { return ServiceConverter.array(words) }
        guard !UnitText.isPlain(words[0]) else { return "CMD \(UnitText.literal(words[0]))" }
        return ServiceConverter.array([
            "CMD-SHELL", "'\(words[0].fields("'").joined(separator: "'\\''"))'",
        ])
    }

    func convertServices(_ ports: [PortMapping], hasCheck: Bool) throws {
        let options = service.options
        guard !service.isJob else {
            if let place = options.domains.first?.place ?? options.ingressPorts.first?.place {
                throw fail("a job cannot have a domain, or a port of the ingress", at: place)
            }
            return
        }
        let domains = try options.domains.map {
            (domain: $0, port: try $0.port ?? domainPort(ports, $0))
        }
        let declared = ports.first { !$0.container.isUDP }?.container.numbers.lowerBound
        let forwarded = options.ingressPorts.first { !$0.published.isUDP }?.target
        let main =
            options.port ?? domains.first?.port ?? forwarded
            ?? declared.flatMap { isAmbiguous($0, ports) ? nil : $0 }
        let isServed = !domains.isEmpty || options.port != nil || forwarded != nil
        let isPeer = hasCheck && !options.usesIngress && !peers.isEmpty
        let check = isPeer ? "none" : hasCheck ? "container" : isServed ? "tcp" : "none"
        if isPeer {
            addSection(
                "X-Service health", name: derivedName("health"), port: nil, check: "container")
        }
        let hasAddress = hasOwnNetwork || node["network_mode"]?.scalar == "host"
        addSection("X-Service", name: nil, port: hasAddress || isServed ? main : nil, check: check)
        for alias in try aliases() {
            addSection(
                "X-Service alias-\(alias.serviceName)", name: alias.serviceName,
                port: isServed || !hasOwnNetwork && hasAddress ? main : nil, check: check)
        }
        var sections: [PortRange: String] = main.map { [PortRange($0): "X-Service"] } ?? [:]
        for entry in try ingressEntries(domains) {
            let (port, number) = (entry.port, entry.port.numbers.lowerBound)
            guard hasAddress, !isAmbiguous(number, ports) else {
                throw fail(
                    "the ingress cannot reach its port \(number), which is not on a network of its "
                        + "own or is also a published port",
                    at: entry.place)
            }
            let suffix = port.isUDP ? "\(number)-udp" : "\(number)"
            let section = sections[port] ?? "X-Service port-\(suffix)"
            if sections.updateValue(section, forKey: port) == nil {
                addSection(
                    section, name: derivedName(suffix), port: number,
                    check: port.isUDP && check == "tcp" ? "none" : check)
                if port.isUDP { add(section, "Protocol", "udp", node) }
            }
            let value = entry.words.joined(separator: " ").replacing("%", with: "%%")
            unit.add(section, entry.key, value, at: entry.place, isStrict: true)
        }
    }

    /// The lines of `Domain=` and `IngressPort=`, each with the container's port.
    private func ingressEntries(_ domains: [(domain: MartletOptions.Domain, port: UInt16)]) throws
        -> [(key: String, words: [String], port: PortRange, place: Place)]
    {
        try domains.map { domain, port in
            let secret = try domain.password.map { try FileSource($0, in: project).name }
            let password = secret.map { ["password=\(context.inputs.secrets[$0] ?? $0)"] } ?? []
            return (
                "Domain", [domain.rule] + domain.options + password, PortRange(port), domain.place
            )
        }
            + service.options.ingressPorts.map {
                (
                    "IngressPort", [$0.published.span] + $0.options,
                    PortRange($0.target, isUDP: $0.published.isUDP), $0.place
                )
            }
    }

    /// A port that the ingress forwards as it is will not be that of the domains.
    func isIngressTarget(_ port: UInt16) -> Bool {
        service.options.ingressPorts.contains { $0.target == port && !$0.published.isUDP }
    }

    /// Members of a database cluster become healthy only after they have reached each other, so
    /// their names must not wait for that. They show as services of one image with separate data.
    var peers: [String] {
        let mounts = context.mounts[service.name] ?? []
        let (own, unnamed) = (mounts.map(\.source), unnamedVolumes)
        guard hasSharedData || !unnamed.isEmpty, service.replicas == 1, !service.isJob else {
            return []
        }
        let isOtherData = { [hasSharedData] (mount: Mount) in
            switch mount.source {
            case .volume, .local, .host:
                hasSharedData && !mount.isReadOnly && !own.contains(mount.source)
            case .anonymous: unnamed.contains(mount.target) && !own.contains(mount.source)
            case .tmpfs, .image: false
            }
        }
        let origin = { (node: Node) in node["image"]?.scalar ?? node["build"]?.json.line }
        let image = origin(node)
        return project.active.filter { other in
            !other.isJob && context.mounts[other.name]?.contains(where: isOtherData) == true
                && origin(other.node) == image
        }.map(\.name)
    }

    private func derivedName(_ suffix: String) -> String {
        "\(service.label.prefix(Limits.name - suffix.count - 1))-\(suffix)"
    }

    /// `Port=` would mean the published port of this number, which leads to another one.
    private func isAmbiguous(_ port: UInt16, _ ports: [PortMapping]) -> Bool {
        ports.contains { mapping in
            let isLeftToIngress = [80, 443].contains(port) && !service.options.domains.isEmpty
            return mapping.host?.numbers.contains(port) == true && mapping.host != mapping.container
                && !isLeftToIngress
        }
    }

    private func domainPort(_ ports: [PortMapping], _ domain: MartletOptions.Domain) throws
        -> UInt16
    {
        if let port = service.options.port { return port }
        let tcp = ports.filter {
            !$0.container.isUDP && !isIngressTarget($0.container.numbers.lowerBound)
        }
        if let web = tcp.first(where: { $0.host?.span == "80" }) {
            return web.container.numbers.lowerBound
        }
        let numbers = Set(
            tcp.flatMap { [$0.container.numbers.lowerBound, $0.container.numbers.upperBound] }
        ).sorted()
        guard numbers.count <= 1 else {
            throw fail(
                "it has the ports \(numbers.map { "\($0)" }.joined(separator: ", ")); set 'port' "
                    + "in 'x-martlet' to the one that serves '\(domain.rule)'",
                at: domain.place)
        }
        return try numbers.first ?? exposedPort(for: domain)
    }

    /// Discovery cannot count a container's connections, so `Drain=` only lets the news spread. The
    /// container's own stop waits for the requests of the ingress.
    private func addSection(_ section: String, name: String?, port: UInt16?, check: String) {
        if let name { add(section, "Name", name, node) }
        add(section, "Port", port.map { "\($0)" } ?? "none", node)
        add(section, "Check", check, node)
        // OpenSSH shuts out an address that connects every second without logging in.
        let isForwarded = port.map(isIngressTarget) == true
        if check == "tcp" { add(section, "CheckInterval", isForwarded ? "5s" : "1s", node) }
        add(section, "Drain", "1s", node)
    }
}

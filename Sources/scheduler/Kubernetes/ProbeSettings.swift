internal import Base
internal import Containers

/// Probes and lifecycle hooks, as commands of the container's unit.
extension PodmanUnit {
    mutating func deriveHooks(_ container: Container, _ context: Container.PodContext) {
        let line = { (words: [String]) in words.map(Quoting.quote).joined(separator: " ") }
        let run = { (hook: Lifecycle.Hook?) -> [String] in
            guard let words = hook?.command?.words, !words.isEmpty else { return [] }
            return [line([Podman.path, "exec", context.podman] + words.map(Literal.escape))]
        }
        let probes = container.probes.compactMap { $0.probe.converted($0.kind, container)?.json }
        let prober = [
            "/usr/bin/setsid", "--fork", ContainerPaths.helper, "probe", context.podman,
            Literal.escape(JSON.array(probes).line),
        ]
        derived(
            "Service/ExecStartPost",
            run(container.lifecycle.begun) + (probes.isEmpty ? [] : [line(prober)]))
        let remove = "\(Podman.path) rm --force --ignore --volumes \(context.podman)"
        derived("Service/ExecStop", run(container.lifecycle.ending).map { "-" + $0 } + [remove])
        let unready = probes.isEmpty ? [] : ["/usr/bin/rm -f " + Probe.readyFile(context.podman)]
        derived("Service/ExecStopPost", unready + ["-" + remove])
    }
}

extension Probe {
    /// It exists while the container is ready.
    static func readyFile(_ container: String) -> String {
        "\(ContainerPaths.readiness)/\(container)"
    }

    /// Nil unless it has exactly one handler, with a command or a known port.
    func converted(_ kind: ContainerProbe.Kind, _ container: Container) -> ContainerProbe? {
        guard
            [action.command != nil, action.request != nil, action.socket != nil].count(where: { $0 }
            ) == 1
        else { return nil }
        let handler: ContainerProbe.Handler
        if let words = action.command?.words, !words.isEmpty {
            handler = .exec(words)
        } else if let request = action.request, let port = container.number(of: request.port) {
            let path = request.path ?? ""
            let origin =
                "\((request.scheme ?? "HTTP").lowercased())://\(request.host ?? "127.0.0.1"):\(port)"
            handler = .http(
                url: origin + (path.hasPrefix("/") ? path : "/" + path),
                headers: request.headers.map { "\($0.name): \($0.value ?? "")" })
        } else if let port = container.number(of: action.socket?.port) {
            handler = .tcp(port: port)
        } else {
            return nil
        }
        // As in Kubernetes, 0 selects the default.
        let given = { (number: Int?) in number == 0 ? nil : number }
        var probe = ContainerProbe(kind, handler)
        probe.delay = delay ?? probe.delay
        probe.period = given(period) ?? probe.period
        probe.timeout = given(timeout) ?? probe.timeout
        probe.successThreshold = given(successes) ?? probe.successThreshold
        probe.failureThreshold = given(failures) ?? probe.failureThreshold
        return probe
    }
}

extension Container {
    var probes: [(kind: ContainerProbe.Kind, probe: Probe)] {
        zip(ContainerProbe.Kind.allCases, [startup, liveness, readiness]).compactMap {
            kind, probe in
            probe.map { (kind, $0) }
        }
    }

    /// A port by its name, or as it is.
    func number(of port: Reference?) -> Int? {
        switch port {
        case .number(let number)?: number
        case .word(let name)?: ports.first { $0.name == name }?.number ?? Int(line: name)
        case nil: nil
        }
    }
}

internal import Base

/// Probes and lifecycle hooks, as settings of podman, systemd and the agent.
extension PodmanUnit {
    /// Liveness: podman kills a failing container and systemd restarts it. Readiness: the agent
    /// checks it with `Health=`. For an HTTP or TCP probe inside the container, the image needs
    /// curl or nc, as with 'podman kube play'.
    mutating func deriveHealth(_ container: Container, _ context: Container.PodContext) {
        // podman runs the readiness probe only if the agent cannot run it directly.
        let isAsked =
            container.readiness?.check(container, context)?.contains(" healthcheck ") == true
        let wanted = container.liveness ?? (isAsked ? container.readiness : nil)
        let command = wanted.flatMap { $0.action.command(container) }
        derived("--health-cmd", command.map { [Literal.escape($0)] } ?? [])
        let period = wanted?.period ?? 10
        derived("--health-interval", wanted == nil ? [] : ["\(period)s"])
        derived("--health-timeout", wanted == nil ? [] : ["\(wanted?.timeout ?? 1)s"])
        derived("--health-retries", wanted == nil ? [] : ["\(wanted?.failures ?? 3)"])
        let start =
            (wanted?.delay ?? 0)
            + (container.startup.map { ($0.delay ?? 0) + ($0.period ?? 10) * ($0.failures ?? 3) }
                ?? 0)
        derived("--health-start-period", wanted == nil ? [] : ["\(start)s"])
        derived("--health-on-failure", container.liveness == nil ? [] : ["kill"])
        derived(
            "X-Martlet/Health",
            container.readiness.flatMap { $0.check(container, context) }.map { [$0] } ?? [])
    }

    mutating func deriveHooks(_ hooks: Lifecycle, _ context: Container.PodContext) {
        let run = { (hook: Lifecycle.Hook?) -> [String] in
            guard let words = hook?.command?.words, !words.isEmpty else { return [] }
            return [
                ([Podman.path, "exec", context.podman] + words.map(Literal.escape)).map(
                    Quoting.quote
                )
                .joined(separator: " ")
            ]
        }
        derived("Service/ExecStartPost", run(hooks.begun))
        let remove = "\(Podman.path) rm --force --ignore --volumes \(context.podman)"
        derived("Service/ExecStop", run(hooks.ending).map { "-" + $0 } + [remove])
        derived("Service/ExecStopPost", ["-" + remove])
    }
}

extension Action {
    /// What is done within the container, as podman reads it: a list of words, or a line for its shell.
    func command(_ container: Container) -> String? {
        if let command {
            guard !command.words.isEmpty else { return nil }
            // Of a list with one word podman makes a line for the shell, which is the same.
            return JSON.array(command.words.map { .string($0) }).line
        }
        if let request, let port = container.number(of: request.port) {
            return "curl -fsSk -o /dev/null '\(request.url(port))' || exit 1"
        }
        return socket.flatMap { container.number(of: $0.port) }.map {
            "nc -z localhost \($0) || exit 1"
        }
    }
}

extension Probe {
    /// What `Health=` says of it. On the machine's own network the machine looks for itself.
    fileprivate func check(_ container: Container, _ context: Container.PodContext) -> String? {
        if let number = container.number(of: action.request?.port ?? action.socket?.port),
            let outside = container.outside(number, context.isHostNetwork)
        {
            guard let request = action.request else { return "\(outside) tcp" }
            return
                "\(outside) \((request.scheme ?? "HTTP").lowercased()):\(Literal.percent(request.path ?? "/"))"
        }
        guard let words = action.words(container) else {
            return "exec:\(Podman.path) healthcheck run \(context.podman)"
        }
        return "exec:"
            + ([Podman.path, "exec", context.podman] + words.map(Literal.percent)).joined(
                separator: " ")
    }
}

extension Action {
    /// Without a shell, as `Health=exec:` has it; nil where a word would need quotes.
    func words(_ container: Container) -> [String]? {
        if let request, let port = container.number(of: request.port) {
            return ["curl", "-fsSk", "-o", "/dev/null", request.url(port)]
        }
        if let port = container.number(of: socket?.port) {
            return ["nc", "-z", "localhost", "\(port)"]
        }
        guard let words = command?.words,
            words.allSatisfy({ !$0.isEmpty && $0.utf8.allSatisfy(Action.isPlain) })
        else { return nil }
        return words
    }
}

extension Action {
    /// Printable, and no sign that goes on in the next line.
    static func isPlain(_ byte: UInt8) -> Bool {
        (0x21...0x7E).contains(byte) && byte != UInt8(ascii: "\\")
    }
}

extension Action.Request {
    func url(_ port: Int) -> String {
        "\((scheme ?? "HTTP").lowercased())://localhost:\(port)\(path ?? "/")"
    }
}

extension Container {
    /// A port by its name, or as it is.
    func number(of port: Reference?) -> Int? {
        switch port {
        case .number(let number)?: number
        case .word(let name)?: ports.first { $0.name == name }?.number
        case nil: nil
        }
    }

    /// Under which number the machine itself has a port of it.
    func outside(_ number: Int, _ isHostNetwork: Bool) -> Int? {
        isHostNetwork ? number : ports.first { $0.number == number }?.outside
    }
}

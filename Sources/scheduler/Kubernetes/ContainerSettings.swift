internal import Base
internal import YAML

/// A container as a command of podman within a service of systemd.
extension Container {
    /// What a container needs from its Pod: the names, and the settings shared by all containers.
    struct PodContext {
        var names: WorkloadNames
        /// The container's name; nil if it is the only container and runs under the Pod's name.
        var part: String?
        var pod: Pod

        var podman: String { names.podman(part) }
        var isHostNetwork: Bool { pod.hasHostNetwork == true }
    }

    mutating func exchange(_ unit: inout PodmanUnit, _ context: PodContext) {
        exchangeProgram(&unit, context)
        exchangeRights(&unit, context.pod.security)
        exchangeResources(&unit)
        exchangeMounts(&unit, context)
        unit.preserved("Port", &ports)
        unit.preserved("LivenessProbe", &liveness)
        unit.preserved("StartupProbe", &startup)
        unit.preserved("ReadinessProbe", &readiness)
        var hooks: Lifecycle? = lifecycle == Lifecycle() ? nil : lifecycle
        unit.preserved("Lifecycle", &hooks)
        lifecycle = hooks ?? Lifecycle()
        unit.deriveHealth(self, context)
        unit.deriveHooks(lifecycle, context)
        exchangeOperands(&unit)
    }

    private mutating func exchangeProgram(_ unit: inout PodmanUnit, _ context: PodContext) {
        unit.one(
            "--pull", &pull, write: { Container.pulls[$0]! },
            read: { word in
                Container.pulls.keys.sorted().first { Container.pulls[$0] == word }
            })
        unit.text("--workdir", &folder)
        let names = context.names
        unit.many(
            "--env", &environment, write: { $0.flag(names) }, read: { Variable(flag: $0, names) })
        let isNamed = environment.contains { $0.source?.field?.path == "metadata.namespace" }
        unit.derived(
            "Service/Environment", isNamed ? ["NAMESPACE=\(names.namespace ?? "default")"] : [])
        unit.many("--env-file", &sources, write: \.flag, read: VariableSource.init(flag:))
        let secrets = sources.compactMap(\.secret?.name)
        unit.derived("X-Martlet/Secret", secrets.isEmpty ? [] : [secrets.joined(separator: " ")])
        unit.flag("--interactive", &hasInput)
        unit.flag("--tty", &hasTerminal)
    }

    private static let pulls = ["Always": "always", "IfNotPresent": "missing", "Never": "never"]

    /// The image, and what is said to it. Words before its own arguments are its entry point.
    private mutating func exchangeOperands(_ unit: inout PodmanUnit) {
        var entry = command.isEmpty ? nil : JSON.array(command.map { .string($0) }).line
        unit.text("--entrypoint", &entry)
        let full = Container.fullName(image)
        var short = image == full ? nil : image
        unit.preserved("Image", &short)
        guard unit.isReading else {
            unit.operands = [Literal.escape(full)] + arguments.map(Literal.escape)
            return
        }
        if let entry { command = Container.words(entry) }
        let texts = unit.operands.map(Literal.unescape)
        for (word, text) in zip(unit.operands, texts) where text == nil {
            unit.reject("the argument '\(word)' has no equivalent in Kubernetes")
        }
        image = (texts.first ?? nil) ?? ""
        if let short, Container.fullName(short) == image { image = short }
        arguments = texts.dropFirst().compactMap { $0 }
        if image.isEmpty { unit.reject("the podman command has no image") }
    }

    /// Kubernetes takes images without a registry from Docker's; podman wants to be told.
    private static func fullName(_ image: String) -> String {
        let parts = image.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2 else { return "docker.io/library/" + image }
        let isRegistry = parts[0] == "localhost" || parts[0].contains(".") || parts[0].contains(":")
        return isRegistry ? image : "docker.io/" + image
    }

    private static func words(_ entry: String) -> [String] {
        guard entry.hasPrefix("["), case .array(let items)? = try? JSON(parsing: Array(entry.utf8))
        else { return [entry] }
        return items.compactMap(\.text)
    }

    // MARK: Rights

    /// What the Pod says for all is written out at each, and taken back on the way home.
    private mutating func exchangeRights(_ unit: inout PodmanUnit, _ pod: PodSecurity) {
        var identity = unit.isReading ? nil : security.identity(pod)
        unit.text("--user", &identity)
        unit.flag("--read-only", &security.isReadOnly)
        unit.flag("--privileged", &security.isPrivileged)
        unit.texts("--cap-add", &security.capabilities.added)
        unit.texts("--cap-drop", &security.capabilities.dropped)
        unit.preserved("RunAsNonRoot", &security.isNotRoot)
        unit.preserved("SeccompProfile", &security.filter)
        var options = unit.isReading ? [] : security.options(pod)
        unit.texts("--security-opt", &options)
        unit.derived("--group-add", pod.allGroups.map(String.init))
        guard unit.isReading else { return }
        security.take(identity, options, pod, &unit)
    }

    // MARK: Resources

    private mutating func exchangeResources(_ unit: inout PodmanUnit) {
        var implied: String?
        if !unit.isReading {
            var words: [String] = []
            if resources.requests.cpu == nil, resources.limits.cpu != nil { words.append("cpu") }
            if resources.requests.memory == nil, resources.limits.memory != nil {
                words.append("memory")
            }
            implied = words.isEmpty ? nil : words.joined(separator: ",")
        }
        // A limit without a request is a request, too.
        var asked = Resources.Amounts()
        asked.cpu = resources.requests.cpu ?? resources.limits.cpu
        asked.memory = resources.requests.memory ?? resources.limits.memory
        unit.one("X-Martlet/CPU", &asked.cpu, write: \.word, read: { Cores(.text($0)) })
        unit.one("X-Martlet/Memory", &asked.memory, write: \.word, read: ByteCount.init(word:))
        unit.one(
            "Service/CPUQuota", &resources.limits.cpu, write: \.percent, read: Cores.init(percent:))
        unit.one(
            "Service/MemoryMax", &resources.limits.memory, write: \.word,
            read: ByteCount.init(word:))
        unit.preserved("ImpliedRequests", &implied)
        unit.derived(
            "Service/CPUWeight",
            asked.cpu.map { [String(max(1, min(10_000, $0.thousandths / 10)))] } ?? [])
        unit.derived("Service/MemoryLow", asked.memory.map { [$0.word] } ?? [])
        guard unit.isReading else { return }
        let words = (implied ?? "").split(separator: ",")
        resources.requests.cpu = words.contains("cpu") ? nil : asked.cpu
        resources.requests.memory = words.contains("memory") ? nil : asked.memory
    }

    // MARK: Volumes

    private mutating func exchangeMounts(_ unit: inout PodmanUnit, _ context: PodContext) {
        let pod = context.pod
        unit.many(
            "--volume", &mounts,
            write: { mount in
                let source =
                    pod.volumes.first { $0.name == mount.volume }?.source(context.names, pod)
                    ?? mount.volume
                return mount.flag(source, pod)
            },
            read: { Mount($0, pod, context.names) })
    }
}

// MARK: Variables

extension Variable {
    /// What is known only where it runs, in systemd's words. A Pod is called as its host, "web-1"; outside of
    /// an instance `%i` is nothing, and tells the name from a text.
    private static func fields(_ names: WorkloadNames) -> [(path: String, text: String)] {
        [
            ("spec.nodeName", "%H"), ("metadata.namespace", "${NAMESPACE}"),
            ("metadata.name", names.name + (names.isTemplate ? "-%i" : "%i")),
        ]
    }

    /// "NAME=value"
    fileprivate func flag(_ names: WorkloadNames) -> String {
        let field = Variable.fields(names).first { $0.path == source?.field?.path }?.text
        return Literal.escape(name) + "=" + (field ?? Literal.escape(value ?? ""))
    }

    fileprivate init?(flag: String, _ names: WorkloadNames) {
        guard let pair = Pair(flag), let name = Literal.unescape(pair.name) else { return nil }
        self.name = name
        if let field = Variable.fields(names).first(where: { $0.text == pair.value }) {
            source = Source()
            source?.field = Source.Field()
            source?.field?.path = field.path
        } else {
            guard let text = Literal.unescape(pair.value) else { return nil }
            value = text
        }
    }
}

extension VariableSource {
    /// Where systemd puts what the cluster keeps for a unit.
    private static let folder = "%d/"

    fileprivate var flag: String { VariableSource.folder + (secret?.name ?? "") }

    fileprivate init?(flag: String) {
        guard flag.hasPrefix(VariableSource.folder) else { return nil }
        secret = Secret()
        secret?.name = String(flag.dropFirst(VariableSource.folder.count))
    }
}

// MARK: Rights

extension PodSecurity {
    /// The group that owns volumes is everybody's.
    var allGroups: [Int] { groups + (filesGroup.map { [$0] } ?? []) }
}

extension Security {
    /// "1000:1000"
    fileprivate func identity(_ pod: PodSecurity) -> String? {
        guard let user = user ?? pod.user else { return nil }
        return "\(user)" + ((group ?? pod.group).map { ":\($0)" } ?? "")
    }

    fileprivate func options(_ pod: PodSecurity) -> [String] {
        (mayGainRights == false ? ["no-new-privileges"] : [])
            + ((filter ?? pod.filter)?.type == "Unconfined" ? ["seccomp=unconfined"] : [])
    }

    fileprivate mutating func take(
        _ identity: String?, _ options: [String], _ pod: PodSecurity, _ unit: inout PodmanUnit
    ) {
        let ids = (identity ?? "").split(separator: ":", omittingEmptySubsequences: false).map {
            Int($0)
        }
        if let identity, ids.contains(nil) || ids.count > 2 {
            unit.reject("'--user=\(identity)' has no equivalent in Kubernetes: use numeric IDs")
        }
        if identity == nil, pod.user != nil {
            unit.reject("'--user' is missing although the Pod sets 'runAsUser'")
        }
        let found = ids.first ?? nil
        let foundGroup = ids.count > 1 ? ids[1] : nil
        user = found == pod.user ? nil : found
        group = foundGroup == pod.group ? nil : foundGroup
        for option in options {
            switch option {
            case "no-new-privileges": mayGainRights = false
            case "seccomp=unconfined":
                guard (filter ?? pod.filter)?.type != "Unconfined" else { break }
                filter = Filter()
                filter?.type = "Unconfined"
            default: unit.reject("'--security-opt=\(option)' has no equivalent in Kubernetes")
            }
        }
    }
}

// MARK: Volumes

extension Volume {
    /// What podman is given for it.
    func source(_ names: WorkloadNames, _ pod: Pod) -> String {
        if let host { return Literal.escape(host.path) }
        if let claimed { return names.claim(claimed.claim) }
        return "%t/" + folder(names)
    }

    /// Below /run, while the Pod is there.
    func folder(_ names: WorkloadNames) -> String { "\(names.runtimeDirectory)/\(name)" }
}

extension Mount {
    /// What has to be there before podman can take a part of a volume; it may be a file.
    func preparation(_ names: WorkloadNames, _ pod: Pod) -> String? {
        guard let inner, let volume = pod.volumes.first(where: { $0.name == self.volume }) else {
            return nil
        }
        return "-/usr/bin/mkdir -p "
            + Quoting.quote(volume.source(names, pod) + "/" + Literal.escape(inner))
    }

    fileprivate func flag(_ source: String, _ pod: Pod) -> String {
        let isNamed = !source.hasPrefix("/") && !source.hasPrefix("%t/")
        // Files of a volume that podman made belong to whoever uses it.
        let options =
            (isReadOnly == true ? ["ro"] : [])
            + (isNamed && pod.security.filesGroup != nil ? ["U"] : [])
        let inner = inner.map { "/" + Literal.escape($0) } ?? ""
        return source + inner + ":" + Literal.escape(path)
            + (options.isEmpty ? "" : ":" + options.joined(separator: ","))
    }

    fileprivate init?(_ flag: String, _ pod: Pod, _ names: WorkloadNames) {
        let parts = flag.fields(":")
        guard (2...3).contains(parts.count), let path = Literal.unescape(parts[1]) else {
            return nil
        }
        let options = parts.count == 3 ? parts[2].split(separator: ",").map(String.init) : []
        guard options.allSatisfy({ ["ro", "rw", "z", "Z", "U"].contains($0) }) else { return nil }
        let within = pod.volumes.filter { volume in
            let source = volume.source(names, pod)
            return parts[0] == source || parts[0].utf8.starts(with: (source + "/").utf8)
        }
        // Of one within another, the inner one.
        let known = within.max {
            $0.source(names, pod).utf8.count < $1.source(names, pod).utf8.count
        }
        guard let known else { return nil }
        volume = known.name
        let rest = parts[0].utf8.dropFirst(known.source(names, pod).utf8.count + 1)
        guard let inner = Literal.unescape(String(decoding: rest, as: UTF8.self)) else {
            return nil
        }
        self.inner = inner.isEmpty ? nil : inner
        self.path = path
        isReadOnly = options.contains("ro") ? true : nil
    }
}

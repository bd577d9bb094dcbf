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
        unit.deriveHooks(self, context)
    }

    private mutating func exchangeProgram(_ unit: inout PodmanUnit, _ context: PodContext) {
        unit.one(
            "--pull", &pull, write: { Container.pulls[$0]! },
            read: { word in
                Container.pulls.keys.sorted().first { Container.pulls[$0] == word }
            })
        unit.text("--workdir", &folder)
        exchangeProcess(&unit, context.names)
        unit.flag("--interactive", &hasInput)
        unit.flag("--tty", &hasTerminal)
    }

    private static let pulls = ["Always": "always", "IfNotPresent": "missing", "Never": "never"]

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
        let hasFiles = pod.volumes.contains { $0.name == volume && $0.files != nil }
        let options =
            (isReadOnly == true || hasFiles ? ["ro"] : [])
            + (isNamed && pod.security.filesGroup != nil ? ["U"] : [])
            + (Mount.propagations[propagation ?? ""].map { [$0] } ?? [])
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
        let allowed = ["ro", "rw", "z", "Z", "U"] + Mount.propagations.values
        guard options.allSatisfy(allowed.contains) else { return nil }
        propagation = Mount.propagations.filter { options.contains($0.value) }.keys.min()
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

internal import YAML

/// One container of a Pod, as a manifest has it.
struct Container: ManifestPart {
    var name = ""
    var image = ""
    var pull: String?
    var command: [String] = []
    var arguments: [String] = []
    var folder: String?
    var environment: [Variable] = []
    var sources: [VariableSource] = []
    var ports: [Port] = []
    var resources = Resources()
    var liveness: Probe?
    var readiness: Probe?
    var startup: Probe?
    var lifecycle = Lifecycle()
    var security = Security()
    var mounts: [Mount] = []
    var hasInput: Bool?
    var hasTerminal: Bool?
    var source = SourceLine()

    mutating func fill(_ coder: inout MappingCoder) {
        if coder.isReading { source.line = coder.line("name") }
        coder.requiredField("name", &name)
        coder.requiredField("image", &image)
        coder.choice("imagePullPolicy", &pull, ["Always", "IfNotPresent", "Never"])
        coder.many("command", &command)
        coder.many("args", &arguments)
        coder.one("workingDir", &folder)
        coder.parts("env", &environment)
        coder.parts("envFrom", &sources)
        coder.parts("ports", &ports)
        coder.part("resources", &resources)
        coder.optional("livenessProbe", &liveness)
        coder.optional("readinessProbe", &readiness)
        coder.optional("startupProbe", &startup)
        coder.part("lifecycle", &lifecycle)
        coder.part("securityContext", &security)
        coder.parts("volumeMounts", &mounts)
        coder.flag("stdin", &hasInput)
        coder.flag("tty", &hasTerminal)
    }
}

struct Port: ManifestPart {
    var number: Int?
    var name: String?
    var outside: Int?
    var address: String?
    var transport: String?

    mutating func fill(_ coder: inout MappingCoder) {
        coder.one("containerPort", &number)
        coder.one("name", &name)
        coder.one("hostPort", &outside)
        coder.one("hostIP", &address)
        coder.choice("protocol", &transport, ["TCP", "UDP", "SCTP"], usual: "TCP")
    }
}

struct Resources: ManifestPart {
    struct Amounts: ManifestPart {
        var cpu: Cores?
        var memory: ByteCount?
        mutating func fill(_ coder: inout MappingCoder) {
            coder.one("cpu", &cpu)
            coder.one("memory", &memory)
        }
    }
    var requests = Amounts()
    var limits = Amounts()

    mutating func fill(_ coder: inout MappingCoder) {
        coder.part("requests", &requests)
        coder.part("limits", &limits)
    }
}

struct Action: ManifestPart {
    struct Command: ManifestPart {
        var words: [String] = []
        mutating func fill(_ coder: inout MappingCoder) { coder.many("command", &words) }
    }
    struct Request: ManifestPart {
        struct Header: ManifestPart {
            var name = ""
            var value: String?
            mutating func fill(_ coder: inout MappingCoder) {
                coder.requiredField("name", &name)
                coder.one("value", &value)
            }
        }
        var path: String?
        var port: Reference?
        var scheme: String?
        var host: String?
        var headers: [Header] = []
        mutating func fill(_ coder: inout MappingCoder) {
            coder.one("path", &path)
            coder.one("port", &port)
            coder.one("host", &host)
            coder.parts("httpHeaders", &headers)
            coder.choice("scheme", &scheme, ["HTTP", "HTTPS"], usual: "HTTP")
        }
    }
    struct Socket: ManifestPart {
        var port: Reference?
        mutating func fill(_ coder: inout MappingCoder) { coder.one("port", &port) }
    }
    var command: Command?
    var request: Request?
    var socket: Socket?

    mutating func fill(_ coder: inout MappingCoder) {
        coder.optional("exec", &command)
        coder.optional("httpGet", &request)
        coder.optional("tcpSocket", &socket)
        guard coder.isReading, socket == nil else { return }
        var call: YAML?
        coder.one("grpc", &call)
        guard let call else { return }
        socket = Socket(port: call["port"].flatMap { Reference($0) })
        coder.warn("a 'grpc' probe only checks that its port accepts connections", call.line)
    }
}

struct Probe: ManifestPart {
    var action = Action()
    var delay: Int?
    var period: Int?
    var timeout: Int?
    var successes: Int?
    var failures: Int?

    mutating func fill(_ coder: inout MappingCoder) {
        action.fill(&coder)
        coder.one("initialDelaySeconds", &delay)
        coder.one("periodSeconds", &period)
        coder.one("timeoutSeconds", &timeout)
        coder.one("successThreshold", &successes)
        coder.one("failureThreshold", &failures)
    }
}

struct Lifecycle: ManifestPart {
    struct Hook: ManifestPart {
        var command: Action.Command?
        mutating func fill(_ coder: inout MappingCoder) { coder.optional("exec", &command) }
    }
    var begun: Hook?
    var ending: Hook?

    mutating func fill(_ coder: inout MappingCoder) {
        coder.optional("postStart", &begun)
        coder.optional("preStop", &ending)
    }
}

/// What a container may do. A Pod says some of it for all of its containers.
struct Security: ManifestPart {
    struct Capabilities: ManifestPart {
        var added: [String] = []
        var dropped: [String] = []
        mutating func fill(_ coder: inout MappingCoder) {
            coder.many("add", &added)
            coder.many("drop", &dropped)
        }
    }
    struct Filter: ManifestPart {
        var type: String?
        mutating func fill(_ coder: inout MappingCoder) {
            coder.choice("type", &type, ["RuntimeDefault", "Unconfined"])
        }
    }
    var user: Int?
    var group: Int?
    var isNotRoot: Bool?
    var isReadOnly: Bool?
    var mayGainRights: Bool?
    var isPrivileged: Bool?
    var capabilities = Capabilities()
    var filter: Filter?

    mutating func fill(_ coder: inout MappingCoder) {
        coder.one("runAsUser", &user)
        coder.one("runAsGroup", &group)
        coder.one("runAsNonRoot", &isNotRoot)
        coder.flag("readOnlyRootFilesystem", &isReadOnly)
        coder.one("allowPrivilegeEscalation", &mayGainRights)
        coder.flag("privileged", &isPrivileged)
        coder.part("capabilities", &capabilities)
        coder.optional("seccompProfile", &filter)
    }
}

struct Mount: ManifestPart {
    var volume = ""
    var path = ""
    var isReadOnly: Bool?
    var inner: String?
    var propagation: String?

    /// With podman's options.
    static let propagations = ["HostToContainer": "rslave", "Bidirectional": "rshared"]

    mutating func fill(_ coder: inout MappingCoder) {
        coder.requiredField("name", &volume)
        coder.requiredField("mountPath", &path)
        coder.flag("readOnly", &isReadOnly)
        coder.one("subPath", &inner)
        coder.choice(
            "mountPropagation", &propagation, ["None"] + Mount.propagations.keys.sorted(),
            usual: "None")
    }
}

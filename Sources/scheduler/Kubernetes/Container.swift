/// One container of a Pod, as a manifest has it.
struct Container: Part {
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
    var place = Place()

    mutating func fill(_ form: inout Form) {
        if form.isReading { place.line = form.line("name") }
        form.needed("name", &name)
        form.needed("image", &image)
        form.choice("imagePullPolicy", &pull, ["Always", "IfNotPresent", "Never"])
        form.many("command", &command)
        form.many("args", &arguments)
        form.one("workingDir", &folder)
        form.parts("env", &environment)
        form.parts("envFrom", &sources)
        form.parts("ports", &ports)
        form.part("resources", &resources)
        form.optional("livenessProbe", &liveness)
        form.optional("readinessProbe", &readiness)
        form.optional("startupProbe", &startup)
        form.part("lifecycle", &lifecycle)
        form.part("securityContext", &security)
        form.parts("volumeMounts", &mounts)
        form.truth("stdin", &hasInput)
        form.truth("tty", &hasTerminal)
    }
}

struct Variable: Part {
    /// What is known only where it runs.
    struct Source: Part {
        struct Field: Part {
            var path: String?
            mutating func fill(_ form: inout Form) {
                form.choice(
                    "fieldPath", &path, ["metadata.name", "metadata.namespace", "spec.nodeName"])
            }
        }
        var field: Field?
        mutating func fill(_ form: inout Form) { form.optional("fieldRef", &field) }
    }
    var name = ""
    var value: String?
    var source: Source?

    mutating func fill(_ form: inout Form) {
        form.needed("name", &name)
        form.one("value", &value)
        form.optional("valueFrom", &source)
    }
}

/// A secret of the cluster whose text is lines as "NAME=value".
struct VariableSource: Part {
    struct Secret: Part {
        var name = ""
        mutating func fill(_ form: inout Form) { form.needed("name", &name) }
    }
    var secret: Secret?
    mutating func fill(_ form: inout Form) { form.optional("secretRef", &secret) }
}

struct Port: Part {
    var number: Int?
    var name: String?
    var outside: Int?
    var address: String?
    var transport: String?

    mutating func fill(_ form: inout Form) {
        form.one("containerPort", &number)
        form.one("name", &name)
        form.one("hostPort", &outside)
        form.one("hostIP", &address)
        form.choice("protocol", &transport, ["TCP", "UDP", "SCTP"], usual: "TCP")
    }
}

struct Resources: Part {
    struct Amounts: Part {
        var cpu: Cores?
        var memory: ByteCount?
        mutating func fill(_ form: inout Form) {
            form.one("cpu", &cpu)
            form.one("memory", &memory)
        }
    }
    var requests = Amounts()
    var limits = Amounts()

    mutating func fill(_ form: inout Form) {
        form.part("requests", &requests)
        form.part("limits", &limits)
    }
}

struct Action: Part {
    struct Command: Part {
        var words: [String] = []
        mutating func fill(_ form: inout Form) { form.many("command", &words) }
    }
    struct Request: Part {
        var path: String?
        var port: Reference?
        var scheme: String?
        mutating func fill(_ form: inout Form) {
            form.one("path", &path)
            form.one("port", &port)
            form.choice("scheme", &scheme, ["HTTP", "HTTPS"], usual: "HTTP")
        }
    }
    struct Socket: Part {
        var port: Reference?
        mutating func fill(_ form: inout Form) { form.one("port", &port) }
    }
    var command: Command?
    var request: Request?
    var socket: Socket?

    mutating func fill(_ form: inout Form) {
        form.optional("exec", &command)
        form.optional("httpGet", &request)
        form.optional("tcpSocket", &socket)
    }
}

struct Probe: Part {
    var action = Action()
    var delay: Int?
    var period: Int?
    var timeout: Int?
    var successes: Int?
    var failures: Int?

    mutating func fill(_ form: inout Form) {
        action.fill(&form)
        form.one("initialDelaySeconds", &delay)
        form.one("periodSeconds", &period)
        form.one("timeoutSeconds", &timeout)
        form.one("successThreshold", &successes)
        form.one("failureThreshold", &failures)
    }
}

struct Lifecycle: Part {
    struct Hook: Part {
        var command: Action.Command?
        mutating func fill(_ form: inout Form) { form.optional("exec", &command) }
    }
    var begun: Hook?
    var ending: Hook?

    mutating func fill(_ form: inout Form) {
        form.optional("postStart", &begun)
        form.optional("preStop", &ending)
    }
}

/// What a container may do. A Pod says some of it for all of its containers.
struct Security: Part {
    struct Capabilities: Part {
        var added: [String] = []
        var dropped: [String] = []
        mutating func fill(_ form: inout Form) {
            form.many("add", &added)
            form.many("drop", &dropped)
        }
    }
    struct Filter: Part {
        var type: String?
        mutating func fill(_ form: inout Form) {
            form.choice("type", &type, ["RuntimeDefault", "Unconfined"])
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

    mutating func fill(_ form: inout Form) {
        form.one("runAsUser", &user)
        form.one("runAsGroup", &group)
        form.one("runAsNonRoot", &isNotRoot)
        form.truth("readOnlyRootFilesystem", &isReadOnly)
        form.one("allowPrivilegeEscalation", &mayGainRights)
        form.truth("privileged", &isPrivileged)
        form.part("capabilities", &capabilities)
        form.optional("seccompProfile", &filter)
    }
}

struct Mount: Part {
    var volume = ""
    var path = ""
    var isReadOnly: Bool?
    var inner: String?

    mutating func fill(_ form: inout Form) {
        form.needed("name", &volume)
        form.needed("mountPath", &path)
        form.truth("readOnly", &isReadOnly)
        form.one("subPath", &inner)
    }
}

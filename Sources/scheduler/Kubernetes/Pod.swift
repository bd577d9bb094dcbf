/// What a manifest says of the containers that run together.
struct Pod: Part {
    var first: [Container] = []
    var containers: [Container] = []
    var volumes: [Volume] = []
    var restart: String?
    var grace: Int?
    var machine: String?
    var labels: [Pair] = []
    var affinity = Affinity()
    var spread: [Spread] = []
    var tolerations: [Toleration] = []
    var priority: String?
    var hasHostNetwork: Bool?
    var hasHostProcesses: Bool?
    var hasHostIPC: Bool?
    var sharesProcesses: Bool?
    var hostname: String?
    var nameService: String?
    var resolver = Resolver()
    var aliases: [Alias] = []
    var security = PodSecurity()
    var wantsToken: Bool?
    var wantsLinks: Bool?

    /// Seconds between being told to end and being ended.
    static let usualGrace = 30

    mutating func fill(_ form: inout Form) {
        form.parts("initContainers", &first)
        form.parts("containers", &containers)
        form.parts("volumes", &volumes)
        form.choice("restartPolicy", &restart, ["Always", "OnFailure", "Never"], usual: "Always")
        form.one("terminationGracePeriodSeconds", &grace)
        if form.isReading, grace == Pod.usualGrace { grace = nil }
        form.one("nodeName", &machine)
        form.pairs("nodeSelector", &labels)
        form.part("affinity", &affinity)
        form.parts("topologySpreadConstraints", &spread)
        form.parts("tolerations", &tolerations)
        form.one("priorityClassName", &priority)
        form.truth("hostNetwork", &hasHostNetwork)
        form.truth("hostPID", &hasHostProcesses)
        form.truth("hostIPC", &hasHostIPC)
        form.truth("shareProcessNamespace", &sharesProcesses)
        form.one("hostname", &hostname)
        form.choice(
            "dnsPolicy", &nameService,
            ["ClusterFirst", "ClusterFirstWithHostNet", "Default", "None"], usual: "ClusterFirst")
        form.part("dnsConfig", &resolver)
        form.parts("hostAliases", &aliases)
        form.part("securityContext", &security)
        let line = form.line("automountServiceAccountToken")
        form.one("automountServiceAccountToken", &wantsToken)
        if form.isReading, wantsToken == true {
            form.refuse(
                "'automountServiceAccountToken' is not supported: there is no Kubernetes API "
                    + "server",
                line)
        }
        form.one("enableServiceLinks", &wantsLinks, isIdle: true)
    }
}

struct PodSecurity: Part {
    struct Setting: Part {
        var name = ""
        var value = ""
        mutating func fill(_ form: inout Form) {
            form.needed("name", &name)
            form.needed("value", &value)
        }
    }
    var user: Int?
    var group: Int?
    var isNotRoot: Bool?
    var filesGroup: Int?
    var groups: [Int] = []
    var settings: [Setting] = []
    var filter: Security.Filter?

    mutating func fill(_ form: inout Form) {
        form.one("runAsUser", &user)
        form.one("runAsGroup", &group)
        form.one("runAsNonRoot", &isNotRoot)
        form.one("fsGroup", &filesGroup)
        form.many("supplementalGroups", &groups)
        form.parts("sysctls", &settings)
        form.optional("seccompProfile", &filter)
    }
}

struct Resolver: Part {
    struct Option: Part {
        var name = ""
        var value: String?
        mutating func fill(_ form: inout Form) {
            form.needed("name", &name)
            form.one("value", &value)
        }
    }
    var servers: [String] = []
    var domains: [String] = []
    var options: [Option] = []

    mutating func fill(_ form: inout Form) {
        form.many("nameservers", &servers)
        form.many("searches", &domains)
        form.parts("options", &options)
    }
}

struct Alias: Part {
    var address = ""
    var names: [String] = []
    mutating func fill(_ form: inout Form) {
        form.needed("ip", &address)
        form.many("hostnames", &names)
    }
}

struct Toleration: Part {
    var key: String?
    var comparison: String?
    var value: String?
    var effect: String?
    var seconds: Int?

    mutating func fill(_ form: inout Form) {
        form.one("key", &key)
        form.choice("operator", &comparison, ["Exists", "Equal"])
        form.one("value", &value)
        form.choice("effect", &effect, ["NoSchedule", "PreferNoSchedule", "NoExecute"])
        form.one("tolerationSeconds", &seconds)
    }
}

struct Volume: Part {
    struct Host: Part {
        var path = ""
        var type: String?
        mutating func fill(_ form: inout Form) {
            form.needed("path", &path)
            form.choice(
                "type", &type, ["", "Directory", "DirectoryOrCreate", "File", "Socket"], usual: "")
        }
    }
    struct Scratch: Part {
        var medium: String?
        mutating func fill(_ form: inout Form) {
            form.choice("medium", &medium, ["", "Memory"], usual: "")
        }
    }
    struct Claimed: Part {
        var claim = ""
        mutating func fill(_ form: inout Form) { form.needed("claimName", &claim) }
    }
    var name = ""
    var host: Host?
    var scratch: Scratch?
    var claimed: Claimed?

    mutating func fill(_ form: inout Form) {
        form.needed("name", &name)
        form.optional("hostPath", &host)
        form.optional("emptyDir", &scratch)
        form.optional("persistentVolumeClaim", &claimed)
    }
}

/// What a manifest says of the containers that run together.
struct Pod: ManifestPart {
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
    /// The Services that select it. They are manifests of their own.
    var services: [Service] = []

    /// Seconds between being told to end and being ended.
    static let usualGrace = 30

    mutating func fill(_ coder: inout MappingCoder) {
        coder.parts("initContainers", &first)
        coder.parts("containers", &containers)
        coder.parts("volumes", &volumes)
        coder.choice("restartPolicy", &restart, ["Always", "OnFailure", "Never"], usual: "Always")
        coder.one("terminationGracePeriodSeconds", &grace)
        if coder.isReading, grace == Pod.usualGrace { grace = nil }
        coder.one("nodeName", &machine)
        coder.pairs("nodeSelector", &labels)
        coder.part("affinity", &affinity)
        coder.parts("topologySpreadConstraints", &spread)
        coder.parts("tolerations", &tolerations)
        coder.one("priorityClassName", &priority)
        coder.flag("hostNetwork", &hasHostNetwork)
        coder.flag("hostPID", &hasHostProcesses)
        coder.flag("hostIPC", &hasHostIPC)
        coder.flag("shareProcessNamespace", &sharesProcesses)
        coder.one("hostname", &hostname)
        coder.choice(
            "dnsPolicy", &nameService,
            ["ClusterFirst", "ClusterFirstWithHostNet", "Default", "None"], usual: "ClusterFirst")
        coder.part("dnsConfig", &resolver)
        coder.parts("hostAliases", &aliases)
        coder.part("securityContext", &security)
        let line = coder.line("automountServiceAccountToken")
        coder.one("automountServiceAccountToken", &wantsToken)
        if coder.isReading, wantsToken == true {
            coder.warn(
                "'automountServiceAccountToken' has no effect: there is no Kubernetes API server",
                line)
        }
        coder.one("enableServiceLinks", &wantsLinks, isIdle: true)
    }
}

struct PodSecurity: ManifestPart {
    struct Setting: ManifestPart {
        var name = ""
        var value = ""
        mutating func fill(_ coder: inout MappingCoder) {
            coder.requiredField("name", &name)
            coder.requiredField("value", &value)
        }
    }
    var user: Int?
    var group: Int?
    var isNotRoot: Bool?
    var filesGroup: Int?
    var groups: [Int] = []
    var settings: [Setting] = []
    var filter: Security.Filter?

    mutating func fill(_ coder: inout MappingCoder) {
        coder.one("runAsUser", &user)
        coder.one("runAsGroup", &group)
        coder.one("runAsNonRoot", &isNotRoot)
        coder.one("fsGroup", &filesGroup)
        coder.many("supplementalGroups", &groups)
        coder.parts("sysctls", &settings)
        coder.optional("seccompProfile", &filter)
    }
}

struct Resolver: ManifestPart {
    struct Option: ManifestPart {
        var name = ""
        var value: String?
        mutating func fill(_ coder: inout MappingCoder) {
            coder.requiredField("name", &name)
            coder.one("value", &value)
        }
    }
    var servers: [String] = []
    var domains: [String] = []
    var options: [Option] = []

    mutating func fill(_ coder: inout MappingCoder) {
        coder.many("nameservers", &servers)
        coder.many("searches", &domains)
        coder.parts("options", &options)
    }
}

struct Alias: ManifestPart {
    var address = ""
    var names: [String] = []
    mutating func fill(_ coder: inout MappingCoder) {
        coder.requiredField("ip", &address)
        coder.many("hostnames", &names)
    }
}

struct Toleration: ManifestPart {
    var key: String?
    var comparison: String?
    var value: String?
    var effect: String?
    var seconds: Int?

    mutating func fill(_ coder: inout MappingCoder) {
        coder.one("key", &key)
        coder.choice("operator", &comparison, ["Exists", "Equal"])
        coder.one("value", &value)
        coder.choice("effect", &effect, ["NoSchedule", "PreferNoSchedule", "NoExecute"])
        coder.one("tolerationSeconds", &seconds)
    }
}

struct Volume: ManifestPart {
    struct Host: ManifestPart {
        var path = ""
        var type: String?
        mutating func fill(_ coder: inout MappingCoder) {
            coder.requiredField("path", &path)
            coder.choice(
                "type", &type,
                [
                    "", "Directory", "DirectoryOrCreate", "File", "FileOrCreate", "Socket",
                    "CharDevice",
                    "BlockDevice",
                ], usual: "")
        }
    }
    struct Scratch: ManifestPart {
        var medium: String?
        mutating func fill(_ coder: inout MappingCoder) {
            coder.choice("medium", &medium, ["", "Memory"], usual: "")
        }
    }
    struct Claimed: ManifestPart {
        var claim = ""
        mutating func fill(_ coder: inout MappingCoder) { coder.requiredField("claimName", &claim) }
    }
    /// The keys of a ConfigMap or a Secret as files.
    struct Files: ManifestPart {
        struct Item: ManifestPart {
            var key = ""
            var path = ""
            var mode: Int?
            mutating func fill(_ coder: inout MappingCoder) {
                coder.requiredField("key", &key)
                coder.requiredField("path", &path)
                coder.one("mode", &mode)
            }
        }
        var configMapName: String?
        var secretName: String?
        var items: [Item] = []
        var mode: Int?
        var isOptional: Bool?

        var name: String { secretName ?? configMapName ?? "" }

        mutating func fill(_ coder: inout MappingCoder) {
            coder.one("name", &configMapName)
            coder.one("secretName", &secretName)
            coder.parts("items", &items)
            coder.one("defaultMode", &mode)
            coder.flag("optional", &isOptional)
        }
    }
    var name = ""
    var host: Host?
    var scratch: Scratch?
    var claimed: Claimed?
    var secret: Files?
    var configMap: Files?

    var files: Files? { secret ?? configMap }
    var sourceCount: Int {
        [host != nil, scratch != nil, claimed != nil, secret != nil, configMap != nil].count { $0 }
    }

    mutating func fill(_ coder: inout MappingCoder) {
        coder.requiredField("name", &name)
        coder.optional("hostPath", &host)
        coder.optional("emptyDir", &scratch)
        coder.optional("persistentVolumeClaim", &claimed)
        coder.optional("secret", &secret)
        coder.optional("configMap", &configMap)
    }
}

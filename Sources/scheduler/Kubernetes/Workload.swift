internal import UnitFiles
internal import YAML

/// A manifest of one of the kinds that run containers.
struct Workload: ManifestPart {
    enum Kind: String, CaseIterable, Sendable {
        case pod = "Pod"
        case deployment = "Deployment"
        case stateful = "StatefulSet"
        case daemon = "DaemonSet"
        case job = "Job"
        case cron = "CronJob"

        var version: String {
            switch self {
            case .pod: "v1"
            case .deployment, .stateful, .daemon: "apps/v1"
            case .job, .cron: "batch/v1"
            }
        }
    }

    var kind = Kind.pod
    var meta = Meta()
    var pod = Pod()
    var deployment = Deployment()
    var stateful = StatefulSet()
    var daemon = DaemonSet()
    var job = Job()
    var cron = CronJob()

    /// The metadata that its Pods have.
    var podMeta: Meta { kind == .pod ? meta : template.meta }

    mutating func fill(_ coder: inout MappingCoder) {
        var version: String? = kind.version
        var name: String? = kind.rawValue
        let line = coder.line("kind")
        if coder.isReading { (version, name) = (nil, nil) }
        coder.one("apiVersion", &version)
        coder.one("kind", &name)
        // Their Pods are updated too, which they would not be in Kubernetes.
        let isReplicated = name == "ReplicationController" || name == "ReplicaSet"
        guard let found = isReplicated ? .deployment : name.flatMap(Kind.init(rawValue:)) else {
            let kinds = Kind.allCases.map(\.rawValue).joined(separator: ", ")
            return coder.rejectMapping(
                "unsupported kind '\(name ?? "")': expected one of \(kinds), Service, ConfigMap, Secret",
                line)
        }
        kind = found
        let group = version?.split(separator: "/").first ?? ""
        if version != kind.version, !["v1", "apps", "batch", "extensions"].contains(group) {
            coder.reject(
                "unsupported apiVersion '\(version ?? "")' for \(kind.rawValue): use "
                    + "'\(kind.version)'",
                line)
        }
        coder.part("metadata", &meta)
        if coder.isReading, !Name.isSound(meta.name ?? "") {
            coder.reject(
                "invalid 'metadata.name': use lower-case letters, digits, '-' and '.'",
                coder.line("metadata"))
        }
        switch kind {
        case .pod: coder.part("spec", &pod)
        case .deployment: coder.part("spec", &deployment)
        case .stateful: coder.part("spec", &stateful)
        case .daemon: coder.part("spec", &daemon)
        case .job: coder.part("spec", &job)
        case .cron: coder.part("spec", &cron)
        }
        guard coder.isReading else { return }
        applyDefaults(&coder)
        check(&coder)
    }

    /// Where its containers are described.
    var template: Template {
        get {
            switch kind {
            case .pod: Template(meta: Meta(), pod: pod)
            case .deployment: deployment.template
            case .stateful: stateful.template
            case .daemon: daemon.template
            case .job: job.template
            case .cron: cron.template.job.template
            }
        }
        set {
            switch kind {
            case .pod: pod = newValue.pod
            case .deployment: deployment.template = newValue
            case .stateful: stateful.template = newValue
            case .daemon: daemon.template = newValue
            case .job: job.template = newValue
            case .cron: cron.template.job.template = newValue
            }
        }
    }

    /// What Pods are known by.
    var selector: [Pair] {
        switch kind {
        case .deployment: deployment.selector.labels
        case .stateful: stateful.selector.labels
        case .daemon: daemon.selector.labels
        case .pod, .job, .cron: []
        }
    }
}

enum Name {
    /// As Kubernetes has them.
    static func isSound(_ text: String) -> Bool {
        let isLetter = { (byte: UInt8) in
            (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte)
        }
        guard let first = text.utf8.first, let last = text.utf8.last, text.utf8.count <= Limits.name
        else { return false }
        return isLetter(first) && isLetter(last)
            && text.utf8.allSatisfy { isLetter($0) || $0 == 0x2D || $0 == 0x2E }
    }
}

struct Meta: ManifestPart {
    var name: String?
    var namespace: String?
    var labels: [Pair] = []
    var annotations: [Pair] = []

    init() {}

    mutating func fill(_ coder: inout MappingCoder) {
        coder.one("name", &name)
        if coder.isReading {
            var prefix: String?
            coder.one("generateName", &prefix)
            name = name ?? prefix.map { $0.hasSuffix("-") ? String($0.dropLast()) : $0 }
        }
        coder.one("namespace", &namespace)
        coder.pairs("labels", &labels)
        coder.pairs("annotations", &annotations)
    }
}

struct Template: ManifestPart {
    var meta = Meta()
    var pod = Pod()

    init() {}
    init(meta: Meta, pod: Pod) {
        self.meta = meta
        self.pod = pod
    }

    mutating func fill(_ coder: inout MappingCoder) {
        coder.part("metadata", &meta)
        coder.part("spec", &pod)
    }
}

/// How Pods get another text.
struct Strategy: ManifestPart {
    struct Rolling: ManifestPart {
        var surge: Reference?
        var unavailable: Reference?
        mutating func fill(_ coder: inout MappingCoder) {
            coder.one("maxSurge", &surge)
            coder.one("maxUnavailable", &unavailable)
            for share in [surge, unavailable].compactMap({ $0 })
            where share.share(of: 1, roundingUp: true) == nil {
                coder.reject(
                    "'maxSurge' and 'maxUnavailable' must be a number or a percentage, such as '25%'",
                    coder.line("maxSurge"))
            }
        }
    }
    var type: String?
    var rolling: Rolling?
    mutating func fill(_ coder: inout MappingCoder) {
        coder.choice("type", &type, ["RollingUpdate", "Recreate"])
        coder.optional("rollingUpdate", &rolling)
    }
}

struct Deployment: ManifestPart {
    var replicas: Int? = 1
    var selector = Selector()
    var template = Template()
    var strategy: Strategy?
    var settled: Int?
    var history: Int?
    var deadline: Int?

    mutating func fill(_ coder: inout MappingCoder) {
        coder.one("replicas", &replicas)
        // That of a ReplicationController is a plain mapping.
        if coder.peek("selector")?.entries?.contains(where: { !$0.key.hasPrefix("match") }) == true
        {
            coder.pairs("selector", &selector.labels)
        } else {
            coder.part("selector", &selector)
        }
        coder.part("template", &template)
        coder.optional("strategy", &strategy)
        coder.one("minReadySeconds", &settled)
        coder.one("revisionHistoryLimit", &history, isIdle: true)
        coder.one("progressDeadlineSeconds", &deadline)
    }
}

struct StatefulSet: ManifestPart {
    struct Claim: ManifestPart {
        struct Spec: ManifestPart {
            struct Resources: ManifestPart {
                struct Requests: ManifestPart {
                    var storage: String?
                    mutating func fill(_ coder: inout MappingCoder) {
                        coder.one("storage", &storage)
                    }
                }
                var requests = Requests()
                mutating func fill(_ coder: inout MappingCoder) {
                    coder.part("requests", &requests)
                }
            }
            var modes: [String] = []
            var storage: String?
            var resources = Resources()
            mutating func fill(_ coder: inout MappingCoder) {
                coder.many("accessModes", &modes)
                coder.one("storageClassName", &storage)
                coder.part("resources", &resources)
            }
        }
        var meta = Meta()
        var spec = Spec()
        mutating func fill(_ coder: inout MappingCoder) {
            coder.part("metadata", &meta)
            coder.part("spec", &spec)
        }
    }
    var replicas: Int? = 1
    var service: String?
    var selector = Selector()
    var template = Template()
    var claims: [Claim] = []
    var order: String?
    var strategy: Strategy?
    var settled: Int?
    var history: Int?

    mutating func fill(_ coder: inout MappingCoder) {
        coder.one("serviceName", &service)
        coder.one("replicas", &replicas)
        coder.choice(
            "podManagementPolicy", &order, ["OrderedReady", "Parallel"], usual: "OrderedReady")
        coder.part("selector", &selector)
        coder.part("template", &template)
        coder.parts("volumeClaimTemplates", &claims)
        coder.optional("updateStrategy", &strategy)
        coder.one("minReadySeconds", &settled)
        coder.one("revisionHistoryLimit", &history, isIdle: true)
    }
}

struct DaemonSet: ManifestPart {
    var selector = Selector()
    var template = Template()
    var strategy: Strategy?
    var settled: Int?
    var history: Int?

    mutating func fill(_ coder: inout MappingCoder) {
        coder.part("selector", &selector)
        coder.part("template", &template)
        coder.optional("updateStrategy", &strategy)
        coder.one("minReadySeconds", &settled)
        coder.one("revisionHistoryLimit", &history, isIdle: true)
    }
}

struct Job: ManifestPart {
    var parallel: Int?
    var completions: Int?
    var retries: Int?
    var deadline: Int?
    var kept: Int?
    var template = Template()

    mutating func fill(_ coder: inout MappingCoder) {
        coder.one("parallelism", &parallel)
        coder.one("completions", &completions)
        coder.one("backoffLimit", &retries)
        coder.one("activeDeadlineSeconds", &deadline)
        coder.one("ttlSecondsAfterFinished", &kept, isIdle: true)
        coder.part("template", &template)
    }
}

struct CronJob: ManifestPart {
    struct JobTemplate: ManifestPart {
        var meta = Meta()
        var job = Job()
        mutating func fill(_ coder: inout MappingCoder) {
            coder.part("metadata", &meta)
            coder.part("spec", &job)
        }
    }
    var schedule = ""
    var overlap: String?
    var isPaused: Bool?
    var late: Int?
    var good: Int?
    var bad: Int?
    var template = JobTemplate()

    mutating func fill(_ coder: inout MappingCoder) {
        coder.requiredField("schedule", &schedule)
        if coder.isReading, let known = CronSchedule(cron: schedule) { schedule = known.cron }
        coder.choice("concurrencyPolicy", &overlap, ["Forbid", "Allow", "Replace"])
        coder.one("startingDeadlineSeconds", &late, isIdle: true)
        coder.one("successfulJobsHistoryLimit", &good, isIdle: true)
        coder.one("failedJobsHistoryLimit", &bad, isIdle: true)
        coder.part("jobTemplate", &template)
    }
}

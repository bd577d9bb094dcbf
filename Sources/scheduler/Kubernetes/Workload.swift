internal import UnitFiles
internal import YAML

/// A manifest of one of the kinds that run containers.
struct Workload: Part {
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

    mutating func fill(_ form: inout Form) {
        var version: String? = kind.version
        var name: String? = kind.rawValue
        let line = form.line("kind")
        if form.isReading { (version, name) = (nil, nil) }
        form.one("apiVersion", &version)
        form.one("kind", &name)
        guard let found = name.flatMap(Kind.init(rawValue:)) else {
            let kinds = Kind.allCases.map(\.rawValue).joined(separator: ", ")
            return form.abandon("unsupported kind '\(name ?? "")': expected one of \(kinds)", line)
        }
        kind = found
        if version != kind.version {
            form.refuse(
                "unsupported apiVersion '\(version ?? "")' for \(kind.rawValue): use "
                    + "'\(kind.version)'",
                line)
        }
        form.part("metadata", &meta)
        if form.isReading, !Name.isSound(meta.name ?? "") {
            form.refuse(
                "invalid 'metadata.name': use lower-case letters, digits, '-' and '.'",
                form.line("metadata"))
        }
        switch kind {
        case .pod: form.part("spec", &pod)
        case .deployment: form.part("spec", &deployment)
        case .stateful: form.part("spec", &stateful)
        case .daemon: form.part("spec", &daemon)
        case .job: form.part("spec", &job)
        case .cron: form.part("spec", &cron)
        }
        if form.isReading { check(&form) }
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

struct Meta: Part {
    var name: String?
    var namespace: String?
    var labels: [Pair] = []
    var annotations: [Pair] = []

    init() {}

    mutating func fill(_ form: inout Form) {
        form.one("name", &name)
        form.one("namespace", &namespace)
        form.pairs("labels", &labels)
        form.pairs("annotations", &annotations)
    }
}

struct Template: Part {
    var meta = Meta()
    var pod = Pod()

    init() {}
    init(meta: Meta, pod: Pod) {
        self.meta = meta
        self.pod = pod
    }

    mutating func fill(_ form: inout Form) {
        form.part("metadata", &meta)
        form.part("spec", &pod)
    }
}

/// How Pods get another text.
struct Strategy: Part {
    struct Rolling: Part {
        var surge: Reference?
        var unavailable: Reference?
        mutating func fill(_ form: inout Form) {
            form.one("maxSurge", &surge)
            form.one("maxUnavailable", &unavailable)
            for share in [surge, unavailable].compactMap({ $0 })
            where share.share(of: 1, roundingUp: true) == nil {
                form.refuse(
                    "'maxSurge' and 'maxUnavailable' must be a number or a percentage, such as '25%'",
                    form.line("maxSurge"))
            }
        }
    }
    var type: String?
    var rolling: Rolling?
    mutating func fill(_ form: inout Form) {
        form.choice("type", &type, ["RollingUpdate", "Recreate"])
        form.optional("rollingUpdate", &rolling)
    }
}

struct Deployment: Part {
    var replicas: Int? = 1
    var selector = Selector()
    var template = Template()
    var strategy: Strategy?
    var settled: Int?
    var history: Int?
    var deadline: Int?

    mutating func fill(_ form: inout Form) {
        form.one("replicas", &replicas)
        form.part("selector", &selector)
        form.part("template", &template)
        form.optional("strategy", &strategy)
        form.one("minReadySeconds", &settled)
        form.one("revisionHistoryLimit", &history, isIdle: true)
        form.one("progressDeadlineSeconds", &deadline)
    }
}

struct StatefulSet: Part {
    struct Claim: Part {
        struct Spec: Part {
            struct Resources: Part {
                struct Requests: Part {
                    var storage: String?
                    mutating func fill(_ form: inout Form) { form.one("storage", &storage) }
                }
                var requests = Requests()
                mutating func fill(_ form: inout Form) { form.part("requests", &requests) }
            }
            var modes: [String] = []
            var storage: String?
            var resources = Resources()
            mutating func fill(_ form: inout Form) {
                form.many("accessModes", &modes)
                form.one("storageClassName", &storage)
                form.part("resources", &resources)
            }
        }
        var meta = Meta()
        var spec = Spec()
        mutating func fill(_ form: inout Form) {
            form.part("metadata", &meta)
            form.part("spec", &spec)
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

    mutating func fill(_ form: inout Form) {
        form.one("serviceName", &service)
        form.one("replicas", &replicas)
        form.choice(
            "podManagementPolicy", &order, ["OrderedReady", "Parallel"], usual: "OrderedReady")
        form.part("selector", &selector)
        form.part("template", &template)
        form.parts("volumeClaimTemplates", &claims)
        form.optional("updateStrategy", &strategy)
        form.one("minReadySeconds", &settled)
        form.one("revisionHistoryLimit", &history, isIdle: true)
    }
}

struct DaemonSet: Part {
    var selector = Selector()
    var template = Template()
    var strategy: Strategy?
    var settled: Int?
    var history: Int?

    mutating func fill(_ form: inout Form) {
        form.part("selector", &selector)
        form.part("template", &template)
        form.optional("updateStrategy", &strategy)
        form.one("minReadySeconds", &settled)
        form.one("revisionHistoryLimit", &history, isIdle: true)
    }
}

struct Job: Part {
    var parallel: Int?
    var completions: Int?
    var retries: Int?
    var deadline: Int?
    var kept: Int?
    var template = Template()

    mutating func fill(_ form: inout Form) {
        form.one("parallelism", &parallel)
        form.one("completions", &completions)
        form.one("backoffLimit", &retries)
        form.one("activeDeadlineSeconds", &deadline)
        form.one("ttlSecondsAfterFinished", &kept, isIdle: true)
        form.part("template", &template)
    }
}

struct CronJob: Part {
    struct JobTemplate: Part {
        var meta = Meta()
        var job = Job()
        mutating func fill(_ form: inout Form) {
            form.part("metadata", &meta)
            form.part("spec", &job)
        }
    }
    var schedule = ""
    var overlap: String?
    var isPaused: Bool?
    var late: Int?
    var good: Int?
    var bad: Int?
    var template = JobTemplate()

    mutating func fill(_ form: inout Form) {
        form.needed("schedule", &schedule)
        if form.isReading, let known = Schedule(cron: schedule) { schedule = known.cron }
        form.choice("concurrencyPolicy", &overlap, ["Forbid"])
        form.one("startingDeadlineSeconds", &late, isIdle: true)
        form.one("successfulJobsHistoryLimit", &good, isIdle: true)
        form.one("failedJobsHistoryLimit", &bad, isIdle: true)
        form.part("jobTemplate", &template)
    }
}

internal import UnitFiles

/// The part of a workload that says how many there are, and when.
extension Workload {
    var names: WorkloadNames {
        WorkloadNames(namespace: meta.namespace, name: meta.name ?? "", isTemplate: isSet)
    }

    private var isSet: Bool {
        switch kind {
        case .deployment, .stateful: true
        case .job: (job.completions ?? 1) > 1
        case .pod, .daemon, .cron: false
        }
    }

    var endsByItself: Bool { kind == .job || kind == .cron }

    /// All of it but its containers; `unit` is the unit of the Pod.
    mutating func exchangeHead(_ unit: inout PodmanUnit, _ names: WorkloadNames) {
        exchangeMeta(&unit)
        switch kind {
        case .pod: break
        case .deployment: exchangeDeployment(&unit)
        case .stateful: exchangeStateful(&unit)
        case .daemon: exchangeDaemon(&unit)
        case .job: job.exchange(&unit)
        case .cron: exchangeCron(&unit)
        }
        exchangePlace(&unit, names)
        var template = template
        template.pod.exchangeHead(&unit, names)
        self.template = template
    }

    private mutating func exchangeMeta(_ unit: inout PodmanUnit) {
        unit.one("X-Martlet/Namespace", &meta.namespace, write: { $0 }, read: { $0 })
        unit.preserved("Label", &meta.labels)
        // The one annotation that a unit has a line for.
        var description = meta.annotations.first {
            $0.name == Workload.description && Workload.isLine($0.value)
        }?.value
        unit.one("Unit/Description", &description, write: Literal.percent, read: Literal.unpercent)
        var others = meta.annotations.filter {
            $0.name != Workload.description || $0.value != description
        }
        unit.preserved("Annotation", &others)
        meta.annotations = (description.map { [Pair(Workload.description, $0)] } ?? []) + others
        var template = template
        unit.preserved("PodLabel", &template.meta.labels)
        unit.preserved("PodAnnotation", &template.meta.annotations)
        self.template = template
    }

    static let description = "kubernetes.io/description"

    private static func isLine(_ text: String) -> Bool {
        !text.isEmpty && text.utf8.allSatisfy { (0x20...0x7E).contains($0) && $0 != 0x5C }
            && text.first != " "
            && text.last != " "
    }

    // MARK: Kinds

    private mutating func exchangeDeployment(_ unit: inout PodmanUnit) {
        unit.number("X-Martlet/Count", &deployment.replicas)
        unit.preserved("Selector", &deployment.selector.labels)
        unit.preserved("Strategy", &deployment.strategy)
        unit.preserved("MinReadySeconds", &deployment.settled)
        unit.preserved("ProgressDeadlineSeconds", &deployment.deadline)
        unit.preserved("RevisionHistoryLimit", &deployment.history)
        unit.deriveUpdate(
            deployment.strategy, deployment.replicas ?? 1, deployment.settled, deployment.deadline)
    }

    private mutating func exchangeStateful(_ unit: inout PodmanUnit) {
        unit.number("X-Martlet/Count", &stateful.replicas)
        unit.preserved("Selector", &stateful.selector.labels)
        unit.preserved("ServiceName", &stateful.service)
        unit.preserved("PodManagementPolicy", &stateful.order)
        unit.preserved("VolumeClaim", &stateful.claims)
        unit.preserved("Strategy", &stateful.strategy)
        unit.preserved("MinReadySeconds", &stateful.settled)
        unit.preserved("RevisionHistoryLimit", &stateful.history)
        unit.deriveUpdate(stateful.strategy, stateful.replicas ?? 1, stateful.settled, nil)
    }

    private mutating func exchangeDaemon(_ unit: inout PodmanUnit) {
        unit.derived("X-Martlet/Global", ["yes"])
        unit.preserved("Selector", &daemon.selector.labels)
        unit.preserved("Strategy", &daemon.strategy)
        unit.preserved("MinReadySeconds", &daemon.settled)
        unit.preserved("RevisionHistoryLimit", &daemon.history)
        unit.deriveUpdate(daemon.strategy, 1, daemon.settled, nil)
    }

    private mutating func exchangeCron(_ unit: inout PodmanUnit) {
        var schedule: String? = unit.isReading ? nil : cron.schedule
        unit.one(
            "X-Martlet/Schedule", &schedule, write: { CronSchedule(cron: $0)?.calendar ?? "" },
            read: { CronSchedule(calendar: $0)?.cron })
        cron.schedule = schedule ?? ""
        unit.preserved("ConcurrencyPolicy", &cron.overlap)
        unit.preserved("StartingDeadlineSeconds", &cron.late)
        unit.preserved("SuccessfulJobsHistoryLimit", &cron.good)
        unit.preserved("FailedJobsHistoryLimit", &cron.bad)
        unit.preserved("JobLabel", &cron.template.meta.labels)
        unit.preserved("JobAnnotation", &cron.template.meta.annotations)
        cron.template.job.exchange(&unit)
    }
}

extension Job {
    fileprivate mutating func exchange(_ unit: inout PodmanUnit) {
        unit.derived("X-Martlet/Job", ["yes"])
        unit.one(
            "X-Martlet/Retry", &retries, write: { "attempts=\($0)" },
            read: { Int(line: String($0.dropFirst("attempts=".count))) })
        unit.one("Service/TimeoutStartSec", &deadline, write: { "\($0)" }, read: Int.init(line:))
        unit.preserved("Parallelism", &parallel)
        unit.preserved("Completions", &completions)
        unit.preserved("TTLSecondsAfterFinished", &kept)
        let count = completions ?? 1
        unit.derived("X-Martlet/Count", count > 1 ? ["\(count)"] : [])
    }
}

extension PodmanUnit {
    /// `Update=` as the strategy has it; without one, ours holds: one after the other.
    fileprivate mutating func deriveUpdate(
        _ strategy: Strategy?, _ count: Int, _ settled: Int?, _ deadline: Int?
    ) {
        var words: [String] = []
        if let strategy {
            let unavailable = strategy.rolling?.unavailable?.share(of: count, roundingUp: false)
            let surge = strategy.rolling?.surge?.share(of: count, roundingUp: true)
            let isAll = strategy.type == "Recreate"
            words.append("parallel=\(max(1, isAll ? count : unavailable ?? 1))")
            if let surge, surge > 0 { words.append("surge=\(surge)") }
        }
        if let settled { words.append("healthy=\(settled)s") }
        if let deadline { words.append("deadline=\(deadline)s") }
        derived("X-Martlet/Update", words.isEmpty ? [] : [words.joined(separator: " ")])
    }
}

extension Literal {
    /// In settings other than commands, only `%` has a meaning.
    static func percent(_ text: String) -> String {
        text.fields("%").joined(separator: "%%")
    }

    static func unpercent(_ text: String) -> String? {
        unescape(text.fields("$").joined(separator: "$$"))
    }
}

internal import UnitFiles

/// The part of a workload that says how many there are, and when.
extension Workload {
    var names: Names {
        Names(namespace: meta.namespace, name: meta.name ?? "", isSet: isSet)
    }

    private var isSet: Bool {
        switch kind {
        case .deployment, .stateful: true
        case .job: (job.completions ?? 1) > 1
        case .pod, .daemon, .cron: false
        }
    }

    var endsByItself: Bool { kind == .job || kind == .cron }

    /// All of it but its containers; `paper` is the unit of the Pod.
    mutating func exchangeHead(_ paper: inout Paper, _ names: Names) {
        exchangeMeta(&paper)
        switch kind {
        case .pod: break
        case .deployment: exchangeDeployment(&paper)
        case .stateful: exchangeStateful(&paper)
        case .daemon: exchangeDaemon(&paper)
        case .job: job.exchange(&paper)
        case .cron: exchangeCron(&paper)
        }
        exchangePlace(&paper, names)
        var template = template
        template.pod.exchangeHead(&paper, names)
        self.template = template
    }

    private mutating func exchangeMeta(_ paper: inout Paper) {
        paper.one("X-Martlet/Namespace", &meta.namespace, write: { $0 }, read: { $0 })
        paper.kept("Label", &meta.labels)
        // The one annotation that a unit has a line for.
        var description = meta.annotations.first {
            $0.name == Workload.description && Workload.isLine($0.value)
        }?.value
        paper.one("Unit/Description", &description, write: Literal.percent, read: Literal.unpercent)
        var others = meta.annotations.filter {
            $0.name != Workload.description || $0.value != description
        }
        paper.kept("Annotation", &others)
        meta.annotations = (description.map { [Pair(Workload.description, $0)] } ?? []) + others
        var template = template
        paper.kept("PodLabel", &template.meta.labels)
        paper.kept("PodAnnotation", &template.meta.annotations)
        self.template = template
    }

    static let description = "kubernetes.io/description"

    private static func isLine(_ text: String) -> Bool {
        !text.isEmpty && text.utf8.allSatisfy { (0x20...0x7E).contains($0) && $0 != 0x5C }
            && text.first != " "
            && text.last != " "
    }

    // MARK: Kinds

    private mutating func exchangeDeployment(_ paper: inout Paper) {
        paper.number("X-Martlet/Count", &deployment.replicas)
        paper.kept("Selector", &deployment.selector.labels)
        paper.kept("Strategy", &deployment.strategy)
        paper.kept("MinReadySeconds", &deployment.settled)
        paper.kept("ProgressDeadlineSeconds", &deployment.deadline)
        paper.kept("RevisionHistoryLimit", &deployment.history)
        paper.deriveUpdate(
            deployment.strategy, deployment.replicas ?? 1, deployment.settled, deployment.deadline)
    }

    private mutating func exchangeStateful(_ paper: inout Paper) {
        paper.number("X-Martlet/Count", &stateful.replicas)
        paper.kept("Selector", &stateful.selector.labels)
        paper.kept("ServiceName", &stateful.service)
        paper.kept("PodManagementPolicy", &stateful.order)
        paper.kept("VolumeClaim", &stateful.claims)
        paper.kept("Strategy", &stateful.strategy)
        paper.kept("MinReadySeconds", &stateful.settled)
        paper.kept("RevisionHistoryLimit", &stateful.history)
        paper.deriveUpdate(stateful.strategy, stateful.replicas ?? 1, stateful.settled, nil)
    }

    private mutating func exchangeDaemon(_ paper: inout Paper) {
        paper.derived("X-Martlet/Global", ["yes"])
        paper.kept("Selector", &daemon.selector.labels)
        paper.kept("Strategy", &daemon.strategy)
        paper.kept("MinReadySeconds", &daemon.settled)
        paper.kept("RevisionHistoryLimit", &daemon.history)
        paper.deriveUpdate(daemon.strategy, 1, daemon.settled, nil)
    }

    private mutating func exchangeCron(_ paper: inout Paper) {
        var schedule: String? = paper.isReading ? nil : cron.schedule
        paper.one(
            "X-Martlet/Schedule", &schedule, write: { Schedule(cron: $0)?.calendar ?? "" },
            read: { Schedule(calendar: $0)?.cron })
        cron.schedule = schedule ?? ""
        paper.kept("ConcurrencyPolicy", &cron.overlap)
        paper.kept("StartingDeadlineSeconds", &cron.late)
        paper.kept("SuccessfulJobsHistoryLimit", &cron.good)
        paper.kept("FailedJobsHistoryLimit", &cron.bad)
        paper.kept("JobLabel", &cron.template.meta.labels)
        paper.kept("JobAnnotation", &cron.template.meta.annotations)
        cron.template.job.exchange(&paper)
    }
}

extension Job {
    fileprivate mutating func exchange(_ paper: inout Paper) {
        paper.derived("X-Martlet/Job", ["yes"])
        paper.one(
            "X-Martlet/Retry", &retries, write: { "attempts=\($0)" },
            read: { Int(line: String($0.dropFirst("attempts=".count))) })
        paper.one("Service/TimeoutStartSec", &deadline, write: { "\($0)" }, read: Int.init(line:))
        paper.kept("Parallelism", &parallel)
        paper.kept("Completions", &completions)
        paper.kept("TTLSecondsAfterFinished", &kept)
        let count = completions ?? 1
        paper.derived("X-Martlet/Count", count > 1 ? ["\(count)"] : [])
    }
}

extension Paper {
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

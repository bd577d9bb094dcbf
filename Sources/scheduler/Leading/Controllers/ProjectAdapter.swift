internal import Base
internal import ClusterModel
internal import Problems
internal import Projects
internal import Scheduling
internal import Wire

/// Runs `ProjectController`, and reads the log of a failed unit before a rollback replaces it.
struct ProjectAdapter: LeaderController {
    let subject = "the state of a project"
    let spacing = Limits.projects
    private var controller = ProjectController()
    /// The steps that begin a rollback. They stand even if the unit recovers while its log is read.
    private var rollbacks: [ProjectController.Step] = []
    /// When each deployment began, by its ID. The time in its record is from the client's clock.
    private var starts: [UInt64: UInt64] = [:]
    /// By project, the deployment since which its history is known to need no `HistoryConcealment`.
    private var concealed: [String: UInt64] = [:]
    private var nextUpkeep = Instant.zero

    func depends(on key: [UInt8], _ view: ClusterView) -> Bool {
        key.starts(with: SystemKeys.projects) || key.starts(with: SystemKeys.history)
            || key.starts(with: SystemKeys.confinements)
    }

    /// Time in which nothing could be seen or started must not count against a service.
    mutating func interrupt() { (controller, rollbacks) = (ProjectController(), []) }

    mutating func decide(_ pass: inout Pass, as leadership: Leadership) -> [Write] {
        let (view, time) = (pass.view, pass.time)
        let isBusy = view.projects.values.contains(where: \.isActive)
        if isBusy { pass.review = spacing }
        starts = view.projects.values.reduce(into: [:]) { [starts] in
            $0[$1.id] = starts[$1.id] ?? min($1.since, time.wall)
        }
        let held = rollbacks.filter { view.projectRevisions[$0.project] == $0.revision }
        let new = controller.step(view, at: time.now, time: pass.wall).filter { step in
            !held.contains { $0.project == step.project }
        }
        rollbacks = held + new.filter(\.needsLog)
        let reports = pass.refusals.compactMap { refusal in
            refusal.project.flatMap {
                ProjectController.report(refusal: refusal.reason, of: $0, view)
            }.map { Write(transaction: $0, project: refusal.project) }
        }
        let steps = (held + new).compactMap { write($0, &pass) }
        let confining = ConfinementRollout.steps(view, at: pass.wall).map {
            Write(transaction: $0.transaction, project: $0.project)
        }
        return steps + reports + confining + upkeep(isBusy: isBusy, &pass)
    }

    /// A deployment has many passes a second, so these searches are rare during one. It may last for
    /// days, so they do not wait for its end.
    private mutating func upkeep(isBusy: Bool, _ pass: inout Pass) -> [Write] {
        guard !isBusy || nextUpkeep <= pass.time.now else { return [] }
        let writes =
            pass.view.removalsOfStrayRuns.map { Write(transaction: $0) }
            + DeploymentHistory.upkeep(pass.view).map {
                Write(transaction: $0.transaction, project: $0.project, atomicCount: 1)
            }
        guard writes.isEmpty else { return writes }
        nextUpkeep = pass.time.now + Limits.projectUpkeep
        return isBusy ? [] : concealment(&pass).map { [Write(transaction: $0)] } ?? []
    }

    /// One project's history is read at a time.
    private mutating func concealment(_ pass: inout Pass) -> TxnRequest? {
        concealed = concealed.filter { pass.view.projects[$0]?.id == $1 }
        for (name, record) in pass.view.projects.sorted(by: { $0.key < $1.key })
        where concealed[name] == nil {
            if let history = HistoryConcealment(of: name, pass.view) {
                guard let answers = pass.queries.take(history.prefixes.map { .scan(prefix: $0) })
                else { return nil }
                var pairs: [KeyValue] = []
                for answer in answers {
                    guard case .store(.pairs(let more)) = answer else {
                        pass.review = Limits.callTimeout
                        return nil
                    }
                    pairs += more
                }
                if let rewrite = history.next(pairs) { return rewrite }
            }
            concealed[name] = record.id
        }
        return nil
    }

    /// Nil while the step waits for its log.
    private func write(_ step: ProjectController.Step, _ pass: inout Pass) -> Write? {
        guard let record = step.record else { return Write(step) }
        var step = step
        if step.needsLog {
            let query = LogQuery(
                unit: record.failedUnit, machine: record.failedMachine,
                since: starts[record.id] ?? 0, isJSON: true)
            guard case .lines(let lines)? = pass.queries.ask(.log(query)) else { return nil }
            step.record?.log = LogExcerpt.lines(of: lines)
        }
        let isNews = record.phase != pass.view.projects[step.project]?.phase
        let line = LogLine(.notice, "project '\(step.project)': \(record.summary)")
        return Write(step, lines: isNews ? [line] : [])
    }
}

extension Write {
    fileprivate init(_ step: ProjectController.Step, lines: [LogLine] = []) {
        self.init(
            transaction: step.transaction, lines: lines, project: step.project,
            atomicCount: step.atomicCount)
    }
}

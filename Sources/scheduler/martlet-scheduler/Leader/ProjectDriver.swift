import Base
import Client
import ClusterModel
import ClusterOperations
import Daemon
import EventLoop
import Projects
import Wire

/// Runs `ProjectController` while this scheduler leads and a project has work, and writes its steps.
final class ProjectDriver {
    private let client: Client
    private let mirror: ClusterMirror
    private let log: Log
    /// The condition under which this scheduler leads; nil if it does not.
    private let leadership: () -> Compare?
    private var controller = ProjectController()
    /// The revision of each project's record on which a step is being written, or has been.
    private var taken: [String: Int64] = [:]
    /// When each deployment began, by its ID. The time in its record is from the client's clock.
    private var starts: [UInt64: UInt64] = [:]
    private var timer: Timer?
    private var isScheduled = false
    private var isFailing = false

    private static let interval = Instant.Span.milliseconds(50)
    private static let standbyInterval = Instant.Span.milliseconds(500)
    /// In a large cluster the interval grows to this many times the duration of one evaluation.
    private static let idleFactor: UInt64 = 10
    private static let callTimeout = Instant.Span.seconds(10)

    init(
        _ client: Client, _ mirror: ClusterMirror, _ log: Log, leadership: @escaping () -> Compare?
    ) {
        (self.client, self.mirror, self.log, self.leadership) = (client, mirror, log, leadership)
        timer = Timer(on: client.loop) { [weak self] _ in self?.evaluate() }
    }

    /// Called after each change of the mirror.
    func wake() { schedule(after: .seconds(0)) }

    private func schedule(after pause: Instant.Span) {
        guard !isScheduled, mirror.view.projects.values.contains(where: \.isActive) else { return }
        isScheduled = true
        timer?.start(after: pause)
    }

    private func evaluate() {
        isScheduled = false
        guard mirror.staleness == nil, let leading = leadership() else {
            // Time in which nothing could be seen or started must not count against a service.
            controller = ProjectController()
            return schedule(after: ProjectDriver.standbyInterval)
        }
        let (view, began) = (mirror.view, Loop.clock)
        let steps = controller.step(view, at: began, time: Loop.wallClock)
        let rest = Loop.clock.since(began).nanoseconds * ProjectDriver.idleFactor
        schedule(after: max(ProjectDriver.interval, Instant.Span(nanoseconds: rest)))
        taken = taken.filter { view.projectRevisions[$0.key] == $0.value }
        starts = view.projects.values.reduce(into: [:]) { [starts] in
            $0[$1.id] = starts[$1.id] ?? min($1.since, Loop.wallClock.nanoseconds)
        }
        for step in steps where taken[step.project] == nil {
            taken[step.project] = step.revision
            guard step.needsLog, let record = step.record else {
                write(step, leading)
                continue
            }
            LogTail.read(
                record.failedUnit, on: record.failedMachine, since: starts[record.id] ?? 0, client,
                in: view
            ) {
                [weak self] lines in
                var step = step
                step.record?.log = lines
                self?.write(step, leading)
            }
        }
    }

    private func write(_ step: ProjectController.Step, _ leading: Compare) {
        guard timer != nil else { return }
        var request = step.transaction
        request.compare.append(leading)
        let phase = mirror.view.projects[step.project]?.phase
        client.transact(request, CallPolicy(timeout: ProjectDriver.callTimeout, mayRepeat: true)) {
            [weak self] outcome in
            guard let self else { return }
            if case .failure(let failure) = outcome, failure != .cancelled, !isFailing {
                log.warning("cannot deploy project '\(step.project)': \(failure.message); retrying")
            }
            isFailing = (try? outcome.get()) == nil
            guard (try? outcome.get().succeeded) == true else { return retry(step) }
            guard let record = step.record, record.phase != phase else { return }
            log.notice(TerminalText.escape("project '\(step.project)': \(record.summary)"))
        }
    }

    private func retry(_ step: ProjectController.Step) {
        guard timer != nil else { return }
        let pause = Timer(on: client.loop) { [weak self] timer in
            timer.close()
            if self?.taken[step.project] == step.revision { self?.taken[step.project] = nil }
        }
        pause.start(after: ProjectDriver.standbyInterval)
    }

    func close() { timer.take()?.close() }
}

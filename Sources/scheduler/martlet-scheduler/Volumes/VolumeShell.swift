import Base
import Client
import ClusterModel
import Daemon
import EventLoop
import Tickets
import UnitFiles
import VolumeControl
import VolumeFiles
import Wire

/// Follows this machine's volume tasks, and performs the effects of `VolumeWorker`.
final class VolumeShell {
    let departures: VolumeDepartures
    /// Called before a task's job begins, and again when it has succeeded.
    var onTask: (VolumeTask, _ isDone: Bool) -> Void = { _, _ in }
    var onNotes: (VolumeNotes) -> Void = { _ in }
    private let client: Client
    private let options: Options
    private let sampler: VolumeSampler
    private let images: ImageShell
    private let standbyImages: StandbyImageShell
    private let reports: LeasedRecords
    private let tasksKey: [UInt8]
    private var worker = VolumeWorker()
    private var replica: Replica?
    private var timer: Timer?
    private var jobs: [String: VolumeJob] = [:]
    /// The last call that each RECEIVE task has admitted.
    private var sessions: [String: ExecSession] = [:]
    /// The tasks that wait for an image, each with a number of its own.
    private var pulling: [String: UInt64] = [:]
    private var published: VolumeTaskReports?

    init(
        _ client: Client, _ options: Options, _ sampler: VolumeSampler, _ images: ImageShell,
        _ log: Log
    ) {
        (self.client, self.options) = (client, options)
        (self.sampler, self.images) = (sampler, images)
        departures = VolumeDepartures(client, options)
        standbyImages = StandbyImageShell(on: client.loop, options, images, log)
        tasksKey = SystemKeys.volumeTasks + options.machine.utf8
        reports = LeasedRecords(client) {
            if let reason = $0 { log.warning("cannot report on this machine's volumes: \(reason)") }
        }
        timer = Timer(on: client.loop) { [weak self] _ in self?.plan() }
        standbyImages.onPull = { [weak self] in self?.plan() }
    }

    /// A machine that the cluster has not admitted may have the name, and so the tasks, of another.
    func start() {
        guard replica == nil, options.record.copiesVolumes else { return }
        reports.resume()
        replica = client.replica(tasksKey, to: tasksKey + [0]) { [weak self] notice in
            var value: [UInt8]??
            notice.replay(reset: { value = .some(nil) }, apply: { value = .some($1) })
            guard let self, let value else { return }
            let list = VolumeTasks(stored: value)
            if let notes = list?.notes, notes.cluster == client.clusterID { onNotes(notes) }
            standbyImages.set(list?.standbyImages ?? [])
            worker.set(list, cluster: client.clusterID).forEach(perform)
            plan()
        }
    }

    func withdrawRebootNotice() { reports.found(SystemKeys.volumeReports + options.machine.utf8) }

    /// The command that answers a sender; nil unless the request has a task's name and secret.
    func receiver(for request: MachineCallRequest, _ session: ExecSession) -> [String]? {
        let name = String(decoding: request.key.dropFirst(tasksKey.count + 1), as: UTF8.self)
        guard let task = worker.receiver(named: name),
            CallTicket(secret: task.secret).opens(with: request.secret)
        else { return nil }
        sessions.updateValue(session, forKey: name)?.fail(
            .cancelled, "another call has replaced this one")
        return [SchedulerPrograms.own] + VolumeHelper.arguments(.receive, task)
    }

    private func plan() {
        guard let timer else { return }
        worker.plan(at: client.loop.now, user: sampler.user).forEach(perform)
        if worker.due != .never { timer.start(at: worker.due) }
        let next = standbyImages.standby.addingFailures(to: worker.reports)
        guard exchange(&published, with: next) != next else { return }
        reports.set(SystemKeys.volumeReports + options.machine.utf8, published?.encoded)
    }

    private func perform(_ effect: VolumeWorker.Effect) {
        switch effect {
        case .start(let task):
            onTask(task, false)
            if task.action == .retire { departures.record(task) }
            pull(task.images[...], for: task)
        case .stop(let name):
            sessions.removeValue(forKey: name)?.fail(.cancelled, "the copy was called off")
            jobs[name]?.stop()
            guard pulling.removeValue(forKey: name) != nil else { return }
            worker.finished(VolumeTaskReport(name: name), at: client.loop.now)
        }
    }

    private func pull(_ rest: ArraySlice<VolumeImage>, for task: VolumeTask) {
        guard let next = rest.first else {
            jobs[task.name] = VolumeJob(
                task, options, on: client.loop,
                onProgress: { [weak self] in
                    self?.worker.progress(of: task.name, $0)
                    self?.plan()
                }, then: { [weak self] in self?.finish(task, $0) })
            return
        }
        let number = Loop.seed()
        pulling[task.name] = number
        images.prefetch(next.image, for: next.unit) { [weak self] failure in
            guard let self, pulling[task.name] == number else { return }
            pulling[task.name] = nil
            guard let failure else { return pull(rest.dropFirst(), for: task) }
            finish(
                task,
                VolumeTaskReport(
                    name: task.name, failure: "cannot pull '\(next.image)': \(failure)"))
        }
    }

    private func finish(_ task: VolumeTask, _ report: VolumeTaskReport) {
        jobs[task.name] = nil
        if report.done { onTask(task, true) }
        if [.install, .uninstall, .retire].contains(task.action) { sampler.measureSoon() }
        worker.finished(report, at: client.loop.now)
        plan()
    }

    func close() {
        timer.take()?.close()
        replica?.cancel()
        for job in jobs.values { job.stop() }
        standbyImages.close()
        reports.close()
    }
}

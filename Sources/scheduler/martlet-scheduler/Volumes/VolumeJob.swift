import Base
import ClusterModel
import Daemon
import DaemonMain
import EventLoop
import VolumeFiles
import Wire

/// Runs one volume task as a transient unit. Its supervisor ends it when nobody reads its output.
final class VolumeJob {
    private var child: Child?
    private var frames = Frames()
    private var report: VolumeTaskReport
    private var then: ((VolumeTaskReport) -> Void)?
    private var (hasExited, isRead) = (false, false)

    /// `then` is called once, in a later turn.
    init(
        _ task: VolumeTask, _ options: Options, on loop: Loop,
        onProgress: @escaping (VolumeProgress) -> Void, then: @escaping (VolumeTaskReport) -> Void
    ) {
        report = VolumeTaskReport(
            name: task.name, failure: "the process that copies volumes was ended")
        self.then = then
        let tls = options.store.certificates.map { [$0.certificate, $0.key, $0.authority] } ?? []
        let target = ExecTarget(
            hasTerminal: false, command: [SchedulerPrograms.own, "volume", "run"] + tls)
        let words =
            SchedulerPrograms.transient("Copy volumes") + [
                "--pipe", "--same-dir", SchedulerPrograms.own, ExecSupervisor.Mode.onHost.rawValue,
            ]
        let program = Child.Program(
            words[0], words.dropFirst() + target.arguments, environment: Subprocess.environment,
            input: .piped, output: .piped)
        do throws(LoopFailure) {
            child = try Child.start(on: loop, program) { _ in self.finish { $0.hasExited = true } }
        } catch {
            report.failure = error.description
            loop.nextTurn { self.finish { ($0.hasExited, $0.isRead) = (true, true) } }
        }
        child?.input?.send { $0 += Frames.encode(task.encoded) }
        child?.output?.onRead = { [weak self] bytes in
            self?.read(bytes.array, onProgress)
            return bytes.count
        }
        child?.output?.onEnd = { [weak self] _ in self?.stop() }
        child?.output?.resumeReading()
    }

    private func read(_ bytes: [UInt8], _ onProgress: (VolumeProgress) -> Void) {
        for next in (frames.add(bytes) ?? []).compactMap({ VolumeTaskReport(stored: $0) }) {
            if next.done || !next.failure.isEmpty {
                report = next
            } else {
                next.progress.map(onProgress)
            }
        }
    }

    func stop() {
        child?.input?.close()
        child?.output?.close()
        finish { $0.isRead = true }
    }

    private func finish(_ change: (VolumeJob) -> Void) {
        change(self)
        if hasExited, isRead { then.take()?(report) }
    }
}

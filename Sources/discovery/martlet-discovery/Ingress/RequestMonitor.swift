import AccessLog
import Base
import Daemon
import EventLoop
import Ingress
import Synchronization
import Wire

/// Keeps the access log and the counts of requests. The domains are served whether or not that works.
final class RequestMonitor {
    private let loop: Loop
    private let log: Log
    private var running: (receiver: RequestReceiver, worker: Worker<Void>)?
    private var directory: RequestDirectory?
    private var meter: TrafficMeter
    private var drops = ProxyDrops()
    /// When the last process has stopped, if haproxy went on without it.
    private var interruption: Instant?
    private var failure: String?
    private var nextSave = Instant.zero

    private static let savePause = Instant.Span.seconds(2)

    init(on loop: Loop, _ log: Log) {
        (self.loop, self.log) = (loop, log)
        let saved = (try? SmallFile.read(AccessLog.trafficFile, limit: 64 << 20))
            .flatMap { try? MachineTraffic(decoding: $0.span) }
        meter = TrafficMeter(after: saved)
        guard let saved, FileStamp(of: ProxyConfig.masterSocket) != nil else { return }
        interruption = Instant(nanoseconds: saved.timeUs &* 1_000)
    }

    var failing: [String] { meter.failing }

    /// It receives lines from the first call on, because it knows their owners only then.
    func follow(_ state: IngressState, _ sites: Sites) {
        let next = state.requestDirectory(of: sites, after: directory, at: loop.now)
        directory = next
        meter.follow(next)
        guard let running else { return start(next) }
        running.receiver.recorder.withLock { $0.directory = next }
    }

    private func start(_ directory: RequestDirectory) {
        let receiver: RequestReceiver
        do { receiver = try RequestReceiver() } catch {
            return report("cannot log requests at '\(AccessLog.socket)': \(error); retrying")
        }
        let notice = interruption.take().map {
            "requests since \(UTC.text($0)) may be missing: the ingress daemon was not running"
        }
        receiver.recorder.withLock { recorder in
            recorder.directory = directory
            if let notice { recorder.note(notice, at: Loop.wallClock) }
        }
        let worker = Worker(on: loop, name: "requests") {}
        worker.perform({ _ in receiver.run() }, then: {})
        loop.onStop { receiver.stop() }
        running = (receiver, worker)
    }

    /// `info` is haproxy's answer to `show info`.
    func read(info: String) {
        let lines = drops.read(info: info)
        running?.receiver.recorder.withLock {
            $0.lose(lines, because: "they came faster than they could be written")
        }
    }

    func tick() {
        count()
        guard running != nil, loop.now >= nextSave, meter.takeChange() else { return }
        nextSave = loop.now + RequestMonitor.savePause
        save()
    }

    private func count() {
        guard let receiver = running?.receiver else { return }
        let (tallies, losses) = receiver.recorder.withLock {
            ($0.takeTallies(), $0.reportLosses(at: Loop.wallClock))
        }
        for notice in losses.notices { log.warning(notice) }
        meter.add(tallies, dropped: losses.lines, at: loop.now)
    }

    private func save() {
        let traffic = meter.traffic(at: Loop.wallClock).encoded
        do { try SmallFile.replace(AccessLog.trafficFile, traffic, mode: 0o640) } catch {
            report("cannot write '\(AccessLog.trafficFile)': \(error)")
        }
    }

    private func report(_ reason: String) {
        if exchange(&failure, with: reason) != reason { log.error(reason) }
    }

    /// A machine that leaves the ingress keeps its log, but no counts.
    func close(isLeaving: Bool, then done: @escaping () -> Void) {
        let finish = { [self] in
            count()
            if running != nil { save() }
            if isLeaving { try? SmallFile.remove(AccessLog.trafficFile) }
            done()
        }
        guard let running else { return finish() }
        running.receiver.stop()
        running.worker.close(finish)
    }
}

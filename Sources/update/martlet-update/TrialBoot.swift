import Base
import BootSlots
import Daemon
import EventLoop
import Fetch

/// Runs the health checks of an unconfirmed boot, and performs the verdicts of `BootGate`.
final class TrialBoot {
    struct Settings {
        var deadline: Instant.Span
        var checks: [HealthCheck]
        /// Why this daemon itself is unhealthy. A release that cannot be updated must not be kept.
        var ownFailure: String?
    }

    private let loop: Loop
    private let log: Log
    private let disk: DiskThread
    private let settings: Settings
    private let fetcher: Fetcher
    private var gate: BootGate
    private var timer: Timer?
    private(set) var failures: [String] = []
    var onConfirmed: () -> Void = {}
    /// The entry is marked bad, if the disk allowed it; the machine must reboot.
    var onFailed: () -> Void = {}

    init(_ settings: Settings, _ disk: DiskThread, on loop: Loop, _ log: Log) {
        self.settings = settings
        self.disk = disk
        self.loop = loop
        self.log = log
        fetcher = Fetcher(on: loop, agent: "martlet-update")
        gate = BootGate(deadline: Self.firstStart(now: loop.now) + settings.deadline)
        timer = Timer(on: loop) { [weak self] _ in self?.check() }
        timer?.start(after: .milliseconds(0))
    }

    var isOverdue: Bool { gate.isOverdue }

    /// When the daemon first started in this boot, so that a restart does not extend the deadline.
    private static func firstStart(now: Instant) -> Instant {
        let bytes = (try? SmallFile.read(Paths.trialStart, limit: Limits.smallFile)) ?? []
        if let nanoseconds = UInt64(String(decoding: bytes, as: UTF8.self)) {
            return min(now, Instant(nanoseconds: nanoseconds))
        }
        try? SmallFile.replace(Paths.trialStart, Array("\(now.nanoseconds)".utf8))
        return now
    }

    private func check() {
        var results = [String?](repeating: nil, count: settings.checks.count)
        var missing = results.count
        for (index, check) in settings.checks.enumerated() {
            check.run(with: fetcher) { [weak self] failure in
                results[index] = failure
                missing -= 1
                if missing == 0 { self?.decide(results) }
            }
        }
    }

    private func decide(_ results: [String?]) {
        failures = (results + [settings.ownFailure]).compactMap { $0 }
        let hasFallback = disk.snapshot.table.hasFallback
        switch gate.step(failures: failures, hasFallback: hasFallback, at: loop.now) {
        case .wait: timer?.start(after: Limits.healthInterval)
        case .confirm: confirm()
        case .fallBack(let reason): fallBack(reason)
        case .stay(let reason):
            log.error("\(reason); not rebooting, because the other slot has no good release")
            timer?.start(after: Limits.healthInterval)
        }
    }

    private func confirm() {
        disk.run { state throws(UpdateError) in
            try state.disk.perform(try state.disk.table().planConfirm())
            try? state.disk.record(nil)
        } then: { [self] result in
            guard case .failure(let error) = result else {
                timer?.close()
                return onConfirmed()
            }
            log.error("cannot confirm this boot: \(error); retrying")
            timer?.start(after: Limits.rebootRetry)
        }
    }

    /// If the entry cannot be renamed, the reboot still uses up a try.
    private func fallBack(_ reason: String) {
        log.error("\(reason); falling back to the other slot")
        disk.run { state throws(UpdateError) in
            let table = try state.disk.table()
            // The reason is optional: a full state partition must not prevent the fallback.
            try? state.disk.record(
                table.entry(of: table.running).map { .init(of: $0, reason: reason) })
            try state.disk.perform(table.planMarkBad())
        } then: { [self] result in
            if case .failure(let error) = result {
                log.error("cannot mark this boot bad: \(error)")
            }
            onFailed()
        }
    }
}

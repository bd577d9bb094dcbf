import Base
import BootSlots
import Daemon
import EventLoop

/// Runs the health checks of an unconfirmed boot, and performs the verdicts of `BootGate`.
final class TrialBoot {
    /// Runs one round of checks, and passes on the failures.
    typealias Round = (@escaping ([HealthRound.Failure]) -> Void) -> Void

    private let loop: Loop
    private let log: Log
    private let disk: DiskThread
    private var gate: BootGate
    private var timer: Timer?
    private(set) var failures: [String] = []
    var onConfirmed: () -> Void = {}
    /// The entry is marked bad, if the disk allowed it; the machine must reboot.
    var onFailed: () -> Void = {}

    init(
        deadline: Instant.Span, _ disk: DiskThread, on loop: Loop, _ log: Log,
        round: @escaping Round
    ) {
        self.disk = disk
        self.loop = loop
        self.log = log
        gate = BootGate(deadline: Self.firstStart(now: loop.now) + deadline)
        timer = Timer(on: loop) { [weak self] _ in round { self?.decide($0) } }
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

    private func decide(_ round: [HealthRound.Failure]) {
        failures = round.map(\.text)
        let hasFallback = disk.snapshot.table.canRevertTrial
        switch gate.step(failures: failures, hasFallback: hasFallback, at: loop.now) {
        case .wait: timer?.start(after: Limits.healthInterval)
        case .confirm: confirm()
        case .fallBack(let reason):
            log.error("\(reason); falling back")
            BootLog.read(previous: false, on: loop) {
                self.fallBack(reason, checks: round.map(\.check), lines: $0)
            }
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
    private func fallBack(_ reason: String, checks: [String], lines: [String]) {
        disk.run { state throws(UpdateError) in
            let table = try state.disk.table()
            var failure = BootFailure(in: table, reason: reason, log: lines)
            failure?.checks = checks
            // The reason is optional: a full state partition must not prevent the fallback.
            try? state.disk.record(failure)
            try state.disk.perform(table.planMarkBad())
        } then: { [self] result in
            if case .failure(let error) = result {
                log.error("cannot mark this boot bad: \(error)")
            }
            onFailed()
        }
    }
}

internal import Base
internal import Placement
internal import Wire

/// Counts a unit's automatic restarts, by systemd and by the agent, and recognises a crash loop.
///
/// A loop begins with the third short run in a row. It ends when the unit has stayed up for twice
/// as long as its last run, so that a slow loop does not look like a series of recoveries.
struct RestartHistory: Equatable {
    private var restarts: UInt32 = 0
    private var lastExit = ""
    /// The exits since the last long run, and the time of the first of them.
    private var streak = 0
    private var streakBegan = Instant.zero
    /// That time on the wall clock, once a loop has been reported.
    private var loopSince: UInt64 = 0
    private var isInLoop = false
    /// Whether the present run's exit has been counted.
    private var hasExited = false
    private var upSince: Instant?
    private var lastRun = Instant.Span.seconds(0)

    /// When the crash loop is over if the unit stays up.
    var loopEnd: Instant {
        guard isInLoop, !hasExited, let upSince else { return .never }
        return upSince
            + max(Limits.loopRecovery, Instant.Span(nanoseconds: lastRun.nanoseconds * 2))
    }

    mutating func observe(_ unit: UnitState, at now: Instant) {
        if unit.state.sub.hasPrefix("auto-restart") {
            return exited(unit.failure.isEmpty ? "exited with status 0" : unit.failure, at: now)
        }
        let hasBegun = unit.state.active == "activating" || unit.state.isUp && (upSince == nil)
        if hasBegun { (hasExited, upSince) = (false, unit.state.isUp ? now : nil) }
    }

    /// The agent starts a failed or unhealthy unit again itself.
    mutating func observe(_ report: Reconciler.Report, at now: Instant) {
        if report.hasEnded && report.state.sub == "dead" || report.state.hasExited {
            (streak, isInLoop, upSince) = (0, false, nil)
        }
        if report.state.sub == "failed" {
            exited(report.failure.isEmpty ? "failed" : report.failure, at: now)
        } else if report.trouble.isEmpty, case .unwell(let reason) = report.health {
            let since = upSince
            exited("failed its health check: \(reason)", at: now)
            // Its process runs until it is restarted.
            upSince = since
        }
    }

    private mutating func exited(_ reason: String, at now: Instant) {
        let run = now.since(upSince.take() ?? now)
        guard !hasExited else { return }
        (hasExited, lastExit, lastRun, restarts) = (true, reason, run, restarts &+ 1)
        if run >= Limits.longRun { streak = 0 }
        if streak == 0 { (streakBegan, loopSince) = (now, 0) }
        streak += 1
        isInLoop = streak >= Limits.loopExits
    }

    mutating func describe(in report: inout UnitReport, at time: Time) {
        if loopEnd <= time.now { isInLoop = false }
        if isInLoop, loopSince == 0 {
            loopSince = max(1, time.wall - min(time.wall, time.now.since(streakBegan).nanoseconds))
        }
        (report.automaticRestarts, report.lastExit) = (restarts, lastExit)
        report.crashLoopSince = isInLoop ? loopSince : 0
    }
}

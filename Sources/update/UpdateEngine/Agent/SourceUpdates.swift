internal import Base
internal import BootSlots
internal import ClusterModel
internal import Omaha
internal import ReleaseBundle
internal import Wire

/// Automatic updates from the configured source.
extension UpdateAgent {
    mutating func sourceAction(_ view: MachineView) -> Action? {
        if let staged = view.staged, journal.pending?.origin == .source,
            failedPeer(staged, view) != nil
        {
            return .rollBack
        }
        guard let version = offer.first?.version else { return nil }
        if let reason = objection(to: version, view) {
            if progress.isEmpty { progress = "not installing version \(version): \(reason)" }
            return nil
        }
        guard version != view.table.runningRelease, version != view.staged else { return nil }
        return stage(offer, for: nil, installs: true, view)
    }

    private func objection(to version: String, _ view: MachineView) -> String? {
        if version == view.table.runningRelease || version == view.staged { return nil }
        if ReleaseVersion(version) < ReleaseVersion(floor(view)) {
            return "it is older than version \(floor(view))"
        }
        if journal.rejected.contains(version) { return "it failed here or was rolled back" }
        if let peer = failedPeer(version, view) { return "it failed on '\(peer)'" }
        if !journal.hold.isEmpty { return "the machine is on hold" }
        if view.cluster?.activeRollout != nil { return "a rollout is in progress" }
        if let staged = view.staged, journal.pending?.origin != .source {
            return "version \(staged) waits for its reboot"
        }
        return nil
    }

    /// So that a bad release stops at the first machine even if the source never hears of it.
    func failedPeer(_ version: String, _ view: MachineView) -> String? {
        view.cluster?.machines { record in
            record.failure.map { $0.booted && !$0.machineFault && $0.version == version } == true
        }.first
    }

    mutating func finishCheck(_ outcome: Outcome, _ view: MachineView) {
        let time = UTC.text(seconds: view.time)
        let previous = offer.first?.version
        if failed.attempt == 0 { failed.bundles = [] }
        checkFailure = nil
        switch outcome {
        case .failed(let reason), .unavailable(let reason):
            checkFailure = reason
            lastCheck = "\(time): failed: \(reason)"
            journal.note("cannot check for updates: \(reason)", at: view.time)
            return backOff(view)
        case .offered(let candidates):
            offer = candidates
            let version = candidates[0].version
            // The first report is sent early in a boot, and is often lost.
            if journal.failure?.booted == true, journal.failure?.version == version {
                report(.fellBack, for: .source)
            }
            let isCurrent = version == view.table.runningRelease
            lastCheck = "\(time): " + (isCurrent ? "up to date" : "version \(version) is available")
            if version != previous, !isCurrent, version != view.staged,
                objection(to: version, view) == nil
            {
                report(.downloadStarted, for: .source)
            }
        case .noUpdate(let reason):
            offer = []
            lastCheck =
                "\(time): no update" + (reason.isEmpty ? "" : ": \(reason.prefix(Limits.reason))")
        case .done, .surveyed: preconditionFailure("a check has an answer")
        }
        if offer.first?.version != journal.failure?.version || offer.isEmpty { sourceFailures = 0 }
        nextCheck = view.now + jittered(policy.checkInterval, percent: 10)
    }

    mutating func backOff(_ view: MachineView) {
        let first = min(Limits.firstBackoff, policy.checkInterval).nanoseconds
        let pause = min(Limits.longestBackoff.nanoseconds, first << min(sourceFailures, 16))
        sourceFailures += 1
        nextCheck = view.now + jittered(Instant.Span(nanoseconds: pause), percent: 50)
    }

    private mutating func jittered(_ span: Instant.Span, percent: UInt64) -> Instant.Span {
        let spread = span.nanoseconds / 100 * percent
        return Instant.Span(
            nanoseconds: span.nanoseconds - spread + generator.below(2 * spread + 1))
    }
}

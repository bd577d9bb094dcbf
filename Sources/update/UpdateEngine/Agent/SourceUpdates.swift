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
            clusterRefusal(of: staged, view) != nil
        {
            return .rollBack
        }
        guard let version = offer.first?.version else { return nil }
        if version == journal.offer?.version, journal.hold.isEmpty { return nil }
        if let reason = objection(to: version, view) {
            if progress.isEmpty { progress = "not installing version \(version): \(reason)" }
            return nil
        }
        guard version != view.table.runningRelease, version != view.staged else { return nil }
        return followsSource ? prepareOffer(view) : stage(offer, for: nil, installs: true, view)
    }

    private func objection(to version: String, _ view: MachineView) -> String? {
        if version == view.table.runningRelease || version == view.staged { return nil }
        if let reason = refusal(of: version, view) { return reason }
        if !journal.hold.isEmpty { return "the machine is on hold" }
        if isSuspendedByRollout(view) { return "a rollout is in progress" }
        if let staged = view.staged, journal.pending?.origin != .source {
            return "version \(staged) waits for its reboot"
        }
        return nil
    }

    /// An automatic rollout leaves the other machines to their sources, unless it has turned back.
    func isSuspendedByRollout(_ view: MachineView) -> Bool {
        guard let rollout = view.cluster?.activeRollout else { return false }
        return rollout.automatic == nil || rollout.rollingBack || rollout.includes(view.name)
    }

    /// The objections that waiting does not end.
    func refusal(of version: String, _ view: MachineView) -> String? {
        if ReleaseVersion(version) < ReleaseVersion(floor(view)) {
            return "it is older than version \(floor(view))"
        }
        if journal.rejected.contains(version) { return "it failed here or was rolled back" }
        return clusterRefusal(of: version, view)
    }

    /// So that a bad release stops at the first machine even if the source never hears of it.
    func clusterRefusal(of version: String, _ view: MachineView) -> String? {
        if view.cluster?.rejectedVersions.contains(version) == true {
            return "its rollout was rolled back or aborted"
        }
        return view.cluster?.machines { record in
            record.failure.map { $0.booted && !$0.machineFault && $0.version == version } == true
        }.first.map { "it failed on '\($0)'" }
    }

    mutating func finishCheck(_ outcome: Outcome, _ view: MachineView) {
        let isRepeated = exchange(&hasEndedUpdate, with: false)
        if failed.attempt == 0 { failed.bundles = [] }
        checkFailure = nil
        switch outcome {
        case .failed(let reason), .unavailable(let reason): return failCheck(reason, view)
        case .offered(let candidates): accept(candidates, view)
        case .inProgress(let kept):
            if let event = ending(of: kept.first?.version ?? view.staged, view) {
                return endUpdate(with: event, isRepeated: isRepeated, view)
            }
            accept(kept.isEmpty ? [Candidate(version: view.staged!)] : kept, view)
        case .noUpdate(let reason):
            offer = []
            noteCheck(
                "no update" + (reason.isEmpty ? "" : ": \(reason.prefix(Limits.reason))"), view)
        case .done, .surveyed, .unhealthy: preconditionFailure("a check has an answer")
        }
        dropWithdrawnOffer(view)
        if offer.first?.version != journal.failure?.version || offer.isEmpty { sourceFailures = 0 }
        nextCheck = view.now + jittered(policy.checkInterval, percent: 10)
    }

    private mutating func accept(_ candidates: [Candidate], _ view: MachineView) {
        let (previous, version) = (
            offer.first?.version ?? journal.offer?.version, candidates[0].version
        )
        offer = candidates
        // The first report is sent early in a boot, and is often lost.
        if hasFallenBack(from: version), version != view.staged { reports.append(.fellBack) }
        let isCurrent = version == view.table.runningRelease
        noteCheck(isCurrent ? "up to date" : "version \(version) is available", view)
        if version != previous, !isCurrent, version != view.staged,
            objection(to: version, view) == nil
        {
            reports.append(.downloadStarted)
        }
    }

    private func hasFallenBack(from version: String) -> Bool {
        journal.failure?.booted == true && journal.failure?.version == version
    }

    /// The event that the server has missed, or nil if the update can go on. An interruption is not
    /// reported, because Nebraska disables a group's updates when its first attempt fails.
    private func ending(of version: String?, _ view: MachineView) -> OmahaEvent? {
        guard let version else { return .abandoned }
        if version == view.staged { return nil }
        if ReleaseVersion(version) <= ReleaseVersion(view.table.runningRelease) { return .rebooted }
        if hasFallenBack(from: version) { return .fellBack }
        return refusal(of: version, view) == nil ? nil : .abandoned
    }

    /// The check stays due, so that it is repeated once after the report.
    private mutating func endUpdate(with event: OmahaEvent, isRepeated: Bool, _ view: MachineView) {
        offer = []
        dropWithdrawnOffer(view)
        guard !isRepeated else {
            return failCheck("the server still counts an earlier update as in progress", view)
        }
        reports.append(event)
        hasEndedUpdate = true
    }

    private mutating func failCheck(_ reason: String, _ view: MachineView) {
        checkFailure = reason
        noteCheck("failed: \(reason)", view)
        journal.note("cannot check for updates: \(reason)", at: view.time)
        backOff(view)
    }

    private mutating func noteCheck(_ result: String, _ view: MachineView) {
        lastCheck = "\(UTC.text(seconds: view.time)): \(result)"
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

internal import Base
internal import BootSlots
internal import ClusterModel
internal import Omaha
internal import Wire

/// From a list of bundles to a release in the passive slot, for the source and for rollouts alike.
extension UpdateAgent {
    /// The next step with the best bundle that has not failed. A rollout's machines download ahead
    /// of their turn.
    mutating func stage(
        _ candidates: [Candidate], for rollout: ReleaseRollout?, installs: Bool, _ view: MachineView
    ) -> Action? {
        let attempt = rollout?.attempt ?? 0
        if failed.attempt != attempt { failed = (attempt, []) }
        let usable = candidates.filter { !hasFailed($0) }
        if let bundle = cachedBundle(of: candidates, view) {
            guard installs else { return nil }
            progress = "installing version \(bundle.version)"
            replaced = journal.pending
            journal.pending = PendingUpdate(
                version: bundle.version, content: bundle.content,
                origin: rollout == nil ? .source : .rollout, attempt: attempt)
            return .install(bundle, allowsDowngrade: rollout?.allowDowngrade == true)
        }
        guard
            let candidate = usable.first(where: {
                !$0.urls.isEmpty || !view.peers(with: $0).isEmpty
            })
        else {
            progress =
                "waiting for a machine that has the full bundle of version \(candidates[0].version)"
            return nil
        }
        progress = "downloading version \(candidate.version)"
        let peers = view.peers(with: candidate).compactMap {
            view.cluster?.updateRecords[$0]?.address
        }
        return .download(candidate, peers: peers.shuffled(using: &generator))
    }

    func cachedBundle(of candidates: [Candidate], _ view: MachineView) -> CachedBundle? {
        candidates.filter { !hasFailed($0) }.compactMap { candidate in
            view.bundles.first { view.isUsable($0, as: candidate) }
        }.first
    }

    private func hasFailed(_ candidate: Candidate) -> Bool {
        failed.bundles.contains {
            $0.version == candidate.version && $0.baseVersion == candidate.baseVersion
        }
    }

    private var origin: UpdateOrigin { failed.attempt == 0 ? .source : .rollout }

    mutating func finishDownload(_ candidate: Candidate, _ outcome: Outcome, _ view: MachineView) {
        switch outcome {
        case .unavailable(let reason)
        where origin == .rollout && candidate.baseVersion.isEmpty && candidate.urls.isEmpty:
            wait("waiting to download version \(candidate.version): \(reason)", view)
        case .unavailable(let reason), .failed(let reason):
            giveUp(candidate, reason, .downloadFailed, view)
        case .done, .offered, .inProgress, .noUpdate, .surveyed, .unhealthy:
            let kind = candidate.baseVersion.isEmpty ? "" : "the delta to "
            journal.note("downloaded \(kind)version \(candidate.version)", at: view.time)
            report(.downloadFinished, of: candidate.version, for: origin)
        }
    }

    mutating func finishInstall(_ bundle: CachedBundle, _ outcome: Outcome, _ view: MachineView) {
        guard case .failed(let reason) = outcome else {
            return report(.installed, of: bundle.version, for: origin)
        }
        journal.pending = replaced
        giveUp(
            Candidate(version: bundle.version, baseVersion: bundle.baseVersion), reason,
            .installFailed, view)
    }

    /// After a delta comes the full bundle. After that the source is asked again later, and an
    /// operator's rollout halts.
    private mutating func giveUp(
        _ candidate: Candidate, _ reason: String, _ event: OmahaEvent, _ view: MachineView
    ) {
        failed.bundles.append(candidate)
        guard candidate.baseVersion.isEmpty else {
            return journal.note(
                "not using a delta to version \(candidate.version): \(reason)", at: view.time)
        }
        fail(candidate.version, reason, attempt: failed.attempt, view)
        report(event, of: candidate.version, for: origin)
        guard origin == .source || journal.offer?.version == candidate.version else { return }
        (offer, journal.offer) = ([], nil)
        backOff(view)
    }
}

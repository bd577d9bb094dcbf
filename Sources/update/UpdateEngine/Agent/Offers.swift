internal import Base
internal import BootSlots
internal import ClusterModel
internal import Wire

/// With the strategy `cluster`, a machine only downloads what its source offers, and says so in its
/// record. The leading scheduler makes a rollout of that.
extension UpdateAgent {
    var followsSource: Bool { followsPatches || policy.hasSource && policy.strategy == .cluster }

    mutating func prepareOffer(_ view: MachineView) -> Action? {
        if let download = stage(offer, for: nil, installs: false, view) { return download }
        journal.offer = cachedBundle(of: offer, view).map {
            UpdateOffer(version: $0.version, content: $0.content)
        }
        return nil
    }

    /// Sets `progress` while the offer waits for its turn.
    mutating func describeOffer(_ view: MachineView) {
        guard progress.isEmpty, let version = journal.offer?.version,
            version != view.table.runningRelease, awaitWindow(view)
        else { return }
        let rollout = view.cluster?.activeRollout
        progress =
            rollout.map { "waiting for the rollout of version \($0.version)" }
            ?? "waiting for the leading scheduler to roll out version \(version)"
    }

    /// The others' checks may be most of an hour away when one machine finds a release.
    mutating func checkForAutomaticRollout(_ view: MachineView) {
        guard followsSource, let rollout = view.cluster?.activeRollout, rollout.automatic != nil,
            exchange(&lastAutomaticVersion, with: rollout.version) != rollout.version,
            ![view.table.runningRelease, offer.first?.version].contains(rollout.version)
        else { return }
        let pause = Instant.Span(nanoseconds: generator.below(Limits.promptCheck.nanoseconds))
        nextCheck = min(nextCheck, view.now + pause)
    }

    /// After a check. A machine whose turn has come keeps the offer, to report how it ends.
    mutating func dropWithdrawnOffer(_ view: MachineView) {
        guard let kept = journal.offer, kept.version != view.table.runningRelease,
            view.cluster?.activeRollout?.isChanging(view.name) != true, offered(kept).isEmpty
        else { return }
        journal.offer = nil
    }

    /// The source's bundles of this release.
    func offered(_ release: UpdateOffer) -> [Candidate] {
        offer.filter {
            $0.version == release.version && ["", release.content].contains($0.content)
        }
    }

    /// Drops an offer that has been taken or cannot be, unless its rollout has yet to decide that.
    mutating func settleOffer(_ view: MachineView) {
        if !followsSource { journal.offer = nil }
        guard let version = journal.offer?.version, let cluster = view.cluster else { return }
        if let rollout = cluster.activeRollout, rollout.version == version, !rollout.isPlanning,
            rollout.includes(view.name)
        {
            return
        }
        let isRunning = version == view.table.runningRelease
        if !isRunning, cluster.rejectedVersions.contains(version) {
            noteRejection(of: version, view)
        }
        if isRunning || view.staged != nil || refusal(of: version, view) != nil
            || !view.bundles.contains(where: { $0.version == version })
        {
            journal.offer = nil
        }
    }

    /// The journal outlives a restore of the store. A machine that has run the release counts as
    /// fallen back from it, which stops an Omaha server and the daemons of earlier releases too.
    private mutating func noteRejection(of version: String, _ view: MachineView) {
        journal.reject(version)
        guard journal.confirmed?.version == version else { return }
        let rollout = view.cluster?.releaseRollout
        let cause =
            rollout?.version == version && rollout?.rollingBack == true ? rollout?.cause : nil
        fail(version, cause ?? "its rollout was given up", attempt: 0, booted: true, view)
        checkNow()
    }
}

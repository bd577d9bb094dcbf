internal import Base
internal import ClusterModel
internal import RolloutEngine
internal import Wire

/// The source of the scenario `automatic`: it offers release 2, which may be bad, and then release 3.
extension World {
    /// The seconds for which release 2 is still offered after the cluster has dealt with it.
    private static let secondChance: UInt64 = 30

    /// Every machine runs the offered release, or the cluster has given it up.
    var hasDealtWithOffer: Bool {
        cluster.activeRollout == nil
            && (isOfferRejected || machines.allSatisfy { $0.change == offered })
    }

    /// After a restore, only the machines remember it.
    private var isOfferRejected: Bool {
        let isOffered = { (version: String) in self.change(in: version) == self.offered }
        return cluster.rejectedVersions.contains(where: isOffered)
            || report.restores > 0
                && machines.contains { $0.journal.rejected.contains(where: isOffered) }
    }

    func operateSource() {
        if time == Self.startTime { offered = 2 }
        guard offered == 2 else { return }
        if isMeddled, hasStore, happens(perMillion: 5_000) { replaceAutomaticRollout() }
        guard hasDealtWithOffer else {
            if offerEnd != nil, !hasInterference { fail("release 2 is tried again: \(state)") }
            offerEnd = nil
            return
        }
        let end = offerEnd ?? time + Self.secondChance
        offerEnd = end
        guard time >= end else { return }
        checkOutcomeOfOffer()
        offered = 3
    }

    private func replaceAutomaticRollout() {
        guard let old = cluster.activeRollout, old.automatic != nil, !isRestored else { return }
        var release = RolloutPlan.Release(version: old.version)
        release.content = old.version
        let plan = RolloutPlan(.release(release), RolloutPlan.Options(), cluster, at: now)
        guard let rollout = try? plan.rollout(at: now) else { return }
        machines[machines.count - 1].receive(old.version)
        write(rollout.writes(in: cluster))
        hasInterference = true
    }

    func checkOutcomeOfOffer() {
        guard !hasInterference else { return }
        if offered == 3, isOfferRejected, lastFault == nil {
            fail("the good release 3 was given up: \(state)")
        }
        if isBadEverywhere(.release), machines.contains(where: { $0.change == 2 }) {
            fail("a bad release was not rolled back: \(state)")
        }
    }
}

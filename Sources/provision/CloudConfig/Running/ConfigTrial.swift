/// Decides whether a change that came through the cluster stays, and how its revert ends.
package struct ConfigTrial: Equatable, Sendable {
    /// What an apply or a revert has done.
    package struct Run: Equatable, Sendable {
        var hasFailed: Bool
        var hasChanges: Bool

        package init(hasFailed: Bool, hasChanges: Bool) {
            (self.hasFailed, self.hasChanges) = (hasFailed, hasChanges)
        }
    }

    /// The first one that fails reverts the change.
    package enum Check: Sendable { case daemonHealth, confirmation }

    package struct Revert: Equatable, Sendable {
        /// Otherwise the request counts as failed.
        package var isReverted: Bool
        /// The machine reboots if the store stays unreachable.
        package var mayReboot: Bool
    }

    private let applied: Run
    private let isNewGeneration: Bool

    package init(applied: Run, isNewGeneration: Bool) {
        (self.applied, self.isNewGeneration) = (applied, isNewGeneration)
    }

    /// Another text with the same effect is still something to confirm or undo.
    package var onlySwitchesGeneration: Bool {
        !applied.hasFailed && !applied.hasChanges && isNewGeneration
    }

    package var checks: [Check] {
        if onlySwitchesGeneration { return [.confirmation] }
        return applied.hasChanges && !applied.hasFailed ? [.daemonHealth, .confirmation] : []
    }

    /// `revert` is nil if the trial never began.
    package func end(after revert: Run?) -> Revert {
        Revert(
            isReverted: revert?.hasFailed == false
                && (applied.hasChanges || onlySwitchesGeneration),
            mayReboot: revert != nil && applied.hasChanges)
    }

    /// For a trial whose run was interrupted. `revert` is nil if none was left to do, and
    /// `isInForce` tells that the trial was reported and its generation is the current one.
    /// Returns nil if the run ended between the confirmation and its report.
    package static func end(interruptedBefore revert: Run?, isInForce: Bool, isReportOwed: Bool)
        -> Revert?
    {
        guard revert != nil || !isInForce else { return nil }
        return Revert(
            isReverted: revert?.hasFailed != true,
            mayReboot: isReportOwed && revert?.hasChanges == true)
    }
}

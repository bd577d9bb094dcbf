package import Base
internal import BootSlots
package import ClusterModel
package import Omaha
package import Wire

/// One machine's updates. The shell asks for the `next` action, saves `journal` if it has changed,
/// performs the action, and reports its outcome before it asks again.
package struct UpdateAgent: Sendable {
    package enum Action: Equatable, Sendable {
        case check
        case report(OmahaEvent)
        /// Into the cache: from these addresses of other machines, or else from the candidate's URLs.
        case download(Candidate, peers: [String])
        /// From the cache.
        case install(CachedBundle, allowsDowngrade: Bool)
        /// `SlotTable.planRollback`.
        case rollBack
        /// `SlotTable.planCancelRollback`.
        case cancelRollback
        case survey
        /// Unless the machine has a reboot record already.
        case requestLock(RebootRecord)
        case reboot(movesLeader: Bool)
        /// One round of the checks of a trial boot.
        case checkHealth
        case releaseLock
        /// It ends when the job has started.
        case startPatchJob
    }

    package enum Outcome: Equatable, Sendable {
        case done
        /// Of a check: the bundles of the offered version, the smallest first.
        case offered([Candidate])
        /// Of a check: the server answers nothing else until an event ends the update that it granted.
        /// These are the bundles of its last offer, or none if that is lost.
        case inProgress([Candidate])
        case noUpdate(reason: String)
        case surveyed(RebootSurvey)
        /// Of a round of health checks, with the names of those that failed.
        case unhealthy(String, checks: [String])
        /// The network or another machine failed, and may recover.
        case unavailable(String)
        case failed(String)
    }

    package let policy: UpdatePolicy
    package internal(set) var journal: UpdateJournal
    /// What the machine does or waits for, to follow "it is"; empty if nothing.
    package internal(set) var progress = ""
    /// The result of the last check.
    package internal(set) var lastCheck = ""
    package internal(set) var checkFailure: String?
    /// Why the reboot that an operator last asked for was called off; empty if it was not.
    package internal(set) var rebootCalledOff = ""

    var generator: SeededGenerator
    var nextCheck = Instant.never
    var sourceFailures = 0
    var offer: [Candidate] = []
    /// As the store last said.
    var followsPatches = false
    var nextPatchJob = Instant.zero
    /// Of the last automatic rollout that this daemon has seen.
    var lastAutomaticVersion = ""
    /// The present action withdraws a release that nothing speaks against.
    var isPostponing = false
    /// The bundles that failed since the last check, or in the rollout attempt that is named.
    var failed: (attempt: UInt64, bundles: [Candidate]) = (0, [])
    /// What was pending before the current installation. It is still staged if that is refused.
    var replaced: PendingUpdate?
    var reports: [OmahaEvent] = []
    /// Whether the last check made this machine report the end of an update.
    var hasEndedUpdate = false
    /// What the last action found out; valid for one call of `next`.
    var survey: RebootSurvey?
    var isHealthy = false
    /// Why the last attempt at something failed, and when to try again.
    var delay: (reason: String, until: Instant) = ("", .zero)
    var isRebooting = false
    /// After a fallback: until when the previous version may take to become healthy.
    var diagnosisEnd: Instant?

    /// With `isInterrupted`, the first check is at once, so that an update resumes after a crash.
    package init(
        _ policy: UpdatePolicy, journal: UpdateJournal, isInterrupted: Bool, seed: UInt64,
        at now: Instant
    ) {
        self.policy = policy
        self.journal = journal
        generator = SeededGenerator(seed: seed, name: "update")
        self.journal.redact()
        followsPatches = takesPatches && journal.offer != nil
        let limit = isInterrupted ? 1 : min(Limits.firstCheck, policy.checkInterval).nanoseconds
        if policy.hasSource { nextCheck = now + Instant.Span(nanoseconds: generator.below(limit)) }
    }

    /// When to call `next` again if nothing changes.
    package func due(after now: Instant) -> Instant {
        [now + Limits.idlePoll, nextCheck, delay.until].filter { $0 > now }.min()!
    }

    package mutating func next(_ view: MachineView) -> Action? {
        guard !isRebooting else { return nil }
        defer { (survey, isHealthy) = (nil, false) }
        settle(view)
        followPatches(view)
        checkForAutomaticRollout(view)
        progress = view.table.isTrialBoot ? "verifying its boot" : ""
        guard !view.table.isTrialBoot else { return nil }
        guard diagnosisEnd == nil else { return diagnose(view) }
        guard view.now >= delay.until else {
            progress = delay.reason
            return reports.first.map(Action.report) ?? dueCheck(view)
        }
        if let release = abandonReboot(view) { return release }
        let reboot = rebootOrder(view)
        if let event = reports.first { return .report(event) }
        if reboot == nil, let lock = view.cluster?.rebootLocks[view.name], lock.exclusive {
            return release(lock, view)
        }
        let action =
            rolloutAction(view) ?? sourceAction(view) ?? reboot.flatMap { pursue($0, view) }
        describeOffer(view)
        return action ?? dueCheck(view) ?? duePatchJob(view)
    }

    package func isCheckDue(at now: Instant) -> Bool { now >= nextCheck }

    private func dueCheck(_ view: MachineView) -> Action? {
        policy.hasSource && isCheckDue(at: view.now) ? .check : nil
    }

    /// The reason of the wait that has just ended, so that `progress` does not change with each attempt.
    func retryReason(_ view: MachineView) -> String? {
        delay.reason.isEmpty || delay.until + Limits.retry < view.now ? nil : delay.reason
    }

    mutating func wait(_ reason: String, _ view: MachineView) {
        delay = (String(reason.prefix(Limits.reason)), view.now + Limits.retry)
        progress = delay.reason
    }

    package mutating func finish(_ action: Action, _ outcome: Outcome, _ view: MachineView) {
        isPostponing = false
        switch (action, outcome) {
        case (.report, _): reports.removeFirst()
        case (.startPatchJob, _): nextPatchJob = view.now + Limits.patchJobRetry
        case (.check, _): finishCheck(outcome, view)
        case (.download(let candidate, _), _): finishDownload(candidate, outcome, view)
        case (.install(let bundle, _), _): finishInstall(bundle, outcome, view)
        case (.checkHealth, _) where diagnosisEnd != nil: finishDiagnosis(outcome, view)
        case (_, .unhealthy(let reason, _)): wait("not healthy yet: \(reason)", view)
        case (_, .failed(let reason)), (_, .unavailable(let reason)):
            if case .reboot = action { journal.rebootedFrom = "" }
            wait("waiting: \(reason)", view)
        case (.survey, .surveyed(let result)): survey = result
        case (.checkHealth, _): isHealthy = true
        case (.reboot, _): isRebooting = true
        case (.cancelRollback, _):
            journal.note("cancelled a rollback that no rollout asks for", at: view.time)
        case (.rollBack, _), (.survey, _): break
        case (.requestLock, _): wait("waiting for the reboot lock", view)
        case (.releaseLock, _): wait("", view)
        }
    }

    // MARK: An operator's requests

    package mutating func checkNow() { if policy.hasSource { nextCheck = .zero } }

    package mutating func requestReboot(_ view: MachineView) {
        (journal.rebootRequest, rebootCalledOff) = (view.boot, "")
        journal.note("a coordinated reboot was requested", at: view.time)
    }

    /// An empty reason releases the hold. A hold also cancels a requested reboot.
    package mutating func hold(_ reason: String, at time: UInt64) {
        if !reason.isEmpty { journal.rebootRequest = "" }
        guard reason != journal.hold else { return }
        journal.hold = String(reason.prefix(Limits.reason))
        journal.note(reason.isEmpty ? "released the hold" : "put on hold: \(reason)", at: time)
    }

    package mutating func note(_ text: String, at time: UInt64) { journal.note(text, at: time) }

    /// An operator's installation is never followed by an automatic reboot.
    package mutating func installed(_ release: PendingUpdate, byOperator: Bool, at time: UInt64) {
        if byOperator {
            journal.pending = release
            if journal.offer?.version != release.version { journal.offer = nil }
        } else {
            journal.pending?.expires = release.expires
        }
        journal.note("installed version \(release.version)", at: time)
    }

    /// After `SlotTable.planRollback`; `view` is the state before it.
    package mutating func rolledBack(from view: MachineView) {
        let isWithdrawn = view.staged != nil && view.table.state(of: view.table.passive) != .good
        let version = isWithdrawn ? view.staged! : view.table.runningRelease
        if !isPostponing { journal.reject(version) }
        journal.note(
            "\(isWithdrawn ? "withdrew" : "rolled back from") version \(version)", at: view.time)
    }
}

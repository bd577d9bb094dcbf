package import Base
package import UnitFiles

/// Computes the actions that bring one machine's units to their assigned state.
///
/// It compares the assignments with the state in systemd. Files are written and removed first, then
/// systemd reloads once, and only then are units started.
///
/// Invariants:
/// - A running unit is stopped only if its assignment says so, to restart it with new files,
///   or because it is unhealthy. A file that is taken back before the restart causes none.
/// - A unit that is only loaded may be started by systemd (a dependency, a timer, a socket) and is
///   left running.
/// - An assignment that is missing from the store stops nothing: the unit keeps running and is
///   reported.
/// - A failed unit is started again for as long as it is assigned here, unless it is a job, or
///   a oneshot service with `Retry=0`.
/// - No unit is started before systemd has listed its units.
/// - A unit with `Exclusive=` starts only while this machine holds its claim.
/// - A unit counts as started, and can have ended, only after systemd has run its start job.
/// - A job that has succeeded, or a service with `Ends=` that has ended, is not started again by
///   the same assignment, not even after a reboot.
/// - A unit that systemd stopped together with a dependency starts again when that is active.
package struct Reconciler: Equatable, Sendable {
    package typealias Target = Placement.Target

    package struct DesiredUnit: Equatable, Sendable {
        package var text: String
        /// Nil: the unit is to be removed.
        package var target: Target?
        package var restarts: UInt64
        /// It has been started since it was installed. With the target `held`: it has yet to be
        /// stopped.
        package var isStarted = false
        /// It has ended for good with this code.
        package var exitCode: Int32?

        package init(text: String, target: Target?, restarts: UInt64) {
            self.text = text
            self.target = target
            self.restarts = restarts
        }

        package var hash: UInt64 { Hash64.of(Array(text.utf8)) }

        /// Whether this state, with the target `held`, requires a stop. A new unit file alone does
        /// not.
        fileprivate func stops(after old: DesiredUnit) -> Bool {
            old.target != .held || old.isStarted || old.restarts != restarts
        }

        func isSame(as other: DesiredUnit) -> Bool {
            text == other.text && target == other.target && restarts == other.restarts
        }
    }

    /// A unit's `ActiveState` and `SubState` in systemd.
    package struct SystemdState: Equatable, Sendable {
        package var active: String
        package var sub: String

        package init(active: String, sub: String) {
            self.active = active
            self.sub = sub
        }

        package static let none = SystemdState(active: "inactive", sub: "dead")
        static let exited = SystemdState(active: "active", sub: "exited")
        var isRunning: Bool { active != "inactive" && active != "failed" }
        /// Whether a start job has run, if there was one. A restart passes through the other states.
        var hasBegun: Bool { active != "inactive" && active != "deactivating" }
        /// Whether it is starting or up.
        var hasProcess: Bool { isRunning && hasBegun }
        package var isUp: Bool { active == "active" || active == "reloading" }
        package var hasExited: Bool { self == .exited }
        package var isFailing: Bool { active == "failed" || sub == "auto-restart" }
    }

    /// What looking at a unit has found, beyond systemd's word.
    package enum Health: Equatable, Sendable {
        /// Nobody looks.
        case unchecked
        /// It was not found well yet.
        case unproven
        case well
        case unwell(String)

        var isUnwell: Bool { if case .unwell = self { true } else { false } }
    }

    package struct Report: Equatable, Sendable {
        package var state: SystemdState
        package var health: Health
        package var hash: UInt64
        package var trouble: String
        /// How its process ended, while it is failing.
        package var failure: String
        package var isHopeless: Bool
        /// It was started, and is over without a failure.
        package var hasEnded: Bool
        /// Of the order that it was last started by.
        package var restarts: UInt64
        package var exitCode: Int32 = 0
    }

    package enum Action: Equatable, Sendable {
        case install(String, text: String)
        case remove(String)
        /// Run daemon-reload; completed by `reloaded` or `reloadFailed`.
        case reload
        /// These three are completed by `answered`, `startRefused`, `startUnconfirmed` or
        /// `stopFailed`. The result of an accepted start or restart is passed to `jobFinished`.
        case start(String)
        case stop(String)
        case restart(String)
        /// Acquire the unit's exclusive claim; completed by `claimed`.
        case claim(String)
        case unclaim(String)
        /// Save the assignment on disk (nil deletes it), and clear the unit's `taken` marker.
        case save(String, DesiredUnit?)
        /// Record that systemd has run the start job. The marker is passed to `remember` until the
        /// next reboot.
        case taken(String)
        case report(String, Report?)
        /// Confirm to the store that the unit has been removed.
        case confirmRemoval(String)
    }

    /// Before a machine that cannot ask the store starts what it had before it was started itself.
    package static let storeTimeout = Instant.Span.seconds(15)

    /// No unit that must not run twice is started or restarted, unless a claim protects it.
    package var holdsSingletons = false

    private var names: [String] = []
    private var entries: [String: Entry] = [:]
    private var dirty: Set<String> = []
    private var dependents = Dependents()
    private var isListed = false
    private var mustReload = false
    private var isReloading = false
    private var planned = Instant.zero
    /// What systemd has to do for us at the moment.
    private var jobs = 0

    package init() {}

    // MARK: News

    /// What this machine had noted, and what lies in systemd's folder of it.
    package mutating func remember(
        _ name: String, _ desired: DesiredUnit, installed: String?, wasTransient: Bool = false,
        wasTaken: Bool
    ) {
        change(name) {
            $0.desired = desired
            $0.startRequest =
                desired.isStarted && desired.target != .held && !wasTaken ? .forgotten : .known
            $0.runtimeOptions = RuntimeOptions(desired.text, of: name)
            // An exclusive file that was being removed or replaced may have left its lock behind, and
            // after a reboot no fence timer shows that.
            let mayHaveLock =
                desired.target == nil
                || installed == nil && desired.target == .running && !desired.isStarted
            $0.claim = $0.runtimeOptions.isExclusive || mayHaveLock ? .stale : .none
            $0.installed = installed.map {
                $0.utf8.elementsEqual(desired.text.utf8) ? desired.hash : 0
            }
            $0.wasTransient = wasTransient
            // A job for the previous unit file may still wait when a new one is installed.
            let mayBeRequested = desired.isStarted || (installed != nil && desired.target != .held)
            $0.mayHaveStartJob = mayBeRequested && !wasTaken
            $0.isUnread = installed != nil && !desired.isStarted
            // The installed files are gone after a reboot.
            if installed == nil, $0.runtimeOptions.runsOnce, desired.isStarted,
                desired.target == .running, desired.exitCode == nil
            {
                $0.attempts = 1
                $0.trouble = "its machine has rebooted, and it may have run in part"
            }
        }
        dependents.set(name, text: desired.text)
        // Whether systemd has read it, nobody knows any more.
        if installed != nil, !desired.isStarted || desired.target == .held { mustReload = true }
    }

    /// Unit files were changed outside of `plan`; systemd reloads before anything else happens.
    package mutating func requireReload() { mustReload = true }

    /// The unit's files are written again, and it restarts as it does with a new unit file. A command
    /// that has run, or must run only once, is left alone.
    package mutating func reinstall(_ name: String) {
        guard let entry = entries[name], entry.installed != nil else { return }
        let hasEnded = !entry.awaitsJob && (entry.state == .none || entry.state.hasExited)
        let runsOnce = hasEnded || !entry.runtimeOptions.retriesForEver
        if runsOnce, entry.desired?.target == .running, entry.desired?.isStarted == true { return }
        change(name) { ($0.installed, $0.oldProcess, $0.due) = (0, nil, .zero) }
    }

    /// The unit's assignment, if its files have been written for that.
    package func installedState(of name: String) -> DesiredUnit? {
        entries[name].flatMap { $0.installed == $0.desired?.hash ? $0.desired : nil }
    }

    /// Saves the assignment with the next plan, because something that is saved with it has changed.
    package mutating func saveAgain(_ name: String) {
        guard entries[name]?.desired != nil else { return }
        change(name) { $0.isSaveDue = true }
    }

    /// The units last seen neither inactive nor failed.
    package var running: [String] { names.filter { entries[$0]!.state.isRunning } }

    /// What a unit asks of this machine.
    package func runtimeOptions(of name: String) -> RuntimeOptions? {
        entries[name]?.runtimeOptions
    }

    package mutating func setDesired(_ name: String, _ desired: DesiredUnit) {
        if entries[name]?.desired?.text != desired.text { dependents.set(name, text: desired.text) }
        change(name) { entry in
            entry.isStray = false
            if let old = entry.desired, old.isSame(as: desired) { return }
            if let old = entry.desired, old.target == .running, entry.runsAsOrdered,
                !entry.awaitsJob, !entry.runtimeOptions.isExclusive
            {
                entry.oldProcess = OldProcess(desired: old, health: entry.health)
            }
            var desired = desired
            // It begins anew with another text, when that is asked for, and after it was stopped.
            desired.isStarted =
                entry.desired.map {
                    $0.isStarted && $0.text == desired.text && $0.restarts == desired.restarts
                        && $0.target == .running
                } ?? false
            if desired.target == .held {
                desired.isStarted = entry.desired.map { desired.stops(after: $0) } ?? false
                entry.isStopUnsaved = desired.isStarted
                entry.startRequest = .known
            }
            if desired.target == nil { entry.isStopUnsaved = entry.desired != nil }
            if entry.desired?.restarts != desired.restarts { entry.isStartedBySystemd = false }
            entry.attempts = 0
            entry.due = .zero
            entry.trouble = ""
            entry.cause = ""
            if entry.desired?.text != desired.text {
                entry.runtimeOptions = RuntimeOptions(desired.text, of: name)
                entry.obstacle = nil
            }
            entry.desired = desired
            if desired.target != .running || entry.runtimeOptions.isExclusive {
                entry.oldProcess = nil
            }
            if entry.startRequest == .doubtful { entry.startRequest = .known }
        }
    }

    /// All orders that the store has for this machine: what else runs here goes on, and what does not is
    /// forgotten.
    package mutating func keep(only ordered: Set<String>) {
        for name in names where !ordered.contains(name) { change(name) { $0.isStray = true } }
    }

    /// The store has the order no more.
    package mutating func missing(_ name: String) {
        if entries[name] != nil { change(name) { $0.isStray = true } }
    }

    /// No unit starts while `obstacle` gives a reason for its volumes. That is not a failed attempt.
    /// Returns the reasons that have changed.
    package mutating func withhold(by obstacle: ([UnitVolume]) -> String?) -> [(String, String?)] {
        var changes: [(String, String?)] = []
        for name in names {
            let reason = obstacle(entries[name]!.runtimeOptions.volumes)
            guard reason != entries[name]!.obstacle else { continue }
            changes.append((name, reason))
            change(name) { entry in
                entry.obstacle = reason
                guard reason == nil, entry.desired?.target == .running else { return }
                entry.due = .zero
                if entry.isRestartStuck { entry.desired?.isStarted = false }
            }
        }
        return changes
    }

    package func isWithheld(_ name: String) -> Bool { entries[name]?.obstacle != nil }

    /// Whether the unit is known here, and the store has no assignment for it.
    package func isStray(_ name: String) -> Bool { entries[name]?.isStray == true }

    /// The state of any of systemd's units, since an assigned unit may depend on it.
    package mutating func heard(
        _ name: String, _ state: SystemdState, failure: String = "", at now: Instant
    ) {
        updateDependents(of: name, state)
        // A restart that has to kill the old process passes through the failed state.
        let isBetween = state.active == "failed" && entries[name]?.isReturning == true
        let state = isBetween ? .none : state
        guard let old = entries[name], old.state != state else { return }
        entries[name]!.failure = failure
        update(name, to: state, at: now)
        guard state.isRunning, !old.state.isRunning, let desired = old.desired else { return }
        entries[name]!.isStartedBySystemd =
            desired.target == .held && !desired.isStarted && old.installed == desired.hash
            && !mustReload && !isReloading
    }

    /// The exit code that belongs to the state which was heard last.
    package mutating func heard(_ name: String, exitCode: Int32) {
        guard let entry = entries[name], entry.exitCode != exitCode else { return }
        change(name) { $0.exitCode = exitCode }
    }

    /// Whether a job, or a service with `Ends=`, has come to its end by itself.
    package func hasEnded(_ name: String) -> Bool {
        guard let entry = entries[name], entry.desired?.target == .running else { return false }
        return entry.desired?.exitCode != nil || entry.finalExitCode != nil || entry.awaitsExitCode
    }

    package func awaitsExitCode(of name: String) -> Bool { entries[name]?.awaitsExitCode == true }

    private mutating func updateDependents(of name: String, _ state: SystemdState) {
        for unit in dependents.update(name, isUp: state.isUp) {
            guard let entry = entries[unit], entry.desired?.isStarted == true, !entry.awaitsJob,
                !entry.state.hasBegun
            else { continue }
            change(unit) { $0.isDependencyBack = true }
        }
    }

    private mutating func update(_ name: String, to state: SystemdState, at now: Instant) {
        guard let old = entries[name], old.state != state else { return }
        if old.wasTransient, old.state.isRunning, !state.isRunning { mustReload = true }
        change(name) { entry in
            if !state.isRunning || state.active == "deactivating" {
                entry.isStartedBySystemd = false
            }
            // Until systemd has accepted a job, it reports on the old process.
            let isOldProcess =
                entry.isBusy && entry.isReturning && entry.state.hasProcess && state.hasProcess
            let isOldFailure = entry.isBusy && state.active == "failed"
            if state.hasBegun, !isOldProcess, !isOldFailure {
                entry.isDependencyBack = false
                if entry.awaitsJob { entry.began() }
                if entry.desired?.isStarted == true, state.isRunning { entry.trouble = "" }
            }
            if state.hasProcess, !isOldProcess { entry.mayHaveStartJob = false }
            let wasUp = entry.state.isUp
            (entry.state, entry.oldProcess, entry.exitCode) = (state, nil, nil)
            if entry.startRequest == .doubtful, state.hasProcess {
                entry.desired?.isStarted = true
                entry.startRequest = .answered(isNoted: entry.trouble.isEmpty)
                entry.trouble = ""
            }
            let beginsAgain = entry.isReturning && (state.active == "inactive" || isOldProcess)
            if !beginsAgain, state.active != "deactivating" { entry.isReturning = false }
            entry.isTurning = beginsAgain
            entry.moving =
                beginsAgain || (state.isRunning && !state.isUp) ? now + Limits.moving : .zero
            if state.isUp != wasUp {
                let isChecked = state.isUp && entry.runtimeOptions.health != nil
                entry.health = .unchecked
                entry.steady = state.isUp ? now : entry.steady
                if isChecked { entry.found(.unproven, at: now) }
                entry.proof = isChecked ? entry.proof : .never
            }
            if state.active == "failed", entry.desired?.target == .running { entry.failed(at: now) }
        }
    }

    /// Somebody has looked at a unit that is up.
    package mutating func looked(_ name: String, _ health: Health, at now: Instant) {
        entries[name]?.oldProcess?.health = health
        guard let old = entries[name], old.state.isUp, old.runtimeOptions.health != nil else {
            return
        }
        change(name) { $0.found(health, at: now) }
    }

    /// The cause of the unit's last failure was found in its journal; empty if it was not.
    package mutating func explain(_ name: String, _ cause: String) {
        guard entries[name]?.desired?.target == .running else { return }
        change(name) { $0.cause = cause }
    }

    /// Nobody else runs it, and nobody will while this machine keeps its claim.
    package mutating func claimed(_ name: String) {
        guard entries[name]?.claim == .asked else { return }
        change(name) { $0.claim = .held }
    }

    /// Others may run it. What runs here is ended by its fence, unless the claim is had again before.
    package mutating func unclaimed(_ name: String) {
        guard entries[name] != nil else { return }
        change(name) { $0.claim = .stale }
    }

    /// A fence of this machine's last scheduler stands around it, whatever it is to run by now.
    package mutating func foundFenced(_ name: String) {
        guard entries[name]?.claim == Claim.none else { return }
        change(name) { $0.claim = .stale }
    }

    /// The units that must not run twice, and that the cluster starts elsewhere when it has lost this
    /// machine, each with how long it waits for that. `hasData` is asked about latent volumes.
    package func failovers(hasData: (UnitVolume) -> Bool) -> [(unit: String, after: Instant.Span)] {
        func delay(_ name: String, seen: Set<String>) -> Instant.Span? {
            guard !seen.contains(name), let options = entries[name]?.runtimeOptions else {
                return .seconds(0)
            }
            guard let own = options.failover, !options.volumes.contains(where: hasData) else {
                return nil
            }
            let others = options.beside.map { delay($0, seen: seen.union([name])) }
            return others.contains(nil) ? nil : ([own] + others.compactMap { $0 }).max()
        }
        return names.compactMap { name in
            guard let entry = entries[name], entry.desired?.target == .running,
                entry.desired?.exitCode == nil, entry.runtimeOptions.isSingleton,
                !entry.runtimeOptions.isExclusive
            else { return nil }
            return delay(name, seen: []).map { (name, $0) }
        }
    }

    /// Stops the unit, and starts it no more until it is resumed. That is neither its end nor a failure.
    package mutating func setSuspended(_ name: String, _ isSuspended: Bool) {
        guard entries[name] != nil else { return }
        change(name) { ($0.isSuspended, $0.due) = (isSuspended, .zero) }
    }

    /// Its fence has ended it: that was neither its own end nor a failure.
    package mutating func fenced(_ name: String) {
        guard entries[name]?.runtimeOptions.isExclusive == true else { return }
        change(name) {
            $0.claim = .stale
            $0.desired?.isStarted = false
            $0.isStartUnsaved = $0.desired != nil
            $0.attempts = 0
            $0.due = .zero
        }
    }

    /// systemd has told of all units; those that it did not name are not running. What it was asked before,
    /// over a line that was lost, it will not answer.
    package mutating func listed(_ states: [String: SystemdState], at now: Instant) {
        isListed = true
        mustReload = mustReload || isReloading
        isReloading = false
        for name in names {
            let state = states[name] ?? .none
            // A stop that was to cancel a start job may have been lost, and a unit that is stopping
            // may be in the first half of a restart.
            if entries[name]!.isBusy || state.active == "deactivating" {
                entries[name]!.mayHaveStartJob = true
            }
            entries[name]!.isTurning = false
            update(name, to: state, at: now)
            if state.isRunning { entries[name]!.isTurning = false }
            entries[name]!.isBusy = false
            entries[name]!.awaitsJob = false
            entries[name]!.isReturning = false
            entries[name]!.oldProcess = nil
            entries[name]!.resume()
        }
        for name in dependents.watched { updateDependents(of: name, states[name] ?? .none) }
        dirty.formUnion(names)
    }

    package mutating func reloaded() {
        isReloading = false
        for name in names { entries[name]!.isUnread = false }
        dirty.formUnion(names)
    }

    /// The units whose files systemd has not read fail, and are installed again after a pause. All
    /// others can still be started and stopped.
    package mutating func reloadFailed(_ reason: String, at now: Instant) {
        for name in names where entries[name]!.isUnread { answered(name, reason, at: now) }
        reloaded()
    }

    /// The unit's secrets and image are ready, and its job is sent to systemd.
    package mutating func requested(_ name: String) { entries[name]?.oldProcess = nil }

    /// systemd has accepted a job or rejected a start, or the unit's files could not be written.
    package mutating func answered(_ name: String, _ trouble: String?, at now: Instant) {
        guard entries[name] != nil else { return }
        change(name) { entry in
            entry.isBusy = false
            guard let trouble else { return Reconciler.accept(&entry) }
            Reconciler.reject(&entry, trouble, at: now)
        }
    }

    private static func accept(_ entry: inout Entry) {
        if entry.desired?.target != .running, !entry.hasLoadFailure { entry.trouble = "" }
        // A start counts only when its job runs, since that may wait for a dependency and fail.
        if entry.startRequest == .asked(isNoted: false) {
            entry.startRequest = .asked(isNoted: true)
            entry.isStartUnsaved = true
        }
    }

    private static func reject(_ entry: inout Entry, _ reason: String, at now: Instant) {
        entry.trouble = reason
        entry.startRequest = .known
        entry.isTurning = false
        entry.isReturning = false
        entry.awaitsJob = false
        guard let target = entry.desired?.target else { return }
        entry.installed = 0
        if target == .running { entry.desired?.isStarted = false }
        guard entry.wasTransient else { return entry.failed(at: now) }
        // systemd may have unloaded it just now: install, reload and try again.
        entry.wasTransient = false
        entry.trouble = ""
    }

    /// The request to start or restart the unit failed, and may have taken effect nevertheless.
    package mutating func startUnconfirmed(_ name: String, _ reason: String, at now: Instant) {
        guard entries[name] != nil else { return }
        change(name) { entry in
            entry.isBusy = false
            guard entry.awaitsJob, entry.desired?.target == .running else { return }
            // The saved request stays, so that the next agent process accepts a job that runs late.
            if entry.state.hasProcess { entry.isStartUnsaved = true }
            entry.startFailed(reason, at: now)
        }
    }

    /// The unit was found, but its start or restart was not queued. The job of an earlier request
    /// may still run.
    package mutating func startRefused(_ name: String, _ reason: String, at now: Instant) {
        guard entries[name]?.isStartRepeated == true, entries[name]?.desired?.target == .running
        else { return answered(name, reason, at: now) }
        startUnconfirmed(name, reason, at: now)
    }

    /// The start was not requested, because the unit's claim may have expired, or it is withheld.
    package mutating func startWithdrawn(_ name: String) {
        guard entries[name] != nil else { return }
        change(name) { entry in
            (entry.isBusy, entry.isTurning, entry.isReturning) = (false, false, false)
            entry.awaitsJob = false
            entry.startRequest = .known
            entry.claim = .stale
            guard entry.desired?.target == .running else { return }
            entry.desired?.isStarted = false
            entry.isStartUnsaved = true
        }
    }

    /// The last start or restart job has ended. `failure` is systemd's reason if it did not succeed.
    package mutating func jobFinished(_ name: String, failure: String?, at now: Instant) {
        guard entries[name] != nil else { return }
        change(name) { entry in
            entry.hasFailedJob = failure != nil
            let didNotRun = entry.awaitsJob || entry.state.active == "inactive"
            (entry.isTurning, entry.isReturning, entry.mayHaveStartJob) = (false, false, false)
            if !entry.state.isRunning || entry.state.isUp { entry.moving = .zero }
            guard let failure, entry.desired?.target == .running, entry.desired?.isStarted == true
            else { return entry.awaitsJob ? entry.began() : () }
            if didNotRun {
                entry.isStartUnsaved = true
                entry.startFailed(failure, at: now)
            } else if entry.state.active == "failed" {
                // The change of state has already counted as a failed attempt.
                entry.trouble = failure
            }
        }
    }

    /// The request to stop the unit failed. It is repeated after a pause while the unit runs, and,
    /// unless systemd's refusal `isFinal`, while it may have a start job.
    package mutating func stopFailed(
        _ name: String, _ reason: String, isFinal: Bool, at now: Instant
    ) {
        guard entries[name] != nil else { return }
        change(name) { entry in
            entry.isBusy = false
            entry.isTurning = true
            entry.mayHaveStartJob = !isFinal || entry.state.isRunning
            entry.moving = now + Limits.moving
            if entry.desired?.target != .running { entry.trouble = reason }
        }
    }

    private mutating func change(_ name: String, _ body: (inout Entry) -> Void) {
        if entries[name] == nil {
            names.insert(name, at: names.firstIndex { $0 > name } ?? names.count)
        }
        body(&entries[name, default: Entry()])
        dirty.insert(name)
    }

    private mutating func forget(_ name: String) {
        entries[name] = nil
        dependents.remove(name)
        names.removeAll { $0 == name }
        dirty.remove(name)
    }

    // MARK: Actions

    /// When `plan` has something to do though nothing new is heard.
    package var due: Instant {
        // Nothing is planned until systemd answers; a deadline that stays in the past would spin the loop.
        guard isListed, !isReloading else { return .never }
        // What was due before waits for news, not for time.
        return names.reduce(dirty.isEmpty ? .never : planned + Limits.moving) { next, name in
            let entry = entries[name]!
            return min(
                next, entry.proof, entry.isTurning ? entry.moving : .never,
                (entry.isToBeStarted || entry.hasLoadFailure) && entry.due > planned
                    ? entry.due : .never)
        }
    }

    package mutating func plan(at now: Instant) -> [Action] {
        planned = now
        guard isListed else { return [] }
        var actions: [Action] = []
        // One that was not answered comes first: nothing is started that systemd has not read.
        if isReloading || mustReload {
            // A reload can take seconds, and the next agent process would repeat an unsaved restart.
            for name in names where dirty.contains(name) { save(name, &actions) }
            return isReloading ? actions : actions + reload()
        }
        for name in names where entries[name]!.isTurning && entries[name]!.moving <= now {
            change(name) { $0.isTurning = false }
        }
        jobs = names.count { entries[$0]!.isBusy || entries[$0]!.moving > now }
        var batch: Set<String> = []
        swap(&batch, &dirty)
        for name in names {
            if entries[name]!.proof <= now {
                entries[name]!.found(
                    .unwell("no check passed within \(Limits.proof.words) of the start"), at: now)
            } else if !batch.contains(name), !entries[name]!.isToBeStarted,
                !entries[name]!.hasLoadFailure
            {
                continue
            }
            settle(name, at: now, &actions)
        }
        return mustReload ? actions + reload() : actions
    }

    private mutating func reload() -> [Action] {
        mustReload = false
        isReloading = true
        return [.reload]
    }

    /// Saves what systemd has done with a start, and whatever else is due.
    private mutating func save(_ name: String, _ actions: inout [Action]) {
        guard var entry = entries[name], !entry.isBusy else { return }
        if entry.isStartUnsaved {
            entry.isStartUnsaved = false
            actions.append(.save(name, entry.desired))
            entries[name] = entry
        }
        if entry.isSaveDue {
            entry.isSaveDue = false
            // Saving clears the marker, without which the unit would be started again.
            let isTaken = entry.desired?.isStarted == true && entry.startRequest == .known
            actions += [.save(name, entry.desired)] + (isTaken ? [.taken(name)] : [])
            entries[name] = entry
        }
        if case .answered(let isNoted) = entry.startRequest {
            take(name, &entry, isNoted, &actions)
            entries[name] = entry
        }
    }

    private mutating func settle(_ name: String, at now: Instant, _ actions: inout [Action]) {
        save(name, &actions)
        // What is about to begin cannot be ended yet, and must not be forgotten.
        guard var entry = entries[name], !entry.isBusy else { return }
        guard entry.state.isRunning || !entry.isTurning else { return }
        if entry.isStray, !entry.state.isRunning, !entry.awaitsJob {
            // If its start job runs before it is cancelled, it goes on like any stray unit.
            guard !entry.mayHaveStartJob else {
                return cancelStart(name, &entries[name]!, &actions)
            }
            entry.desired?.target = nil
        }
        guard let desired = entry.desired else { return forget(name) }
        switch desired.target {
        case nil:
            if entry.state.isRunning {
                saveStop(name, &entry, &actions)
                stop(name, &entry, &actions)
            } else if entry.mayHaveStartJob {
                cancelStart(name, &entry, &actions)
            } else {
                return end(name, entry, &actions)
            }
        case .held:
            hold(name, &entry, &actions)
        case .running where entry.isSuspended:
            suspend(name, &entry, &actions)
        case .running:
            run(name, &entry, at: now, &actions)
        }
        report(name, &entry, &actions)
        entries[name] = entry
    }

    private mutating func suspend(_ name: String, _ entry: inout Entry, _ actions: inout [Action]) {
        if entry.desired?.isStarted == true {
            entry.desired?.isStarted = false
            actions.append(.save(name, entry.desired))
        }
        if entry.state.isRunning {
            stop(name, &entry, &actions)
        } else if entry.mayHaveStartJob {
            cancelStart(name, &entry, &actions)
        }
    }

    /// Stops a unit once for each order to do so. Afterwards systemd may start it, unless it is exclusive.
    private mutating func hold(_ name: String, _ entry: inout Entry, _ actions: inout [Action]) {
        if entry.due <= planned, install(name, &entry, &actions) { entry.trouble = "" }
        let mustStop = entry.desired?.isStarted == true
        saveStop(name, &entry, &actions)
        if entry.state.isRunning {
            if mustStop || entry.runtimeOptions.isExclusive { stop(name, &entry, &actions) }
        } else if mustStop, entry.mayHaveStartJob {
            cancelStart(name, &entry, &actions)
        } else {
            entry.desired?.isStarted = false
            if mustStop { actions.append(.save(name, entry.desired)) }
            unclaim(name, &entry, &actions)
        }
    }

    /// This comes before the stop: the next scheduler must neither forget that nor take it for the
    /// unit's own end.
    private func saveStop(_ name: String, _ entry: inout Entry, _ actions: inout [Action]) {
        if entry.isStopUnsaved { actions.append(.save(name, entry.desired)) }
        entry.isStopUnsaved = false
    }

    /// A stop job replaces the queued start job. The unit's state does not change.
    private func cancelStart(_ name: String, _ entry: inout Entry, _ actions: inout [Action]) {
        entry.mayHaveStartJob = false
        entry.awaitsJob = false
        entry.isReturning = false
        entry.isBusy = true
        actions.append(.stop(name))
    }

    private func take(
        _ name: String, _ entry: inout Entry, _ isNoted: Bool, _ actions: inout [Action]
    ) {
        entry.startRequest = .known
        guard entry.desired?.isStarted == true else { return }
        if !isNoted { actions.append(.save(name, entry.desired)) }
        actions.append(.taken(name))
    }

    private mutating func run(
        _ name: String, _ entry: inout Entry, at now: Instant, _ actions: inout [Action]
    ) {
        if entry.desired?.exitCode == nil, let code = entry.finalExitCode {
            entry.desired?.exitCode = code
            actions += [.save(name, entry.desired), .taken(name)]
        }
        guard entry.desired?.exitCode == nil else { return unclaim(name, &entry, &actions) }
        if entry.isDependencyBack, entry.state.active == "inactive" {
            entry.isDependencyBack = false
            entry.desired?.isStarted = false
        }
        guard entry.due <= now, !install(name, &entry, &actions) else { return }
        if entry.obstacle != nil, entry.isToBeStarted, !entry.state.isRunning {
            return unclaim(name, &entry, &actions)
        }
        guard mayRun(name, &entry, &actions), entry.isToBeStarted, hasJobSlot(for: name) else {
            return
        }
        if entry.keepOldProcess() { return take(name, &entry, false, &actions) }
        if entry.isStartedBySystemd, entry.desired?.isStarted == false {
            entry.isStartedBySystemd = false
            entry.desired?.isStarted = true
            return take(name, &entry, false, &actions)
        }
        if holdsSingletons, entry.runtimeOptions.isSingleton, entry.claim != .held { return }
        guard entry.obstacle == nil else { return }
        entry.isStartRepeated = entry.startRequest == .doubtful
        if entry.desired?.isStarted == false || !entry.state.isRunning {
            entry.desired?.isStarted = true
            // One that runs already would else be taken for begun anew, should we end now.
            entry.startRequest = .asked(isNoted: !entry.state.isRunning)
            if !entry.state.isRunning { actions.append(.save(name, entry.desired)) }
        }
        // It is looked at anew.
        if entry.health != .unchecked {
            entry.health = .unproven
            entry.proof = now + entry.runtimeOptions.startTimeout
        }
        entry.mayHaveStartJob = true
        entry.awaitsJob = true
        entry.hasFailedJob = false
        entry.isDependencyBack = false
        entry.isReturning = entry.state.isRunning
        // The earlier request may have started the new process by the time that this one arrives.
        let restarts = entry.isReturning && !entry.isStartRepeated
        act(restarts ? .restart(name) : .start(name), &entry, &actions)
    }

    /// systemd is not given more at once than it can do; who is turned away is looked at again.
    private mutating func hasJobSlot(for name: String) -> Bool {
        if jobs >= Limits.jobs { dirty.insert(name) }
        return jobs < Limits.jobs
    }

    /// Whether no other machine runs it. That is asked for what runs already, too, as after a new start of ours.
    private func mayRun(_ name: String, _ entry: inout Entry, _ actions: inout [Action]) -> Bool {
        guard entry.runtimeOptions.isExclusive else {
            // What runs may still be what never runs twice.
            if !entry.state.isRunning || entry.runsAsOrdered { unclaim(name, &entry, &actions) }
            return true
        }
        if !entry.state.isRunning, !entry.isTurning, !entry.awaitsJob, !entry.isToBeStarted {
            unclaim(name, &entry, &actions)
        } else if entry.claim == .none || entry.claim == .stale {
            entry.claim = .asked
            actions.append(.claim(name))
        }
        return entry.claim == .held
    }

    private func unclaim(_ name: String, _ entry: inout Entry, _ actions: inout [Action]) {
        guard entry.claim != .none else { return }
        entry.claim = .none
        actions.append(.unclaim(name))
    }

    /// Whether there was something to write; then it is started when systemd has read it.
    @discardableResult
    private mutating func install(
        _ name: String, _ entry: inout Entry, _ actions: inout [Action]
    ) -> Bool {
        guard let desired = entry.desired, entry.installed != desired.hash else { return false }
        entry.installed = desired.hash
        entry.isUnread = true
        if desired.target != .held { entry.desired?.isStarted = false }
        entry.isStartedBySystemd = false
        entry.startRequest = .known
        actions.append(.save(name, entry.desired))
        actions.append(.install(name, text: desired.text))
        mustReload = true
        return true
    }

    private mutating func stop(_ name: String, _ entry: inout Entry, _ actions: inout [Action]) {
        guard entry.state.active != "deactivating", !entry.isTurning, hasJobSlot(for: name) else {
            return
        }
        entry.awaitsJob = false
        entry.mayHaveStartJob = false
        entry.isReturning = false
        act(.stop(name), &entry, &actions)
    }

    private mutating func act(_ action: Action, _ entry: inout Entry, _ actions: inout [Action]) {
        entry.isBusy = true
        entry.isTurning = true
        entry.moving = planned + Limits.moving
        jobs += 1
        actions.append(action)
    }

    private mutating func end(_ name: String, _ entry: Entry, _ actions: inout [Action]) {
        if entry.claim != .none { actions.append(.unclaim(name)) }
        if entry.installed != nil {
            actions.append(.remove(name))
            mustReload = true
        }
        actions.append(.save(name, nil))
        actions.append(.report(name, nil))
        if !entry.isStray { actions.append(.confirmRemoval(name)) }
        forget(name)
    }

    private func report(_ name: String, _ entry: inout Entry, _ actions: inout [Action]) {
        guard let report = entry.report, entry.told != report else { return }
        entry.told = report
        actions.append(.report(name, report))
    }
}

package import Base
internal import UnitFiles

/// Computes the actions that bring one machine's units to their assigned state.
///
/// It compares the assignments with the state in systemd. Files are written and removed first, then
/// systemd reloads once, and only then are units started.
///
/// Invariants:
/// - A running unit is stopped only if its assignment says so, to restart it with a new unit file,
///   or because it is unhealthy.
/// - A unit that is only loaded may be started by systemd (a dependency, a timer, a socket) and is
///   left running.
/// - An assignment that is missing from the store stops nothing: the unit keeps running and is
///   reported.
/// - No unit is started before systemd has listed its units.
/// - A unit with `Exclusive=` starts only while this machine holds its claim.
package struct Reconciler: Equatable, Sendable {
    package typealias Target = Placement.Target

    package struct Order: Equatable, Sendable {
        package var text: String
        /// Nil: the unit is to be removed.
        package var target: Target?
        package var restarts: UInt64
        /// It has been started since it was installed. With the target `held`: it has yet to be
        /// stopped.
        package var isStarted = false

        package init(text: String, target: Target?, restarts: UInt64) {
            self.text = text
            self.target = target
            self.restarts = restarts
        }

        package var hash: UInt64 { Hash64.of(Array(text.utf8)) }

        /// Whether this state, with the target `held`, requires a stop. A new unit file alone does
        /// not.
        fileprivate func stops(after old: Order) -> Bool {
            old.target != .held || old.isStarted || old.restarts != restarts
        }

        fileprivate func isSame(as other: Order) -> Bool {
            text == other.text && target == other.target && restarts == other.restarts
        }
    }

    /// A unit's `ActiveState` and `SubState` in systemd.
    package struct Fact: Equatable, Sendable {
        package var active: String
        package var sub: String

        package init(active: String, sub: String) {
            self.active = active
            self.sub = sub
        }

        package static let none = Fact(active: "inactive", sub: "dead")
        var isRunning: Bool { active != "inactive" && active != "failed" }
        package var isUp: Bool { active == "active" || active == "reloading" }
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
        package var fact: Fact
        package var health: Health
        package var hash: UInt64
        package var trouble: String
        package var isHopeless: Bool
        /// It was started, and is over without a failure.
        package var hasEnded: Bool
        /// Of the order that it was last started by.
        package var restarts: UInt64
    }

    package enum Deed: Equatable, Sendable {
        case install(String, text: String)
        case remove(String)
        /// Run daemon-reload; completed by `reloaded`.
        case reload
        /// These three are completed by `answered`.
        case start(String)
        case stop(String)
        case restart(String)
        /// Acquire the unit's exclusive claim; completed by `claimed`.
        case claim(String)
        case unclaim(String)
        /// Save the assignment on disk (nil deletes it), and clear the unit's `taken` marker.
        case note(String, Order?)
        /// Record that systemd has accepted the start job. The marker is passed to `remember` until
        /// the next reboot.
        case taken(String)
        case report(String, Report?)
        /// Confirm to the store that the unit has been removed.
        case finish(String)
    }

    private enum Claim: Equatable {
        case none
        /// It was had, and is of no use any more; it may still keep others away.
        case stale
        case asked
        case held
    }

    private enum Taking: Equatable {
        case known
        /// The start was requested. `isNoted`: that was saved before the request, not only after
        /// the reply.
        case asked(isNoted: Bool)
        case answered(isNoted: Bool)
        /// The previous agent process requested the start, and the reply is unknown.
        case forgotten
        /// Like `forgotten`, and the unit was inactive when systemd was queried; it may still
        /// start.
        case doubtful
    }

    private struct Entry: Equatable {
        var order: Order?
        var terms = Terms()
        /// The hash of the unit file on this machine.
        var installed: UInt64?
        var fact = Fact.none
        var health = Health.unchecked
        /// When one that was not found well yet counts as unwell.
        var proof = Instant.never
        /// Since when all is well.
        var steady = Instant.never
        var claim = Claim.none
        var isBusy = false
        /// It is under way to another state until then, as far as anybody is to wait for it.
        var moving = Instant.zero
        var attempts = 0
        var due = Instant.zero
        var trouble = ""
        var told: Report?
        /// The store has no such order.
        var isStray = false
        /// It was told to begin or to end, and nothing was seen of that yet; that is waited for until `moving`.
        var isTurning = false
        /// It was told to end and to begin anew: between the two it is not over.
        var isReturning = false
        /// Whether systemd has taken the order to start it.
        var taking = Taking.known
        /// An earlier release started it as a transient unit. When systemd unloads such a unit, it finds
        /// the unit file only after a reload.
        var wasTransient = false
        /// systemd started it from the installed file while it was only loaded.
        var isStartedBySystemd = false
        /// It was not seen running since we asked for its start: the job may wait for a dependency.
        var mayHaveStartJob = false
        /// The order to stop it is not in the state directory yet.
        var isStopUnsaved = false
        /// That its fence has ended it is to be noted: the next scheduler may not hear of it any more.
        var isFenced = false

        /// It is tried again after a pause, each time a longer one.
        mutating func failed(at now: Instant) {
            if steady != .never, now.since(steady) >= Limits.steady { attempts = 0 }
            steady = .never
            attempts += 1
            let pause = terms.retry.pause.nanoseconds << UInt64(min(attempts - 1, 10))
            due = now + Instant.Span(nanoseconds: pause)
        }

        mutating func found(_ found: Health, at now: Instant) {
            guard health != found else { return }
            health = found
            proof = found == .unproven ? now + Limits.proof : .never
            if found == .well || found == .unchecked { steady = now }
            if found.isUnwell { failed(at: now) }
        }

        /// Who asks and is gone is not always heard: what did not begin is to begin.
        mutating func resume() {
            switch taking {
            case .known, .answered, .doubtful: return
            case .asked(isNoted: false):
                order?.isStarted = false
                taking = .known
            case .asked, .forgotten:
                order?.isStarted = fact.active != "inactive"
                taking = order?.isStarted == true ? .answered(isNoted: true) : .doubtful
            }
        }

        /// Not by a text from before.
        var runsAsOrdered: Bool {
            fact.isUp && order?.isStarted == true && taking == .known && !isTurning && !isReturning
        }

        var isHopeless: Bool {
            attempts > terms.retry.attempts && (!fact.isUp || health.isUnwell)
        }

        var isToBeStarted: Bool {
            order?.target == .running && !isBusy && !isTurning && attempts <= terms.retry.attempts
                && (order?.isStarted == false || fact.active == "failed" || health.isUnwell)
        }
    }

    /// Before a machine that cannot ask the store starts what it had before it was started itself.
    package static let lonely = Instant.Span.seconds(15)

    private var names: [String] = []
    private var entries: [String: Entry] = [:]
    private var dirty: Set<String> = []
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
        _ name: String, _ order: Order, installed: String?, wasTransient: Bool = false,
        wasTaken: Bool
    ) {
        change(name) {
            $0.order = order
            $0.taking = order.isStarted && order.target != .held && !wasTaken ? .forgotten : .known
            $0.terms = Terms(order.text, of: name)
            $0.claim = $0.terms.isExclusive ? .stale : .none
            $0.installed = installed.map { $0.utf8.elementsEqual(order.text.utf8) ? order.hash : 0 }
            $0.wasTransient = wasTransient
            $0.mayHaveStartJob = order.isStarted
        }
        // Whether systemd has read it, nobody knows any more.
        if installed != nil, !order.isStarted || order.target == .held { mustReload = true }
    }

    /// Unit files were changed outside of `plan`; systemd reloads before anything else happens.
    package mutating func requireReload() { mustReload = true }

    /// The units last seen neither inactive nor failed.
    package var running: [String] { names.filter { entries[$0]!.fact.isRunning } }

    /// What a unit asks of this machine.
    package func terms(of name: String) -> Terms? { entries[name]?.terms }

    package mutating func order(_ name: String, _ order: Order) {
        change(name) { entry in
            entry.isStray = false
            if let old = entry.order, old.isSame(as: order) { return }
            var order = order
            // It begins anew with another text, when that is asked for, and after it was stopped.
            order.isStarted =
                entry.order.map {
                    $0.isStarted && $0.text == order.text && $0.restarts == order.restarts
                        && $0.target == .running
                } ?? false
            if order.target == .held {
                order.isStarted = entry.order.map { order.stops(after: $0) } ?? false
                entry.isStopUnsaved = order.isStarted
                entry.taking = .known
            }
            if entry.order?.restarts != order.restarts { entry.isStartedBySystemd = false }
            entry.attempts = 0
            entry.due = .zero
            entry.trouble = ""
            if entry.order?.text != order.text { entry.terms = Terms(order.text, of: name) }
            entry.order = order
            if entry.taking == .doubtful { entry.taking = .known }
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

    package mutating func heard(_ name: String, _ fact: Fact, at now: Instant) {
        guard let old = entries[name], old.fact != fact else { return }
        update(name, to: fact, at: now)
        guard fact.isRunning, !old.fact.isRunning, let order = old.order else { return }
        entries[name]!.isStartedBySystemd =
            order.target == .held && !order.isStarted && old.installed == order.hash
            && !mustReload && !isReloading
    }

    private mutating func update(_ name: String, to fact: Fact, at now: Instant) {
        guard let old = entries[name], old.fact != fact else { return }
        if old.wasTransient, old.fact.isRunning, !fact.isRunning { mustReload = true }
        change(name) { entry in
            if !fact.isRunning || fact.active == "deactivating" { entry.isStartedBySystemd = false }
            if fact.isRunning { entry.mayHaveStartJob = false }
            let wasUp = entry.fact.isUp
            entry.fact = fact
            if entry.taking == .doubtful, fact.isRunning {
                entry.order?.isStarted = true
                entry.taking = .answered(isNoted: true)
            }
            let beginsAgain = entry.isReturning && fact.active == "inactive"
            if !beginsAgain, fact.active != "deactivating" { entry.isReturning = false }
            entry.isTurning = beginsAgain
            entry.moving =
                beginsAgain || (fact.isRunning && !fact.isUp) ? now + Limits.moving : .zero
            if fact.isUp != wasUp {
                let isChecked = fact.isUp && entry.terms.health != nil
                entry.health = .unchecked
                entry.steady = fact.isUp ? now : entry.steady
                if isChecked { entry.found(.unproven, at: now) }
                entry.proof = isChecked ? entry.proof : .never
            }
            if fact.active == "failed", entry.order?.target == .running { entry.failed(at: now) }
        }
    }

    /// Somebody has looked at a unit that is up.
    package mutating func looked(_ name: String, _ health: Health, at now: Instant) {
        guard let old = entries[name], old.fact.isUp, old.terms.health != nil else { return }
        change(name) { $0.found(health, at: now) }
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

    /// Its fence has ended it: that was neither its own end nor a failure.
    package mutating func fenced(_ name: String) {
        guard entries[name]?.terms.isExclusive == true else { return }
        change(name) {
            $0.claim = .stale
            $0.order?.isStarted = false
            $0.isFenced = $0.order != nil
            $0.attempts = 0
            $0.due = .zero
        }
    }

    /// systemd has told of all units; those that it did not name are not running. What it was asked before,
    /// over a line that was lost, it will not answer.
    package mutating func listed(_ facts: [String: Fact], at now: Instant) {
        isListed = true
        mustReload = mustReload || isReloading
        isReloading = false
        for name in names {
            entries[name]!.isBusy = false
            entries[name]!.isTurning = false
        }
        for name in names {
            update(name, to: facts[name] ?? .none, at: now)
            entries[name]!.resume()
        }
        dirty.formUnion(names)
    }

    package mutating func reloaded() {
        isReloading = false
        dirty.formUnion(names)
    }

    /// systemd has taken an order, or has not; or a file could not be written.
    package mutating func answered(_ name: String, _ trouble: String?, at now: Instant) {
        guard entries[name] != nil else { return }
        change(name) { entry in
            entry.isBusy = false
            entry.trouble = trouble ?? ""
            guard trouble != nil else {
                if case .asked(let isNoted) = entry.taking {
                    entry.taking = .answered(isNoted: isNoted)
                }
                return
            }
            entry.taking = .known
            entry.isTurning = false
            guard entry.order?.target == .running else { return }
            entry.installed = nil
            entry.order?.isStarted = false
            if entry.wasTransient {
                // systemd may have unloaded it just now: install, reload and try again.
                entry.wasTransient = false
                entry.trouble = ""
                return
            }
            entry.failed(at: now)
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
                entry.isToBeStarted && entry.due > planned ? entry.due : .never)
        }
    }

    package mutating func plan(at now: Instant) -> [Deed] {
        planned = now
        guard isListed, !isReloading else { return [] }
        // One that was not answered comes first: nothing is started that systemd has not read.
        if mustReload { return reload() }
        var deeds: [Deed] = []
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
            } else if !batch.contains(name), !entries[name]!.isToBeStarted {
                continue
            }
            settle(name, at: now, &deeds)
        }
        return mustReload ? deeds + reload() : deeds
    }

    private mutating func reload() -> [Deed] {
        mustReload = false
        isReloading = true
        return [.reload]
    }

    private mutating func settle(_ name: String, at now: Instant, _ deeds: inout [Deed]) {
        // What is about to begin cannot be ended yet, and must not be forgotten.
        guard var entry = entries[name], !entry.isBusy else { return }
        if case .answered(let isNoted) = entry.taking {
            take(name, &entry, isNoted, &deeds)
            entries[name] = entry
        }
        if entry.isFenced {
            entry.isFenced = false
            deeds.append(.note(name, entry.order))
            entries[name] = entry
        }
        guard entry.fact.isRunning || !entry.isTurning else { return }
        if entry.isStray, !entry.fact.isRunning { entry.order?.target = nil }
        guard let order = entry.order else { return forget(name) }
        switch order.target {
        case nil:
            if entry.fact.isRunning {
                stop(name, &entry, &deeds)
            } else {
                return end(name, entry, &deeds)
            }
        case .held:
            hold(name, &entry, &deeds)
        case .running:
            run(name, &entry, at: now, &deeds)
        }
        report(name, &entry, &deeds)
        entries[name] = entry
    }

    /// Stops a unit once for each order to do so. Afterwards systemd may start it, unless it is exclusive.
    private mutating func hold(_ name: String, _ entry: inout Entry, _ deeds: inout [Deed]) {
        install(name, &entry, &deeds)
        let mustStop = entry.order?.isStarted == true
        // Saved first: the next scheduler must neither forget the stop nor take it for the unit's own end.
        if entry.isStopUnsaved { deeds.append(.note(name, entry.order)) }
        entry.isStopUnsaved = false
        if entry.fact.isRunning {
            if mustStop || entry.terms.isExclusive { stop(name, &entry, &deeds) }
        } else if mustStop, entry.mayHaveStartJob {
            // This cancels the job; the unit's state does not change.
            entry.mayHaveStartJob = false
            entry.isBusy = true
            deeds.append(.stop(name))
        } else {
            entry.order?.isStarted = false
            if mustStop { deeds.append(.note(name, entry.order)) }
            unclaim(name, &entry, &deeds)
        }
    }

    private func take(
        _ name: String, _ entry: inout Entry, _ isNoted: Bool, _ deeds: inout [Deed]
    ) {
        entry.taking = .known
        guard entry.order?.isStarted == true else { return }
        if !isNoted { deeds.append(.note(name, entry.order)) }
        deeds.append(.taken(name))
    }

    private mutating func run(
        _ name: String, _ entry: inout Entry, at now: Instant, _ deeds: inout [Deed]
    ) {
        guard entry.due <= now, !install(name, &entry, &deeds) else { return }
        guard mayRun(name, &entry, &deeds), entry.isToBeStarted, hasRoom(for: name) else { return }
        if entry.isStartedBySystemd, entry.order?.isStarted == false {
            entry.isStartedBySystemd = false
            entry.order?.isStarted = true
            return take(name, &entry, false, &deeds)
        }
        if entry.order?.isStarted == false {
            entry.order?.isStarted = true
            // One that runs already would else be taken for begun anew, should we end now.
            entry.taking = .asked(isNoted: !entry.fact.isRunning)
            if !entry.fact.isRunning { deeds.append(.note(name, entry.order)) }
        }
        // It is looked at anew.
        if entry.health != .unchecked {
            entry.health = .unproven
            entry.proof = now + Limits.proof
        }
        entry.mayHaveStartJob = true
        entry.isReturning = entry.fact.isRunning
        act(entry.isReturning ? .restart(name) : .start(name), &entry, &deeds)
    }

    /// systemd is not given more at once than it can do; who is turned away is looked at again.
    private mutating func hasRoom(for name: String) -> Bool {
        if jobs >= Limits.jobs { dirty.insert(name) }
        return jobs < Limits.jobs
    }

    /// Whether no other machine runs it. That is asked for what runs already, too, as after a new start of ours.
    private func mayRun(_ name: String, _ entry: inout Entry, _ deeds: inout [Deed]) -> Bool {
        guard entry.terms.isExclusive else {
            // What runs may still be what never runs twice.
            if !entry.fact.isRunning || entry.runsAsOrdered { unclaim(name, &entry, &deeds) }
            return true
        }
        if !entry.fact.isRunning, !entry.isTurning, !entry.isToBeStarted {
            unclaim(name, &entry, &deeds)
        } else if entry.claim == .none || entry.claim == .stale {
            entry.claim = .asked
            deeds.append(.claim(name))
        }
        return entry.claim == .held
    }

    private func unclaim(_ name: String, _ entry: inout Entry, _ deeds: inout [Deed]) {
        guard entry.claim != .none else { return }
        entry.claim = .none
        deeds.append(.unclaim(name))
    }

    /// Whether there was something to write; then it is started when systemd has read it.
    @discardableResult
    private mutating func install(
        _ name: String, _ entry: inout Entry, _ deeds: inout [Deed]
    ) -> Bool {
        guard let order = entry.order, entry.installed != order.hash else { return false }
        entry.installed = order.hash
        if order.target != .held { entry.order?.isStarted = false }
        entry.isStartedBySystemd = false
        entry.taking = .known
        deeds.append(.note(name, entry.order))
        deeds.append(.install(name, text: order.text))
        mustReload = true
        return true
    }

    private mutating func stop(_ name: String, _ entry: inout Entry, _ deeds: inout [Deed]) {
        guard entry.fact.active != "deactivating", !entry.isTurning, hasRoom(for: name) else {
            return
        }
        act(.stop(name), &entry, &deeds)
    }

    private mutating func act(_ deed: Deed, _ entry: inout Entry, _ deeds: inout [Deed]) {
        entry.isBusy = true
        entry.isTurning = true
        entry.moving = planned + Limits.moving
        jobs += 1
        deeds.append(deed)
    }

    private mutating func end(_ name: String, _ entry: Entry, _ deeds: inout [Deed]) {
        if entry.claim != .none { deeds.append(.unclaim(name)) }
        if entry.installed != nil {
            deeds.append(.remove(name))
            mustReload = true
        }
        deeds.append(.note(name, nil))
        deeds.append(.report(name, nil))
        if !entry.isStray { deeds.append(.finish(name)) }
        forget(name)
    }

    private func report(_ name: String, _ entry: inout Entry, _ deeds: inout [Deed]) {
        // There is nothing to tell of what is about to begin for the first time.
        if entry.told == nil, entry.order?.target == .running, !entry.fact.isRunning,
            entry.trouble.isEmpty, entry.isTurning || entry.order?.isStarted == false
        {
            return
        }
        let isNew =
            entry.order?.target != .running || (entry.order?.isStarted == true && !entry.isTurning)
        let hasEnded =
            isNew && entry.order?.target == .running && entry.fact.active == "inactive"
        let report = Report(
            fact: entry.fact, health: entry.health,
            hash: isNew ? entry.installed ?? 0 : entry.told?.hash ?? 0,
            trouble: entry.trouble, isHopeless: entry.isHopeless, hasEnded: hasEnded,
            restarts: isNew ? entry.order?.restarts ?? 0 : entry.told?.restarts ?? 0)
        guard entry.told != report else { return }
        entry.told = report
        deeds.append(.report(name, report))
    }
}

internal import Base
internal import Wire

/// Ensures that a unit with `Exclusive=` runs on at most one machine, even if this machine is
/// partitioned or this process hangs or is killed.
///
/// The machine holds a claim (a lock in the store, attached to a lease) for each such unit. Each
/// unit also has a systemd timer that stops it, and only a successful renewal of the lease restarts
/// that timer. So the unit has stopped here before another machine can acquire the claim:
///
///     renewal ── reply within 2 s ── timer, 9 s ── stop, SIGKILL 2 s later ── the lease expires
///
/// A frozen systemd stops nothing, so each renewal also extends the unit's `FenceGate`.
struct Fence {
    typealias Effects = [Agent.Effect]

    private enum Claim: Equatable {
        /// → `locking` when the lease exists and an earlier lock is released.
        case waiting
        /// → `locked` when no other machine has the lock, → `waiting` on an error.
        case locking
        /// → `held` when its timer runs, → `waiting` when the lease is lost.
        case locked
        /// The unit may start until the given time, which each renewal moves.
        case held(until: Instant)
    }

    private enum Templates { case missing, unread, ready }

    /// The job that is to arm a unit's timer, and when the renewal that justifies it was sent.
    private struct Arming {
        var job: SystemdJob
        var renewed: Instant
    }

    private(set) var due = Instant.never
    /// The claims that were acquired or lost since `takeChanges`.
    private var changes: [(unit: String, isHeld: Bool)] = []
    /// The same for every process on this machine, so that its locks survive a restart.
    private let lease: Int64
    private var isLeaseAlive = false
    /// When the open renewal was sent.
    private var renewing: Instant?
    private var claims: [String: Claim] = [:]
    private var arming: [String: Arming] = [:]
    /// Claims that are being released. They cannot be acquired again until that completes.
    private var unlocking: Set<String> = []
    /// The last state of each fence service that is not inactive.
    private var serviceStates: [String: String] = [:]
    /// Released units whose timers could not be stopped.
    private var leftovers: [String] = []
    private var templates = Templates.missing
    private var isConnected = false
    private var earliestStart = Instant.zero
    private var jobs = 0

    init(machine: String, id: String) {
        lease = Int64(Hash64.of(Array("fence \(id) \(machine)".utf8)) >> 1) | 1
    }

    mutating func takeChanges() -> [(unit: String, isHeld: Bool)] { exchange(&changes, with: []) }

    /// Whether the unit's timer is certain to be running.
    func mayStart(_ unit: String, at now: Instant) -> Bool {
        guard case .held(let end)? = claims[unit] else { return false }
        return now <= end
    }

    func isUnlocking(_ unit: String) -> Bool { unlocking.contains(unit) }

    // MARK: Claims

    mutating func claim(_ unit: String, at now: Instant, _ effects: inout Effects) {
        switch claims[unit] {
        case nil: claims[unit] = .waiting
        case .held: claims[unit] = .locked
        case .waiting, .locking, .locked: return
        }
        if isLeaseAlive, claims[unit] == .waiting { lock(unit, &effects) }
        if renewing == nil { due = min(due, now) }
    }

    /// The unit has stopped. The store may have a lock that is not known here, because the timer
    /// has fired or this process has restarted.
    mutating func release(_ unit: String, _ effects: inout Effects) {
        drop(unit, &effects)
        effects.append(.gate(unit, until: nil))
        if isConnected { enqueue(.stop, FenceUnits.timer(of: unit), &effects) }
        guard unlocking.insert(unit).inserted else { return }
        // No timeout: other claims keep the lease alive, and with it this lock.
        let request = StoreRequest.unlock(name: Fence.lockName(unit), lease: lease)
        effects.append(.store(.call(.unlock(unit), request, .never)))
    }

    mutating func handleUnlock(_ unit: String, _ effects: inout Effects) {
        unlocking.remove(unit)
        if isLeaseAlive, claims[unit] == .waiting { lock(unit, &effects) }
    }

    private mutating func drop(_ unit: String, _ effects: inout Effects) {
        arming[unit] = nil
        if claims.removeValue(forKey: unit) == .locking {
            effects.append(.store(.cancel(.lock(unit))))
        }
    }

    private static func lockName(_ unit: String) -> [UInt8] {
        SystemKeys.unitLocks + Array(unit.utf8)
    }

    private mutating func lock(_ unit: String, _ effects: inout Effects) {
        guard !unlocking.contains(unit) else { return }
        claims[unit] = .locking
        let request = StoreRequest.lock(name: Fence.lockName(unit), lease: lease)
        effects.append(.store(.call(.lock(unit), request, .never)))
    }

    mutating func handleLock(
        _ unit: String, _ reply: StoreReply, at now: Instant, _ effects: inout Effects
    ) {
        guard case .failed(let code, _) = reply else {
            claims[unit] = .locked
            return renew(at: now, &effects)
        }
        // The next renewal requests the lock again.
        claims[unit] = .waiting
        if code == .leaseNotFound { loseLease(&effects) }
    }

    // MARK: The lease

    mutating func tick(at now: Instant, _ effects: inout Effects) {
        due = .never
        for unit in exchange(&leftovers, with: []) where claims[unit] == nil && isConnected {
            enqueue(.stop, FenceUnits.timer(of: unit), &effects)
        }
        guard !claims.isEmpty else { return }
        if templates == .ready { renew(at: now, &effects) } else { prepare(at: now, &effects) }
    }

    private mutating func renew(at now: Instant, _ effects: inout Effects) {
        guard renewing == nil else { return }
        renewing = now
        let request = LeaseKeepAliveRequest(id: lease, patienceMs: Limits.fenceSharing)
        effects.append(
            .store(.call(.renewFenceLease, .keepAlive(request), .after(Limits.fenceReply))))
    }

    /// Handles the reply to a renewal, or to the grant that followed it.
    mutating func handleLease(_ reply: StoreReply, at now: Instant, _ effects: inout Effects) {
        guard let sent = renewing else { return }
        if case .failed(.leaseNotFound, _) = reply {
            loseLease(&effects)
            let request = StoreRequest.grant(ttl: Limits.fenceTTL, id: lease)
            return effects.append(
                .store(.call(.grantFenceLease, request, .after(Limits.fenceReply))))
        }
        renewing = nil
        let isDone = reply.failure == nil && leftovers.isEmpty
        due = now + (isDone ? Limits.fenceInterval : Limits.fenceRetry)
        guard reply.failure == nil else { return }
        isLeaseAlive = true
        let isFresh = now.since(sent) <= Limits.fenceReply
        for unit in claims.keys.sorted() {
            switch claims[unit]! {
            case .waiting: lock(unit, &effects)
            case .locking: break
            case .locked, .held: if isFresh, isConnected { arm(unit, renewed: sent, &effects) }
            }
        }
    }

    /// Other machines may have the locks now. A unit whose lock is not acquired again in time is
    /// stopped by its timer.
    private mutating func loseLease(_ effects: inout Effects) {
        isLeaseAlive = false
        for unit in claims.keys.sorted() {
            if case .held = claims[unit] { changes.append((unit, false)) }
            drop(unit, &effects)
            claims[unit] = .waiting
        }
    }

    /// A restored store may have this lease without its locks, and may lack the locks of units that
    /// still run on other machines.
    mutating func clusterChanged(at now: Instant, _ effects: inout Effects) {
        loseLease(&effects)
        effects += [.store(.cancel(.renewFenceLease)), .store(.cancel(.grantFenceLease))]
        renewing = nil
        earliestStart = now + Limits.fenceAfterRestore
        due = now
    }

    // MARK: Templates

    /// No lock is requested before systemd is able to stop the unit.
    private mutating func prepare(at now: Instant, _ effects: inout Effects) {
        if templates == .missing { return effects.append(.file(.installFenceUnits)) }
        if isConnected { effects.append(.bus(.reload(.fence))) }
    }

    mutating func handleInstall(_ result: FileResult, at now: Instant, _ effects: inout Effects) {
        switch result {
        case .done(let changed):
            templates = changed.isEmpty ? .ready : .unread
            tick(at: now, &effects)
        case .failed(let reason): retryTemplates(reason, at: now, &effects)
        }
    }

    mutating func handleReload(_ failure: BusFailure?, at now: Instant, _ effects: inout Effects) {
        if let failure { return retryTemplates(failure.message, at: now, &effects) }
        templates = .ready
        tick(at: now, &effects)
    }

    private mutating func retryTemplates(
        _ reason: String, at now: Instant, _ effects: inout Effects
    ) {
        effects.log(
            .error,
            "cannot start exclusive units: cannot install the fence units: \(reason); retrying")
        due = now + Limits.fenceInterval
    }

    // MARK: Timers

    mutating func disconnected() {
        isConnected = false
        arming = [:]
    }

    /// `units` are all that systemd has loaded.
    mutating func connected(_ units: [UnitState], at now: Instant) {
        isConnected = true
        let loaded = Set(units.compactMap { FenceUnits.unit(ofService: $0.name) })
        serviceStates = serviceStates.filter { loaded.contains($0.key) }
        if !claims.isEmpty, renewing == nil { due = now }
    }

    @discardableResult
    private mutating func enqueue(
        _ kind: SystemdJob.Kind, _ name: String, _ effects: inout Effects
    ) -> SystemdJob {
        jobs += 1
        let job = SystemdJob(kind: kind, unit: name, number: jobs)
        effects.append(.bus(.enqueue(job)))
        return job
    }

    /// A fence service that has run stays active, and a timer cannot start it again until it has
    /// been stopped. So a new claim stops the service first.
    private mutating func arm(_ unit: String, renewed: Instant, _ effects: inout Effects) {
        effects.append(.gate(unit, until: renewed + Limits.fenceGate))
        let job =
            claims[unit] == .locked
            ? enqueue(.stop, FenceUnits.service(of: unit), &effects)
            : enqueue(.restart, FenceUnits.timer(of: unit), &effects)
        arming[unit] = Arming(job: job, renewed: renewed)
    }

    /// Handles the end of a job for a fence timer or service.
    mutating func handleJob(
        _ job: SystemdJob, of unit: String, failure: String?, at now: Instant,
        _ effects: inout Effects
    ) {
        guard let step = arming[unit], step.job == job else {
            // A timer that is left running would stop a unit that is no longer exclusive.
            let isRelease = job.kind == .stop && job.unit == FenceUnits.timer(of: unit)
            if isRelease, failure != nil, claims[unit] == nil { leftovers.append(unit) }
            if !leftovers.isEmpty { due = min(due, now + Limits.fenceRetry) }
            return
        }
        arming[unit] = nil
        if let failure {
            effects.log(
                .error, "cannot start the fence timer of exclusive unit '\(unit)': \(failure)")
            due = min(due, now + Limits.fenceRetry)
        } else if job.kind == .restart {
            confirm(unit, renewed: step.renewed, at: now)
        } else if now.since(step.renewed) <= Limits.fenceReply {
            arming[unit] = Arming(
                job: enqueue(.restart, FenceUnits.timer(of: unit), &effects), renewed: step.renewed)
        }
    }

    private mutating func confirm(_ unit: String, renewed: Instant, at now: Instant) {
        if claims[unit] == .locked {
            guard now >= earliestStart else { return }
            changes.append((unit, true))
        }
        claims[unit] = .held(until: renewed + Limits.fenceStart)
    }

    /// Handles the state of a unit's fence service. Returns true when the service begins to stop the
    /// unit, and again when it has finished.
    mutating func handleService(_ state: String, of unit: String, _ effects: inout Effects) -> Bool
    {
        guard serviceStates[unit] != state else { return false }
        serviceStates[unit] = state == "inactive" ? nil : state
        guard state == "activating" || state == "active" else { return false }
        guard claims[unit] != nil else { return true }
        effects.log(
            .warning,
            "stopped exclusive unit '\(unit)': its lock in the store was not renewed in time")
        drop(unit, &effects)
        return true
    }
}

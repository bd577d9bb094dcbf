package import Base
package import Placement
internal import Records
package import Wire

/// Campaigns for the scheduler leadership and, while it leads, decides which machine runs each unit.
///
/// A leader starts from what the store has. Whenever a write fails or changes were missed, it
/// cancels its open calls and reads everything again.
package struct Dispatcher: Core {
    package enum Event: Equatable, Sendable {
        case start
        case store(StoreEvent<Call>)
        /// The ID of the store that the following events are from.
        case cluster(UInt64)
        /// Nil: the probe could not be made.
        case probed(Probe, isReached: Bool?)
        case rollouts(RolloutHints)
        /// Gives up the leadership. Completed by `stopped`.
        case stop
    }

    package enum Effect: Equatable, Sendable {
        case store(StoreEffect<Call>)
        case probe(Probe)
        /// For observers: the transactions that follow carry out these decisions.
        case planned([Controller.Decision])
        case log(LogLine)
        case stopped
    }

    package enum Call: Hashable, Sendable {
        case grant, campaign, revoke
        case commit, verifyLeadership
        /// With the unit's name.
        case readForRollback(String)
        case rollBack(String)
        /// With the machine's name.
        case audit(String)
    }

    /// A check whether a machine answers on its scheduler port.
    package struct Probe: Equatable, Sendable {
        package var machine: String
        package var address: String
        /// The machine that makes the check, and its address unless it is this one.
        package var prober: String
        package var via: String?
    }

    enum Phase {
        /// → `granting` at the given time.
        case waiting(until: Instant)
        /// → `campaigning` with a lease, → `waiting` on an error.
        case granting(since: Instant)
        /// → `leading` when elected, → `waiting` on an error.
        case campaigning(lease: Int64)
        /// → `waiting` when the lease or the election key is lost.
        case leading(lease: Int64, key: [UInt8], token: Int64)
        case stopped
    }

    /// What a leader watches. The desired states are read after all others; see `Controller`.
    package static let prefixes = [
        SystemKeys.machines, SystemKeys.machineMarks, SystemKeys.assignments, SystemKeys.reports,
        SystemKeys.pendingReasons, SystemKeys.rollouts, SystemKeys.jobs, SystemKeys.reboots,
        SystemKeys.volumes, SystemKeys.confinements, SystemKeys.units,
    ]

    private let machine: String
    private let isBalancing: Bool
    private var generator: SeededGenerator
    private(set) var phase = Phase.waiting(until: .never)
    var state: ClusterState
    var commits = Commits()
    var nextPlan = Instant.never
    /// The store's message for as long as it refuses the writes of a plan.
    package internal(set) var refusal: String?
    /// After a refusal, the same plan is not made again before this time.
    var pause = Instant.zero
    var wasStorm = false
    private var hints = RolloutHints()
    var effects: [Effect] = []

    package init(machine: String, isBalancing: Bool, seed: UInt64) {
        self.machine = machine
        self.isBalancing = isBalancing
        generator = SeededGenerator(seed: seed, name: "dispatcher")
        state = ClusterState(machine: machine, seed: seed, isBalancing: isBalancing)
    }

    /// Whether the machine is registered, or is lost and still being probed.
    package func isPresent(_ machine: String) -> Bool { state.records[machine] != nil }

    package var isLeading: Bool { if case .leading = phase { true } else { false } }

    /// By unit, the machines that it may not return to yet.
    package var bans: [String: [String]] { state.controller.placement.bans }

    /// When the next plan is due if nothing changes.
    package var controllerDue: Instant { state.controller.due }

    package var due: Instant {
        switch phase {
        case .waiting(let time): time
        case .leading:
            min(canPlan ? max(nextPlan, pause) : .never, state.monitor.due, state.auditor.due)
        case .granting, .campaigning, .stopped: .never
        }
    }

    private var canPlan: Bool { state.unread.isEmpty && !commits.isWriting }

    package mutating func step(_ event: Event, at time: Time) -> [Effect] {
        switch event {
        case .start: requestLease(at: time.now)
        case .stop: stop()
        case .cluster(let id): state.grants.cluster = id
        case .rollouts(let new):
            hints = new
            state.controller.set(new)
            nextPlan = .zero
        case .store(.reply(let call, let reply)): handle(reply, to: call, at: time)
        case .store(.update(let prefix, let update)): apply(update, under: prefix, at: time.now)
        case .store(.leaseLost(let reason)): stepDown(reason, at: time.now)
        case .store(.clusterChanged): stepDown("the store has a new cluster ID", at: time.now)
        case .probed(let probe, let isReached):
            state.monitor.record(probe, isReached, at: time.now, &effects)
        }
        return exchange(&effects, with: [])
    }

    package mutating func tick(at time: Time) -> [Effect] {
        if case .waiting(let end) = phase, end <= time.now { requestLease(at: time.now) }
        if state.monitor.due <= time.now { probeLostMachines(at: time.now) }
        if canPlan, max(nextPlan, pause) <= time.now { plan(at: time) }
        if state.auditor.due <= time.now { audit(at: time.now) }
        return exchange(&effects, with: [])
    }

    private mutating func handle(_ reply: StoreReply, to call: Call, at time: Time) {
        switch call {
        case .grant: campaign(reply, at: time.now)
        case .campaign: lead(reply, at: time.now)
        case .revoke: effects.append(.stopped)
        case .commit: handleCommit(reply, at: time.now)
        case .verifyLeadership: handleConflict(reply, at: time.now)
        case .readForRollback(let unit): rollBack(unit, reply, at: time)
        case .rollBack(let unit): finishRollback(unit, reply, at: time.now)
        case .audit(let machine):
            guard case .pairs(let pairs) = reply else {
                return state.auditor.record(nil, of: machine)
            }
            state.auditor.record(pairs, of: machine)
        }
    }

    // MARK: Election

    private mutating func requestLease(at now: Instant) {
        phase = .granting(since: now)
        effects.append(.store(.call(.grant, .grant(ttl: Limits.electionTTL, id: 0), .never)))
    }

    private mutating func campaign(_ reply: StoreReply, at now: Instant) {
        guard case .granting(let since) = phase, case .granted(let lease, let ttl) = reply else {
            return stepDown("cannot obtain a lease", at: now)
        }
        phase = .campaigning(lease: lease)
        let request = StoreRequest.campaign(
            name: SystemKeys.scheduler, lease: lease, value: Array(machine.utf8))
        effects.append(.store(.renew(lease: lease, ttl: ttl, since: since)))
        effects.append(.store(.call(.campaign, request, .never)))
    }

    private mutating func lead(_ reply: StoreReply, at now: Instant) {
        guard case .campaigning(let lease) = phase, case .elected(let key, let token) = reply else {
            return stepDown("the campaign failed", at: now)
        }
        effects.log(.info, "elected as the scheduler leader")
        phase = .leading(lease: lease, key: key, token: token)
        reload()
    }

    /// The lease is left to expire: in a restored store its ID may belong to another client.
    mutating func stepDown(_ reason: String, at now: Instant) {
        if case .stopped = phase { return }
        if case .leading = phase {
            effects.log(.warning, "lost the scheduler leadership: \(reason)")
        }
        leaveElection()
        phase = .waiting(until: now + Limits.electionPause)
    }

    private mutating func leaveElection() {
        effects += [.store(.cancel(.grant)), .store(.cancel(.campaign)), .store(.stopRenewing)]
        refusal = nil
        discardState()
    }

    /// Revokes the lease, so that another scheduler leads at once.
    private mutating func stop() {
        leaveElection()
        switch exchange(&phase, with: .stopped) {
        case .campaigning(let lease), .leading(let lease, _, _):
            let timeout = StoreTimeout.after(Limits.resignTimeout)
            effects.append(.store(.call(.revoke, .revoke(lease: lease), timeout)))
        case .waiting, .granting, .stopped: effects.append(.stopped)
        }
    }

    // MARK: Cluster state

    private mutating func discardState() {
        let calls = commits.openCalls + state.auditor.reading.map(Call.audit)
        effects += calls.map { .store(.cancel($0)) } + [.store(.unwatchAll)]
        let cluster = state.grants.cluster
        state = ClusterState(machine: machine, seed: generator.next(), isBalancing: isBalancing)
        state.grants.cluster = cluster
        state.controller.set(hints)
        commits = Commits()
        nextPlan = .never
    }

    mutating func reload() {
        discardState()
        effects += Dispatcher.prefixes.dropLast().map { .store(.watch($0)) }
    }

    private mutating func apply(_ update: WatchUpdate, under prefix: [UInt8], at now: Instant) {
        switch update {
        case .snapshot(let pairs):
            // A second snapshot does not say which keys were deleted.
            guard state.unread.contains(prefix) else { return reload() }
            state.load(pairs, under: prefix, at: now, &effects)
            if state.unread == [SystemKeys.units] {
                effects.append(.store(.watch(SystemKeys.units)))
            }
        case .changes where prefix == SystemKeys.confinements: return reload()
        case .changes(let events):
            for event in events {
                guard let pair = event.kv else { continue }
                let value = event.type == .put ? pair.value : nil
                state.apply(pair, value, at: now, &effects)
            }
        case .interrupted: return
        }
        nextPlan = .zero
    }

    private mutating func probeLostMachines(at now: Instant) {
        for machine in state.monitor.tick(at: now, &effects) {
            state.setMachine(machine, nil, at: now)
            nextPlan = .zero
        }
    }

    private mutating func audit(at now: Instant) {
        effects += state.auditor.reading.map { .store(.cancel(.audit($0))) }
        let records = state.records
        for (machine, pairs) in state.auditor.advance(among: records.keys.sorted(), at: now) {
            if state.audit(machine, pairs, &effects) { nextPlan = .zero }
        }
        effects += state.auditor.reading.map {
            .store(.call(.audit($0), .scan(prefix: SystemKeys.assignments(of: $0))))
        }
    }
}

extension [Dispatcher.Effect] {
    mutating func log(_ level: LogLine.Level, _ text: String) { append(.log(LogLine(level, text))) }
}

extension SystemKeys {
    /// The prefix of one machine's assignments.
    package static func assignments(of machine: String) -> [UInt8] {
        assignments + Array("\(machine)/".utf8)
    }
}

internal import Base
internal import UnitFiles

/// Decides when a `ReplicaMove` is made, and follows it to its end.
///
/// A template has one move at a time, and it goes as in a drain: a replica that may overlap stops
/// when its successor has passed, and any other only while all its siblings are healthy. Nothing
/// of this is stored. A new leader keeps one healthy copy of a replica that was on its way.
struct Spreading: Equatable, Sendable {
    private struct Move: Equatable {
        let job: Int
        let family: Int
        let source: Int
        let target: Int
        let revision: UInt64
        let deadline: Instant
        /// Its unit has had the next plan to go back.
        var isCalledOff = false
    }

    /// What came of moving a template's replicas to one machine.
    private struct Attempt: Equatable {
        let host: Int
        let revision: UInt64
        /// A replica has been sent there, and none has failed there since.
        var isOpen = true
        var misses = 0
        /// When the next may be sent; nil until a review has seen the last miss.
        var retry: Instant? = .zero
    }

    private struct Presence: Equatable {
        var isServing = false
        /// From when it takes replicas; nil while it is lost or cordoned.
        var ready: Instant?
        var losses = 0
        var lastLoss = Instant.zero
    }

    /// Only the leading scheduler spreads. A rehearsal shows what its own steps do.
    var isOn = false
    /// A machine may have become eligible.
    var hasNewRoom = false
    private var moves: [Move] = []
    private var attempts: [Int: [Attempt]] = [:]
    private var presences: [Int: Presence] = [:]
    /// The families that are to be reviewed, and those whose replicas shared a place at their last review.
    private var stale: Set<Int> = []
    private var shared: Set<Int> = []
    /// When a family that has a move may make it.
    private var alarms: [Int: Instant] = [:]
    private var rest = Instant.zero

    // MARK: News

    mutating func touch(_ family: Int) { if isOn { stale.insert(family) } }

    /// A machine must stay for twice as long after each loss. One that was drained is not lost.
    mutating func set(_ host: Int, _ machine: Machine?, at now: Instant) {
        var presence = presences[host] ?? Presence()
        if now.since(presence.lastLoss) >= Limits.lossMemory { presence.losses = 0 }
        if machine == nil, presence.isServing {
            (presence.losses, presence.lastLoss) = (presence.losses + 1, now)
        }
        presence.isServing = machine.map { !$0.isCordoned && !$0.isDraining } ?? false
        let wait = Spreading.doubled(Limits.arrival, presence.losses - 1)
        presence.ready = presence.isServing ? presence.ready ?? now + wait : nil
        presences[host] = presence
    }

    mutating func noteFailure(in family: Int, on host: Int) {
        guard let index = attempts[family]?.firstIndex(where: { $0.host == host && $0.isOpen })
        else { return }
        attempts[family]![index].isOpen = false
        attempts[family]![index].misses += 1
        attempts[family]![index].retry = nil
        touch(family)
    }

    func isMoving(_ job: Int, from host: Int) -> Bool {
        moves.contains { $0.job == job && $0.source == host }
    }

    private static func doubled(_ span: Instant.Span, _ times: Int) -> Instant.Span {
        Instant.Span(nanoseconds: span.nanoseconds << UInt64(min(max(0, times), Limits.doublings)))
    }

    // MARK: A move that is under way

    /// The machine to which the unit is moving. A move that cannot go on ends here.
    static func destination(
        of job: Int, in placement: inout Placement, _ decisions: inout [Placement.Decision]
    ) -> Int? {
        guard let move = placement.spreading.moves.first(where: { $0.job == job }) else {
            return nil
        }
        let isLate = placement.planned >= move.deadline
        if isLate { placement.spreading.noteFailure(in: move.family, on: move.target) }
        guard isLate || isOvertaken(move, placement) || placement.obstacle(job, move.target) != nil
        else { return move.target }
        placement.spreading.moves.removeAll { $0.job == job }
        let copies = placement.jobs[job].assignments
        if let old = copies[on: move.source], old.isAssigned, old.reported == .up,
            placement.isSteady(job, old), placement.obstacle(job, move.source) == nil,
            copies[on: move.target]?.isAssigned == true
        {
            placement.release(job, move.target, &decisions)
        }
        return nil
    }

    /// An update of the unit and a rollout come first.
    private static func isOvertaken(_ move: Move, _ placement: Placement) -> Bool {
        let job = placement.jobs[move.job]
        return job.revision != move.revision || job.target != .running || job.isOwn
            || placement.hints.holdsReplicas
    }

    private static func endMoves(in placement: inout Placement) {
        for move in placement.spreading.moves {
            let job = placement.jobs[move.job]
            let isOver =
                job.target != .running || move.isCalledOff
                || job.assignments[on: move.source]?.isAssigned != true
                    && job.assignments[on: move.target]?.reported == .up
            if isOver {
                placement.spreading.moves.removeAll { $0.job == move.job }
                placement.spreading.touch(move.family)
            } else if isOvertaken(move, placement) || placement.planned >= move.deadline {
                let index = placement.spreading.moves.firstIndex(of: move)!
                placement.spreading.moves[index].isCalledOff = true
                placement.touch(move.job)
            }
        }
    }

    // MARK: New moves

    /// It follows a plan, so that pending units get their room first. Returns when it is due again.
    static func review(
        _ placement: inout Placement, at now: Instant, isUpdating: (UnitName) -> Bool
    )
        -> Instant
    {
        if placement.dirty.isEmpty { endMoves(in: &placement) }
        guard placement.dirty.isEmpty else { return now }
        placement.spreading.wake(at: now)
        let deadline = placement.spreading.moves.map(\.deadline).min() ?? .never
        guard !placement.hints.holdsReplicas else { return deadline }
        if placement.isStorm { placement.spreading.rest = now + Limits.storm }
        var work = 0
        for family in now < placement.spreading.rest ? [] : placement.spreading.stale.sorted()
        where placement.spreading.moves.count < Limits.replicaMoves {
            let template = placement.families[family].template
            guard !isUpdating(template),
                template.namespace.map({ placement.hints.deployments.contains(String($0)) }) != true
            else { continue }
            work += review(family, in: &placement, at: now)
            guard work < Limits.plan else {
                placement.spreading.rest = now + Limits.again
                break
            }
        }
        return placement.dirty.isEmpty ? min(deadline, placement.spreading.due(at: now)) : now
    }

    private mutating func wake(at now: Instant) {
        if exchange(&hasNewRoom, with: false) { stale.formUnion(shared) }
        stale.formUnion(alarms.filter { $0.value <= now }.keys)
        alarms = alarms.filter { $0.value > now }
    }

    private func due(at now: Instant) -> Instant {
        min(alarms.values.min() ?? .never, rest > now && !stale.isEmpty ? rest : .never)
    }

    /// Returns the number of units and machines that it has looked at.
    private static func review(_ family: Int, in placement: inout Placement, at now: Instant) -> Int
    {
        placement.spreading.stale.remove(family)
        placement.spreading.shared.remove(family)
        placement.spreading.alarms[family] = nil
        placement.spreading.reviseAttempts(
            of: family, revision: placement.families[family].desired?.revision, at: now)
        let members = placement.families[family].members.count
        guard placement.families[family].count > 1, isAtRest(family, placement) else {
            return members
        }
        let layout = ReplicaLayout(of: family, in: &placement)
        guard layout.isShared else { return members }
        placement.spreading.shared.insert(family)
        if layout.bestMove(in: &placement, accepts: { _ in true }) != nil {
            moveIfDue(family, layout, in: &placement, at: now)
        }
        return members + placement.machines.hereCount
    }

    /// No replica is between two machines.
    private static func isAtRest(_ family: Int, _ placement: Placement) -> Bool {
        !placement.spreading.moves.contains { $0.family == family }
            && placement.families[family].members.allSatisfy { job in
                let copies = placement.jobs[Int(job)].assignments.filter {
                    $0.usesCapacity && placement.machines.hosts[Int($0.host)].machine != nil
                }
                return copies.count <= 1 && copies.allSatisfy { $0.assigned?.target != nil }
            }
    }

    private static func moveIfDue(
        _ family: Int, _ layout: ReplicaLayout, in placement: inout Placement, at now: Instant
    ) {
        let state = placement.spreading
        var next = Instant.never
        let move = layout.bestMove(in: &placement) { host in
            let retry = state.attempts[family]?.first { $0.host == host }?.retry ?? .zero
            let ready = max(state.presences[host]?.ready ?? .never, retry)
            if ready > now { next = min(next, ready) }
            return ready <= now
        }
        guard let move else {
            placement.spreading.alarms[family] = next
            return
        }
        guard mayLeave(move.job, of: family, in: &placement),
            let source = placement.machines.known(move.source),
            let target = placement.machines.known(move.target)
        else { return }
        placement.spreading.begin(
            Move(
                job: move.job, family: family, source: source, target: target,
                revision: placement.jobs[move.job].revision, deadline: now + Limits.replicaMove))
        placement.touch(move.job)
    }

    private static func mayLeave(_ job: Int, of family: Int, in placement: inout Placement) -> Bool
    {
        guard !placement.kinds[placement.jobs[job].kind!].need.lifecycle.overlaps else {
            return true
        }
        let areHealthy = placement.families[family].members.allSatisfy { member in
            let unit = placement.jobs[Int(member)]
            return unit.target != .running || unit.assignments.contains { $0.reported == .up }
        }
        return areHealthy && placement.mayDisrupt(job)
    }

    private mutating func begin(_ move: Move) {
        moves.append(move)
        var known = attempts[move.family] ?? []
        if let index = known.firstIndex(where: { $0.host == move.target }) {
            known[index].isOpen = true
        } else {
            known.append(Attempt(host: move.target, revision: move.revision))
        }
        attempts[move.family] = known
    }

    /// A new unit file gets a new chance.
    private mutating func reviseAttempts(of family: Int, revision: UInt64?, at now: Instant) {
        guard var known = attempts[family]?.filter({ $0.revision == revision }) else { return }
        for index in known.indices where known[index].retry == nil {
            known[index].retry = now + Spreading.doubled(Limits.forgiven, known[index].misses - 1)
        }
        attempts[family] = known.isEmpty ? nil : known
    }
}

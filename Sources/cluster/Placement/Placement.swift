/// The scheduler's decisions, without IO: which machine runs each unit, and what each machine must
/// do to run its units.
///
/// - `Placement` assigns units to machines. It receives desired states, machines, assignments and
///   reports in any order, and `plan` returns the changes. `Machines` holds a `Host` and a `Capacity`
///   for each machine. A `Job` is one unit, units with equal constraints share a `Kind`, and an
///   `Obstacle` is the reason why a machine is not eligible.
/// - `VolumeTable` holds a `VolumeBinding` for each volume of a unit, which ties the unit to a machine.
/// - `Controller` wraps `Placement` for the leader, and adds rolling updates, jobs and reboot
///   locks.
/// - `Reconciler` is the agent's side: it turns assignments and systemd's state into actions.
///
/// The units of a lost machine move to the least loaded eligible machines. A unit on a healthy,
/// eligible machine moves only for a drain, for preemption, after repeated failures, for the trial of
/// a rollout, away from its siblings (`Spreading`), or with rebalancing enabled.
///
/// Invariants:
/// - A unit that keeps data is assigned only to the machine that has it, until an operator abandons
///   that copy.
/// - Once nothing else changes, no template has a `ReplicaMove` to a machine where its replicas work.
/// - A running unit is removed from a machine only if it is no longer desired there, already runs
///   elsewhere, must not overlap, is preempted (`Priority=`), runs without its data, or a drain's
///   deadline has passed.
/// - A drain stops a healthy unit that may overlap only after its successor has passed.
/// - A service that has ended is assigned nowhere.
/// - The number of a template's instances that the scheduler takes down at once is limited
///   (`Update=`, `Drain=`).
/// - Decisions depend on the inputs and the seed, not on the order of the inputs between two plans.
/// - Every pending unit has a reason, and is reconsidered after any event that may let it be
///   placed.
/// - A unit that is being removed uses its capacity until the machine confirms the removal.
///
/// Read-only functions are `mutating` too, because the whole value would otherwise be copied for
/// each call.
///
/// Imports: `Readiness`, `UnitFiles`, `Base`. Never: the store, systemd, clocks.
package import Base
package import UnitFiles

package struct Placement: Equatable, Sendable {
    /// The desired state of a unit.
    package struct DesiredState: Equatable, Sendable {
        package var unitSpec: UnitSpec
        /// Nil: the unit is stored but not assigned to any machine.
        package var target: Target?
        /// A hash of the assignment's contents. A different value means a different assignment.
        package var revision: UInt64
        /// A hash of what runs: the unit file and the restart count.
        package var version: UInt64

        package init(unitSpec: UnitSpec, target: Target?, revision: UInt64, version: UInt64 = 0) {
            self.unitSpec = unitSpec
            self.target = target
            self.revision = revision
            self.version = version
        }
    }

    package enum Target: Equatable, Sendable {
        /// Known to systemd, and not started.
        case held
        case running
    }

    /// An assignment, as the store has it.
    package struct Assigned: Equatable, Sendable {
        /// Nil: it is to go.
        package var target: Target?
        package var revision: UInt64

        package init(target: Target?, revision: UInt64) {
            self.target = target
            self.revision = revision
        }
    }

    /// What a machine says of a unit.
    package enum Condition: Equatable, Sendable {
        /// On its way, or stopped.
        case down
        case up
        /// It runs, but has not passed its checks, or is in a crash loop.
        case unwell
        /// It has done what it is for, and will not be started again.
        case ended
        /// It was started again and again, in vain.
        case hopeless
    }

    package enum Decision: Equatable, Sendable {
        case assign(String, to: String)
        /// It is to stop there; whoever does so forgets the assignment.
        case release(String, from: String)
        /// Why it waits; nil when it waits no more.
        case explain(String, String?)
        /// Stores or deletes the binding.
        case bind(VolumeBinding)
        case unbind(VolumeBinding)
    }

    /// See `Limits.fence`.
    package static let fence = Limits.fence

    /// The state of a unit on one machine, as rolling updates and jobs see it.
    package struct AssignmentStatus: Equatable, Sendable {
        package var machine: String
        /// False while the machine is lost.
        package var isMachinePresent: Bool
        package var assigned: Assigned?
        package var condition: Condition?
        /// The version that runs there; see `DesiredState`.
        package var version: UInt64
    }

    var machines = Machines()
    var jobs: [Job] = []
    var places: [String: Int32] = [:]
    /// Places in `jobs` that nobody has any more.
    var vacant: [Int32] = []
    var extras: [Int: UnitExtras] = [:]
    var heldBack: [HeldBackKey: UnitSpec] = [:]
    var families: [Family] = []
    var familyPlaces: [String: Int32] = [:]
    var kinds = Kinds()
    var rules = Rules()
    var volumeTable = VolumeTable()
    var latentVolumes = LatentVolumes()
    var hints = RolloutHints()
    var spreading = Spreading()
    /// A job stays on a draining machine until it has ended. In a `Rehearsal` none would.
    var waitsForJobs = true
    var completions = Completions()
    /// Units with data that may have an assignment and no binding.
    var adoptions: [Int] = []
    var ports: [UInt16: HostCounts] = [:]
    var fixedPorts: [UInt16: HostCounts] = [:]
    /// Somebody wants them, and nobody here can read how.
    private var unclear: Set<String> = []
    /// Those that are to be everywhere, and machines that they were not looked at for.
    var globals: [Int] = []
    var arrivals: [Int] = []
    var dirty = PriorityQueue()
    /// Those that run somewhere by a text with other needs.
    var turned = PriorityQueue()
    /// Those that others depend on, or that were looked at before their turn, and have had it in this plan.
    var settled: Set<Int> = []
    var alarms = Alarms()
    /// Machines with more room than before, or with other labels.
    var freed = HostSet()
    /// Those that wait for reasons that others of their kind do not have.
    var loners: [Int] = []
    /// When all that wait are looked at again.
    var review = Instant.never
    var shortlists = Shortlists()
    /// Units that have failed since the last plan.
    var failures: [Int] = []
    var vanished: [Instant] = []
    var mayMove = Instant.zero
    var generator: SeededGenerator
    /// Whether units move when others are much emptier, slowly, and though nothing is wrong with their machine.
    package var isBalancing = false
    var nextBalance = Instant.never

    /// When `plan` was asked last.
    var planned = Instant.zero

    /// When `plan` has more to do though nothing new is heard.
    package internal(set) var due = Instant.never

    package init(seed: UInt64) { generator = SeededGenerator(seed: seed, name: "placement") }

    // MARK: News

    /// Nil: it is gone, by its own word or by its silence.
    package mutating func set(machine name: String, _ machine: Machine?, at now: Instant) {
        let host = machines.place(of: name)
        let old = machines.hosts[host].machine
        guard old != machine else { return }
        let wasOpen = machines.open.contains(host)
        if old?.volumes != machine?.volumes {
            volumeTable.replace(old?.volumes ?? [], by: machine?.volumes ?? [], on: name)
        }
        shortlists.forget()
        if machine == nil { vanished.append(now) }
        let isOnlyBusier = machine != nil && old?.isSame(butForLoad: machine!) == true
        guard !isOnlyBusier else {
            machines.set(host, machine, at: now)
            guard machines.open.contains(host) != wasOpen else { return }
            review = min(review, now + Limits.review)
            return free(host)
        }
        review = min(review, now + Limits.review)
        let counted = machines.hosts[host].jobs.filter {
            jobs[Int($0)].assignments[on: host]?.kind != nil
        }
        for job in counted { countZone(Int(job), host, -1) }
        machines.set(host, machine, at: now)
        for job in counted { countZone(Int(job), host, 1) }
        for job in machines.hosts[host].jobs { touch(Int(job)) }
        if let claim = machines.hosts[host].claim { touch(Int(claim)) }
        free(host)
        arrivals.append(host)
    }

    /// With nil, the unit is stopped and forgotten. A template's desired state applies to its instances
    /// 1 to `count`, except those that have one of their own.
    package mutating func set(unit name: UnitName, _ desired: DesiredState?) {
        if unclear.remove(name.description) != nil { touchAll(of: name) }
        guard name.description.utf8.contains(UInt8(ascii: "@")), name.isTemplate else {
            if let desired {
                let job = place(of: name)
                jobs[job].isOwn = true
                return want(job, desired)
            }
            guard let job = places[name.description].map({ Int($0) }) else { return }
            jobs[job].isOwn = false
            if let desired = inherited(name) { want(job, desired) } else { drop(job) }
            return
        }
        let family = place(ofFamily: name)
        let old = families[family].count
        families[family].desired = desired
        families[family].isTooCostly = desired?.unitSpec.isTooCostly(as: name) ?? false
        for number in 1..<(max(old, families[family].count) + 1) {
            let instance = name.instance(number)
            let job = places[instance.description].map { Int($0) }
            if let job, jobs[job].isOwn { continue }
            if let desired, number <= families[family].count {
                want(job ?? place(of: instance, in: family), desired)
            } else if let job {
                drop(job)
            }
        }
        for job in families[family].members.map({ Int($0) }) where jobs[job].kind == nil {
            for assignment in jobs[job].assignments where assignment.kind == nil {
                put(assignment, of: job)
            }
        }
    }

    /// The unit's desired state cannot be read. The last known one still applies; without one, the
    /// unit's assignments stay as they are.
    package mutating func set(unclear name: UnitName) { unclear.insert(name.description) }

    mutating func isUnclear(_ name: UnitName) -> Bool {
        !unclear.isEmpty
            && (unclear.contains(name.description)
                || name.template.map { unclear.contains($0.description) } == true)
    }

    private mutating func touchAll(of name: UnitName) {
        if let job = places[name.description] { touch(Int(job)) }
        guard let family = familyPlaces[name.description] else { return }
        for job in families[Int(family)].members { touch(Int(job)) }
    }

    /// What an instance gets from its template.
    private mutating func inherited(_ name: UnitName) -> DesiredState? {
        guard !families.isEmpty, let template = name.template,
            let place = familyPlaces[template.description],
            let number = name.instance.flatMap({ Int($0) }), number > 0,
            number <= families[Int(place)].count, template.instance(number) == name
        else { return nil }
        return families[Int(place)].desired
    }

    private mutating func drop(_ job: Int) {
        guard jobs[job].isWanted else { return }
        jobs[job].isWanted = false
        jobs[job].target = nil
        if jobs[job].hasExtras { waive(job) }
        globals.removeAll { $0 == job }
        touch(job)
    }

    private mutating func want(_ job: Int, _ desired: DesiredState) {
        var desired = desired
        if completions.covers(jobs[job].name, desired.version) { desired.target = nil }
        let isTooCostly = jobs[job].family.map { families[Int($0)].isTooCostly } ?? false
        var spec = isTooCostly ? desired.unitSpec : desired.unitSpec.resolved(for: jobs[job].name)
        latentVolumes.set(spec, of: jobs[job].name)
        if !spec.latentVolumes.isEmpty { spec = volumeTable.completing(spec) }
        if jobs[job].usesServiceChecks != spec.usesServiceChecks {
            jobs[job].usesServiceChecks = spec.usesServiceChecks
            for assignment in jobs[job].assignments { put(assignment, of: job) }
        }
        let kind = kind(spec, jobs[job].name)
        let isSame =
            jobs[job].kind == kind && jobs[job].isWanted && jobs[job].target == desired.target
            && jobs[job].revision == desired.revision && jobs[job].version == desired.version
        guard !isSame else { return }
        globals.removeAll { $0 == job }
        if desired.unitSpec.isGlobal { globals.append(job) }
        jobs[job].isWanted = true
        jobs[job].target = desired.target
        jobs[job].revision = desired.revision
        let isOther = jobs[job].version != desired.version
        jobs[job].version = desired.version
        if isOther, !jobs[job].assignments.isEmpty { recordDisruption(of: job) }
        if jobs[job].kind != kind { turn(job, into: kind) }
        touch(job)
        guard spec.keepsData else { return }
        adoptions.append(job)
        touchLeaders(of: job)
    }

    /// An assignment as the store has it; nil when there is none.
    package mutating func set(_ unit: UnitName, on machine: String, _ assigned: Assigned?) {
        change(unit, machine) {
            // A machine deletes its report before it confirms a removal, but another watch brings
            // that deletion. Until then the report would pass for a unit without an assignment.
            if assigned == nil, $0.assigned != nil, $0.assigned?.target == nil { $0.reported = nil }
            $0.assigned = assigned
        }
    }

    /// What one needs that runs there already, by a text that is not the one that is wanted.
    package mutating func set(_ unit: UnitName, on machine: String, runsBy unitSpec: UnitSpec) {
        guard let job = places[unit.description].map({ Int($0) }),
            let host = machines.known(machine), let assignment = jobs[job].assignments[on: host],
            assignment.usesCapacity
        else { return }
        weigh(job, assignment, as: kind(volumeTable.completing(unitSpec), unit))
        turn(job)
    }

    /// What the machine says; nil when it has nothing to do with the unit.
    package mutating func heard(
        _ unit: UnitName, on machine: String, _ condition: Condition?, version: UInt64 = 0
    ) {
        change(unit, machine) {
            $0.reported = condition
            $0.version = version
        }
    }

    /// What was said of why it waits; nil: nothing.
    package mutating func set(verdict: String?, of unit: UnitName) {
        guard verdict != nil || places[unit.description] != nil else { return }
        let job = place(of: unit)
        guard jobs[job].verdict != verdict else { return }
        jobs[job].verdict = verdict
        touch(job)
    }

    private mutating func change(
        _ unit: UnitName, _ machine: String, _ body: (inout HostAssignment) -> Void
    ) {
        var news = HostAssignment(host: 0)
        body(&news)
        let isNothing = news.assigned == nil && news.reported == nil
        guard !isNothing || places[unit.description] != nil else { return }
        let job = place(of: unit)
        let host = machines.place(of: machine)
        let old = jobs[job].assignments[on: host] ?? HostAssignment(host: host)
        var assignment = old
        body(&assignment)
        guard assignment != old else { return }
        put(assignment, of: job)
        if jobs[job].hasExtras, assignment.isAssigned, !old.isAssigned { adoptions.append(job) }
        // Only `machine remove` deletes the assignments of an offline machine. It will not return.
        if old.assigned?.target != nil, assignment.assigned == nil,
            machines.hosts[host].machine == nil, jobs[job].last == Int32(host)
        {
            jobs[job].last = nil
        }
        if assignment.reported == .hopeless, let revision = assignment.assigned?.revision {
            fail(job, host, revision)
        }
        touch(job)
        touchFollowers(of: job)
    }

    /// Where a unit is or was, in no order that matters.
    package func statuses(of unit: UnitName) -> [AssignmentStatus] {
        guard let job = places[unit.description] else { return [] }
        return jobs[Int(job)].assignments.map { assignment in
            let host = machines.hosts[Int(assignment.host)]
            return AssignmentStatus(
                machine: host.name, isMachinePresent: host.machine != nil,
                assigned: assignment.assigned,
                condition: assignment.reported, version: assignment.version)
        }
    }

    /// What a drain takes off the machine, by name. Units with data leave only at its deadline.
    package func units(toMoveFrom machine: String) -> [UnitName] {
        guard let host = machines.known(machine) else { return [] }
        return machines.hosts[host].jobs.map { jobs[Int($0)] }.filter { job in
            job.assignments[on: host]?.isAssigned == true
                && job.kind.map { kinds[$0].need.isGlobal } != true
        }.map(\.name).sorted()
    }
}

extension UnitSpec {
    /// Only a template that was stored without the checks of `UnitCost` can be.
    fileprivate func isTooCostly(as name: UnitName) -> Bool {
        variesByInstance
            && (try? UnitCost.checkPlacement(self, of: name, instances: count ?? 0)) == nil
    }
}

internal import Base
internal import UnitFiles

/// Units that make room: for more pressing ones, or for the balance.
extension Placement {
    /// Whether it is to leave this machine to others.
    mutating func yields(_ job: Int, _ host: Int) -> Bool {
        guard jobs[job].hasExtras, let note = extras[job], note.mustLeave == host else {
            return false
        }
        return note.isMovedForBalance || machines.hosts[host].claim != nil
    }

    /// Whether it may stop before it runs elsewhere: only so many of a template's instances are away at once.
    /// Who is down anyway takes nothing from them.
    mutating func mayDisrupt(_ job: Int, besides others: [Int] = []) -> Bool {
        guard jobs[job].target == .running, jobs[job].assignments.contains(where: { isUp($0) })
        else {
            return true
        }
        let budget = kinds[jobs[job].kind!].need.drain
        // Who is to have another text may as well begin by it elsewhere.
        let isToBeginAnew = !jobs[job].assignments.contains { isSteady(job, $0) }
        guard let family = jobs[job].family.map({ Int($0) }) else {
            return budget > 0 || isToBeginAnew
        }
        if isToBeginAnew, others.isEmpty, mayRestart(job, in: family) { return true }
        expireDisruptions(of: family)
        // What runs by a text from before has the budget of the one that is wanted now.
        let allowed = families[family].desired?.unitSpec.drain ?? budget
        let disrupted = Set(families[family].disruptions.map { Int($0.job) } + others)
        var away = 0
        for member in families[family].members.lazy.map({ Int($0) })
        where member != job && jobs[member].target == .running {
            guard away < allowed else { break }
            let isDown = !jobs[member].assignments.contains { isUp($0) }
            if isDown || disrupted.contains(member) { away += 1 }
        }
        return away < allowed
    }

    /// Some of the machines that it may have.
    private mutating func sample(_ kind: Int32) -> [Int] {
        let hosts = candidates(kind).map { Int($0) }
        guard hosts.count > Limits.few else { return hosts }
        return (0..<Limits.probes).map { _ in hosts[Int(generator.below(UInt64(hosts.count)))] }
    }

    private mutating func isUp(_ assignment: HostAssignment) -> Bool {
        assignment.condition == .up && assignment.isAssigned
            && machines.hosts[Int(assignment.host)].machine != nil
    }

    // MARK: For more pressing ones

    /// Finds the machine where the least pressing ones would have to go, and asks them to.
    mutating func preempt(for job: Int, at now: Instant) -> Bool {
        let kind = jobs[job].kind!
        guard kinds[kind].need.priority > 0, !kinds[kind].isStuck else { return false }
        var best: (priority: Int, host: Int, jobs: [Int])?
        for host in sample(kind)
        where machines.hosts[host].claim == nil && neighbour(kind, host, nil) == nil
            && bar(job, host) == nil
        {
            guard let victims = victims(of: job, on: host) else { continue }
            let priority = victims.map { kinds[jobs[$0].kind!].need.priority }.max() ?? 0
            let isBetter = best.map {
                (priority, victims.count, host) < ($0.priority, $0.jobs.count, $0.host)
            }
            if isBetter ?? true { best = (priority, host, victims) }
        }
        guard let best else {
            kinds[kind].isStuck = kinds[kind].verdict != nil && !isBarred(job)
            return false
        }
        claim(best.host, for: job, from: best.jobs, at: now)
        return true
    }

    private mutating func claim(_ host: Int, for job: Int, from others: [Int], at now: Instant) {
        machines.hosts[host].claim = Int32(job)
        let kind = jobs[job].kind!
        let weight = kinds[kind].weight
        machines.capacities[host].add(weight, 1)
        // Where nobody has to go, it looks again at once.
        let end = others.isEmpty ? now : now + Limits.claim
        updateExtras(job) {
            $0.claim = UnitExtras.Claim(host: host, kind: kind, weight: weight, end: end)
        }
        alarms.add(job, at: end)
        for other in others {
            updateExtras(other) {
                $0.mustLeave = host
                $0.isMovedForBalance = false
            }
            touch(other)
        }
    }

    /// Those who would have to go, the least pressing first; nil when that would not help.
    private mutating func victims(of job: Int, on host: Int) -> [Int]? {
        let weight = kinds[jobs[job].kind!].weight
        let priority = kinds[jobs[job].kind!].need.priority
        let others = machines.hosts[host].jobs.map { Int($0) }.filter { other in
            guard let kind = jobs[other].kind, jobs[other].isWanted else { return false }
            return kinds[kind].need.priority < priority && !kinds[kind].need.isGlobal
                && kinds[kind].need.sticky == nil && jobs[other].assignments[on: host]!.isAssigned
                && anchor(of: other, on: host) == nil
        }.sorted { rank($0) < rank($1) }
        var capacity = machines.capacities[host]
        var victims: [Int] = []
        for other in others {
            guard capacity.shortage(for: weight) != nil else { break }
            guard mayDisrupt(other, besides: victims) else { continue }
            capacity.add(kinds[jobs[other].assignments[on: host]!.kind!].weight, -1)
            victims.append(other)
        }
        return capacity.shortage(for: weight) == nil ? victims : nil
    }

    private mutating func rank(_ job: Int) -> (priority: Int, memory: Int, job: Int) {
        let kind = jobs[job].kind!
        return (kinds[kind].need.priority, -kinds[kind].weight.memory, job)
    }

    /// The machine where others made room for it, when they are gone.
    mutating func claimed(_ job: Int, at now: Instant) -> Int? {
        guard jobs[job].hasExtras, let claim = extras[job]?.claim else { return nil }
        let isFree = !machines.capacities[claim.host].isOvercommitted
        let isOpen = machines.open.contains(claim.host) && jobs[job].kind == claim.kind
        let isOver = isFree || !isOpen || now >= claim.end
        guard isOver || !isLeft(machines.hosts[claim.host].jobs, claim.host) else { return nil }
        waive(job)
        return isOpen && isFree && obstacle(job, claim.host) == nil ? claim.host : nil
    }

    /// Whether any of them is still to go.
    private mutating func isLeft(_ jobs: [Int32], _ host: Int) -> Bool {
        jobs.contains { yields(Int($0), host) }
    }

    /// It needs no room there any more.
    mutating func waive(_ job: Int) {
        guard let claim = extras[job]?.claim else { return }
        machines.hosts[claim.host].claim = nil
        // Who was asked to go for this one does not go for the next.
        for other in machines.hosts[claim.host].jobs.map({ Int($0) }) where jobs[other].hasExtras {
            let note = extras[other]
            if note?.mustLeave == claim.host, note?.isMovedForBalance == false { stay(other) }
        }
        machines.capacities[claim.host].add(claim.weight, -1)
        free(claim.host)
        updateExtras(job) { $0.claim = nil }
    }

    mutating func verdict(ofClaim job: Int) -> String? {
        extras[job]?.claim.map {
            "preempting lower-priority units to make room for it on "
                + "'\(machines.hosts[$0.host].name)'"
        }
    }

    // MARK: For the balance

    /// Now and then, few units leave the fullest machines for much emptier ones.
    mutating func rebalance(at now: Instant) {
        guard isBalancing else {
            nextBalance = .never
            return
        }
        if nextBalance == .never { nextBalance = now + Limits.balancePeriod }
        guard now >= nextBalance else { return }
        nextBalance = now + Limits.balancePeriod
        guard !isStorm else { return }
        var budget = max(1, places.count / Limits.balance)
        let hosts = machines.hosts.indices.filter { machines.open.contains($0) }
        let mean =
            hosts.reduce(0) { $0 + machines.capacities[$1].share } / Double(max(1, hosts.count))
        let full = hosts.filter { machines.capacities[$0].share > mean + Limits.imbalance }
            .sorted { (machines.capacities[$0].share, $1) > (machines.capacities[$1].share, $0) }
        for host in full where budget > 0 { relieve(host, to: mean, &budget) }
    }

    private mutating func relieve(_ host: Int, to mean: Double, _ budget: inout Int) {
        var capacity = machines.capacities[host]
        for job in machines.hosts[host].jobs.map({ Int($0) }) {
            guard budget > 0, capacity.share > mean + Limits.imbalance else { return }
            guard let kind = jobs[job].kind, jobs[job].isWanted, isMovable(kind),
                isUp(jobs[job].assignments[on: host]!), dataKeepers(of: job).isEmpty
            else { continue }
            updateExtras(job) {
                $0.mustLeave = host
                $0.isMovedForBalance = true
            }
            let family = jobs[job].family
            let layout = family.map { ReplicaLayout(of: Int($0), in: &self) }
            guard let target = choose(job), layout?.isWorse(target, than: host, in: self) != true,
                machines.capacities[target].share(with: kinds[kind].weight) + Limits.imbalance
                    <= capacity.share
            else {
                stay(job)
                continue
            }
            capacity.add(kinds[jobs[job].assignments[on: host]!.kind!].weight, -1)
            budget -= 1
            touch(job)
        }
    }

    private mutating func isMovable(_ kind: Int32) -> Bool {
        let need = kinds[kind].need
        return !need.isGlobal && need.lifecycle.overlaps && !need.packs && need.sticky == nil
            && need.machine == nil && need.beside.isEmpty
    }

    /// It need not go after all.
    mutating func stay(_ job: Int) {
        let claim = extras[job]?.mustLeave.flatMap { machines.hosts[$0].claim }
        if let claim { touch(Int(claim)) }
        updateExtras(job) {
            $0.mustLeave = nil
            $0.isMovedForBalance = false
        }
    }

    // MARK: From where it fails

    mutating func fail(_ job: Int, _ host: Int, _ revision: UInt64, isRunning: Bool = false) {
        updateExtras(job) {
            $0.failures.removeAll { $0.host == host }
            $0.failures.append(
                UnitExtras.Failure(host: host, revision: revision, isRunning: isRunning))
        }
        failures.append(job)
        if let family = jobs[job].family { spreading.noteFailure(in: Int(family), on: host) }
    }

    /// Timestamps the new failures, which are forgiven after `Limits.forgiven`.
    mutating func calm(at now: Instant) {
        for job in failures {
            updateExtras(job) { note in
                for place in note.failures.indices where note.failures[place].since == nil {
                    note.failures[place].since = now
                }
            }
            alarms.add(job, at: now + Limits.forgiven)
        }
        failures.removeAll(keepingCapacity: true)
    }

    /// A moment that a unit waits for has come.
    mutating func ring(_ job: Int, at now: Instant) {
        if jobs[job].hasExtras { forgive(job, at: now) }
        touch(job)
    }

    /// It may be tried again where it failed, but for where it still does.
    private mutating func forgive(_ job: Int, at now: Instant) {
        let old = (extras[job]?.failures ?? []).filter { failure in
            failure.since.map { now.since($0) >= Limits.forgiven } ?? false
        }
        for failure in old {
            let isStill = jobs[job].assignments[on: failure.host]?.condition == .hopeless
            updateExtras(job) { note in
                let place = note.failures.firstIndex(of: failure)!
                if isStill {
                    note.failures[place].since = now
                } else {
                    note.failures.remove(at: place)
                }
            }
            if isStill { alarms.add(job, at: now + Limits.forgiven) }
        }
    }
}

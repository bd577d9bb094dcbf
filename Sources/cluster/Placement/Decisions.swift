package import Base
internal import UnitFiles

extension Placement {
    /// What has to change, the most urgent first. It is taken to be done: should it fail, begin anew with
    /// what the store has.
    package mutating func plan(at now: Instant) -> [Decision] {
        planned = now
        vanished.removeAll { now.since($0) >= Limits.storm }
        learn()
        var decisions: [Decision] = []
        LatentVolumes.update(&self, &decisions)
        adoptUnits(&decisions)
        while let job = alarms.pop(until: now) { ring(job, at: now) }
        wake(at: now)
        calm(at: now)
        rebalance(at: now)
        var batch = PriorityQueue()
        swap(&batch, &dirty)
        settleThoseThatTurned(at: now, &decisions)
        greet(&decisions)
        while decisions.count < Limits.plan, let job = batch.pop() {
            if !settled.isEmpty, settled.contains(job) { continue }
            if jobs[job].hasExtras { settled.insert(job) }
            jobs[job].isDirty = false
            settle(job, at: now, &decisions)
        }
        settled = []
        while let job = dirty.pop() {
            batch.push(job, priority: jobs[job].kind.map { kinds[$0].need.priority } ?? 0)
        }
        swap(&batch, &dirty)
        due = min(alarms.next, nextBalance, hasWaiters ? review : .never)
        let isFreed = hasWaiters && !freed.isEmpty
        if !dirty.isEmpty || !turned.isEmpty || !arrivals.isEmpty || isFreed { due = now }
        return decisions
    }

    /// Nobody else gets the room that another text needs where its unit is, least of all one that has to move
    /// for a text of its own.
    private mutating func settleThoseThatTurned(at now: Instant, _ decisions: inout [Decision]) {
        var movers: [Int] = []
        while decisions.count < Limits.plan, let job = turned.pop() {
            let isMover = jobs[job].kind != nil && jobs[job].target != nil && staying(job) == nil
            if isMover { movers.append(job) } else { settle(ahead: job, at: now, &decisions) }
        }
        for job in movers { settle(ahead: job, at: now, &decisions) }
    }

    /// Its turn in this plan is over by that: nobody is moved twice at once.
    private mutating func settle(ahead job: Int, at now: Instant, _ decisions: inout [Decision]) {
        if jobs[job].isDirty {
            jobs[job].isDirty = false
            settled.insert(job)
        }
        settle(job, at: now, &decisions)
    }

    private mutating func settle(_ job: Int, at now: Instant, _ decisions: inout [Decision]) {
        guard !jobs[job].isForgotten else { return }
        guard jobs[job].isWanted || !isUnclear(jobs[job].name) else { return }
        guard let target = jobs[job].target, let kind = jobs[job].kind else {
            return end(job, &decisions)
        }
        // It goes where those are that it must be beside, and they may be about to move.
        for other in kinds[kind].need.beside {
            guard let other = places[other.description].map({ Int($0) }), jobs[other].isDirty,
                !settled.contains(other)
            else { continue }
            settle(ahead: other, at: now, &decisions)
        }
        if kinds[kind].need.isGlobal {
            settleEverywhere(job, &decisions)
        } else {
            settleOnce(job, target, at: now, &decisions)
        }
    }

    private mutating func end(_ job: Int, _ decisions: inout [Decision]) {
        // Who runs what nobody has assigned, in a store that knows nothing of it, goes on.
        // A service that has ended is known, and its exited container would hold up every drain.
        let hasEnded = completions.contains(jobs[job].name)
        for assignment in jobs[job].assignments
        where assignment.assigned?.target != nil || hasEnded && assignment.isAssigned {
            release(job, Int(assignment.host), &decisions)
        }
        explain(job, nil, &decisions)
        if jobs[job].hasExtras { waive(job) }
        if !jobs[job].isWanted, jobs[job].assignments.isEmpty { forget(job) }
    }

    // MARK: On every machine

    /// What is everywhere comes to new machines.
    private mutating func greet(_ decisions: inout [Decision]) {
        while decisions.count < Limits.plan, let host = arrivals.popLast() {
            for job in globals where jobs[job].target != nil {
                settle(job, on: host, &decisions)
                if jobs[job].verdict != nil { touch(job) }
            }
        }
    }

    private mutating func settleEverywhere(_ job: Int, _ decisions: inout [Decision]) {
        var exclusions = ExclusionCounts()
        for host in machines.hosts.indices where machines.hosts[host].machine != nil {
            guard decisions.count < Limits.plan else { return touch(job) }
            if let obstacle = settle(job, on: host, &decisions) {
                exclusions.add(obstacle, host, machines.capacities[host])
            }
        }
        let isSomewhere = jobs[job].assignments.contains(where: \.isAssigned)
        explain(job, isSomewhere ? nil : pendingReason(exclusions), &decisions)
    }

    @discardableResult
    private mutating func settle(
        _ job: Int, on host: Int, _ decisions: inout [Decision]
    ) -> Obstacle? {
        let isKept = jobs[job].assignments[on: host]?.assigned?.target != nil
        let obstacle = obstacle(job, host)
        // It stays where a machine is emptied: what is everywhere has nowhere to go.
        if obstacle == nil || (isKept && obstacle == .cordoned) {
            assign(job, host, &decisions)
        } else if isKept, obstacle != .gone {
            release(job, host, &decisions)
        }
        return obstacle
    }

    // MARK: On one machine

    private mutating func settleOnce(
        _ job: Int, _ target: Target, at now: Instant, _ decisions: inout [Decision]
    ) {
        if !volumeTable.isEmpty, !jobs[job].assignments.isEmpty {
            let awaitsRecords = jobs[job].assignments.contains {
                $0.assigned == nil && $0.isRunning
                    && volumeTable.mayBeNewest(
                        on: machines.hosts[Int($0.host)].name, for: jobs[job].name)
            }
            if awaitsRecords, target == .running { return }
            leaveWrongCopies(job, &decisions)
        }
        let move = Spreading.destination(of: job, in: &self, &decisions)
        let trial =
            hints.trials.isEmpty
            ? nil : Trial(of: job, on: hints.trials[jobs[job].name.description], in: self)
        if trial?.startCopy(in: &self, &decisions) == true { return explain(job, nil, &decisions) }
        let destination = trial?.destination(in: &self) ?? move
        var place = jobs[job].assignments.isEmpty || destination != nil ? nil : staying(job)
        if let host = place, FullDisk.displaces(job, from: host, in: &self) { place = nil }
        if place == nil {
            if jobs[job].hasExtras { recordFoundCopies(of: job, &decisions) }
            if let reason = lostMachineDelay(job, at: now) {
                return explain(job, reason, &decisions)
            }
            if !jobs[job].assignments.isEmpty, mustWait(job, at: now) { return }
            place =
                destination ?? claimed(job, at: now) ?? choose(job) ?? chooseDespiteFailures(job)
            guard let place else { return remain(job, at: now, &decisions) }
            if let reason = part(job, before: place, at: now, &decisions) {
                return explain(job, reason, &decisions)
            }
        }
        guard let place else { return }
        jobs[job].isWaiting = false
        if jobs[job].hasExtras { waive(job) }
        if let reason = beAlone(job, on: place, target, at: now, &decisions) {
            return explain(job, reason, &decisions)
        }
        explain(job, nil, &decisions)
        if !jobs[job].assignments.isEmpty, mustKeepOldVersion(job, on: place) {
            return alarms.add(job, at: now + Limits.again)
        }
        assign(job, place, &decisions)
        if jobs[job].assignments.count > 1 {
            leaveOthers(job, place, target, &decisions)
        } else if jobs[job].hasExtras, extras[job]?.successor != nil {
            updateExtras(job) { $0.successor = nil }
        }
    }

    /// A unit that is nowhere does not wait until its failures are forgiven.
    private mutating func chooseDespiteFailures(_ job: Int) -> Int? {
        guard jobs[job].hasExtras, extras[job]?.failures.isEmpty == false,
            !jobs[job].assignments.contains(where: {
                $0.usesCapacity && machines.hosts[Int($0.host)].machine != nil
            })
        else { return nil }
        updateExtras(job) { $0.failures = [] }
        return choose(job)
    }

    /// Where it is and may stay: best where it runs by what is wanted, then where it is about to do so, which
    /// ends it nowhere, and where it runs rather than where it is to.
    private mutating func staying(_ job: Int) -> Int? {
        var best: (rank: Int, penalty: Double, host: Int)?
        for assignment in jobs[job].assignments
        where assignment.isAssigned && obstacle(job, Int(assignment.host)) == nil {
            let rank = rank(of: assignment, job)
            // Of two that run, the one stays that passes its checks, and then the one that a rollout
            // leaves alone.
            let penalty =
                rank == 0 && assignment.reported != .up
                ? .infinity : machines.capacities[Int(assignment.host)].rolloutPenalty
            if rank < 4, (rank, penalty) < (best?.rank ?? 4, best?.penalty ?? 0) {
                best = (rank, penalty, Int(assignment.host))
            }
        }
        let place = best?.host
        if place != nil || jobs[job].assignments.contains(where: \.isAssigned) { return place }
        // It was to go, and is wanted again. What never runs twice goes from everywhere else first.
        let taken = jobs[job].assignments.filter(\.usesCapacity)
        guard taken.count < 2 || kinds[jobs[job].kind!].need.lifecycle.overlaps else { return nil }
        return taken.first { obstacle(job, Int($0.host)) == nil }.map { Int($0.host) }
    }

    private func rank(of assignment: HostAssignment, _ job: Int) -> Int {
        if isSteady(job, assignment) { return 0 }
        if assignment.assigned?.revision == jobs[job].revision { return 1 }
        if assignment.condition == .up { return 2 }
        return assignment.assigned == nil ? 4 : 3
    }

    /// It may have been allowed to run twice by its text from before: then it ends everywhere else, and gets
    /// the new one after that. Why it waits.
    private mutating func beAlone(
        _ job: Int, on place: Int, _ target: Target, at now: Instant,
        _ decisions: inout [Decision]
    ) -> String? {
        guard jobs[job].assignments.count > 1, !kinds[jobs[job].kind!].need.lifecycle.overlaps,
            jobs[job].assignments[on: place]?.assigned?.revision != jobs[job].revision
        else { return nil }
        let other = jobs[job].assignments.first {
            $0.host != place && $0.usesCapacity && machines.hosts[Int($0.host)].machine != nil
        }.map { machines.hosts[Int($0.host)].name }
        let isUpThere = jobs[job].assignments[on: place]?.condition == .up
        if let other, !isUpThere, !mayDisrupt(job) {
            alarms.add(job, at: now + Limits.again)
            return "waiting for enough other instances to be up before stopping on '\(other)'"
        }
        leaveOthers(job, place, target, &decisions)
        return other.map(kinds[jobs[job].kind!].need.waitingForStop)
    }

    /// It is up, and not about to begin anew by another text.
    func isSteady(_ job: Int, _ assignment: HostAssignment) -> Bool {
        assignment.condition == .up && assignment.version == jobs[job].version
    }

    private mutating func leaveOthers(
        _ job: Int, _ place: Int, _ target: Target, _ decisions: inout [Decision]
    ) {
        let isThere =
            target == .held
            || Successor.judge(job, on: place, in: &self, &decisions)
        let overlaps = kinds[jobs[job].kind!].need.lifecycle.overlaps
        let kept = RemainingCopies.substitute(for: job, on: place, in: &self)
        for assignment in jobs[job].assignments
        where assignment.host != place && assignment.isAssigned {
            let isAway = machines.hosts[Int(assignment.host)].machine == nil
            let isSurplus = kept != nil && assignment.host != kept
            if isThere || isSurplus || !overlaps || !(assignment.isRunning || isAway) {
                release(job, Int(assignment.host), &decisions)
            }
        }
    }

    /// There is no place for it. Better at one that does not suit than nowhere, but where others need the
    /// room more.
    private mutating func remain(_ job: Int, at now: Instant, _ decisions: inout [Decision]) {
        let kept = jobs[job].assignments.filter {
            $0.isAssigned && machines.hosts[Int($0.host)].machine != nil
        }
        let best = kept.first { isSteady(job, $0) } ?? kept.first(where: \.isRunning) ?? kept.first
        let place = best.map { Int($0.host) }
        let note = jobs[job].hasExtras ? extras[job] : nil
        if place != nil, note?.isMovedForBalance == true {
            stay(job)
            return touch(job)
        }
        if let place, yields(job, place) {
            if mayDisrupt(job) {
                release(job, place, &decisions)
            } else {
                alarms.add(job, at: now + Limits.again)
            }
            return wait(job, &decisions)
        }
        if note?.claim != nil || (place == nil && preempt(for: job, at: now)) {
            return explain(job, verdict(ofClaim: job), &decisions)
        }
        if let place, let target = jobs[job].target,
            let reason = beAlone(job, on: place, target, at: now, &decisions)
        {
            return explain(job, reason, &decisions)
        }
        wait(job, &decisions)
        guard let place, let target = jobs[job].target else { return }
        guard !isCramped(job, place), dataObstacle(job, place) == nil else {
            return bear(job, place, target, &decisions)
        }
        guard !mustKeepOldVersion(job, on: place) else {
            return alarms.add(job, at: now + Limits.again)
        }
        assign(job, place, &decisions)
        leaveOthers(job, place, target, &decisions)
    }

    /// It goes on by its text from before, until there is a place for the new one. Who is not to run goes.
    private mutating func bear(
        _ job: Int, _ place: Int, _ target: Target, _ decisions: inout [Decision]
    ) {
        guard target == .running else { return release(job, place, &decisions) }
        if !machines.hosts[place].cramped.contains(Int32(job)) {
            machines.hosts[place].cramped.append(Int32(job))
        }
        for assignment in jobs[job].assignments
        where assignment.host != place && assignment.isAssigned {
            if machines.hosts[Int(assignment.host)].machine != nil {
                release(job, Int(assignment.host), &decisions)
            }
        }
    }

    // MARK: Those who wait

    /// Why it does not look for another machine yet, though its own is away.
    private mutating func lostMachineDelay(_ job: Int, at now: Instant) -> String? {
        let kind = jobs[job].kind!
        guard !jobs[job].assignments.isEmpty || kinds[kind].need.sticky != nil else { return nil }
        let need = kinds[kind].need
        let away = jobs[job].assignments.filter {
            (need.isExclusive ? $0.usesCapacity : $0.isAssigned)
                && machines.hosts[Int($0.host)].machine == nil
        }.map { Int($0.host) }
        for host in away where machines.hosts[host].lost == nil { machines.hosts[host].lost = now }
        let last = jobs[job].assignments.isEmpty ? jobs[job].last.map { Int($0) } : nil
        let host = away.max { machines.hosts[$0].lost! < machines.hosts[$1].lost! } ?? last
        guard let host, machines.hosts[host].machine == nil else { return nil }
        let lost = machines.hosts[host].lost ?? now
        let isDisplaced = !away.isEmpty
        var end = lost + (need.sticky ?? Instant.Span(nanoseconds: 0))
        if need.isExclusive, isDisplaced { end = max(end, lost + Limits.fence) }
        if now < end {
            alarms.add(job, at: end)
            if !isDisplaced { wait(alone: job) }
            return "waiting for machine '\(machines.hosts[host].name)', which is unreachable"
        }
        return nil
    }

    /// Whether too many machines have vanished at once to believe it. Nobody writes that down for each unit.
    private mutating func mustWait(_ job: Int, at now: Instant) -> Bool {
        let isDisplaced = jobs[job].assignments.contains {
            $0.isAssigned && machines.hosts[Int($0.host)].machine == nil
        }
        guard isDisplaced, isStorm, dataSites(of: job).isEmpty else { return false }
        guard now < mayMove else {
            mayMove = now + Limits.calm
            return false
        }
        alarms.add(job, at: mayMove)
        return true
    }

    /// So many machines have vanished at once that it is rather the network, or the store.
    package var isStorm: Bool {
        vanished.count > max(Limits.vanished, (machines.hereCount + vanished.count) / 10)
    }

    /// What never runs twice ends where it is before it begins elsewhere; why it waits for that.
    private mutating func part(
        _ job: Int, before place: Int, at now: Instant, _ decisions: inout [Decision]
    ) -> String? {
        guard !kinds[jobs[job].kind!].need.lifecycle.overlaps else { return nil }
        let others = jobs[job].assignments.filter {
            $0.host != place && $0.usesCapacity && machines.hosts[Int($0.host)].machine != nil
        }
        guard let other = others.first.map({ machines.hosts[Int($0.host)].name }) else {
            return nil
        }
        guard others.allSatisfy({ !$0.isAssigned }) || mayDisrupt(job) else {
            alarms.add(job, at: now + Limits.again)
            return "waiting for enough other instances to be up before stopping on '\(other)'"
        }
        for assignment in others where assignment.isAssigned {
            release(job, Int(assignment.host), &decisions)
        }
        return kinds[jobs[job].kind!].need.waitingForStop(on: other)
    }

    private mutating func wait(_ job: Int, _ decisions: inout [Decision]) {
        let kind = jobs[job].kind!
        explain(job, kinds[kind].verdict ?? pendingReason(of: job), &decisions)
        guard kinds[kind].verdict != nil else { return wait(alone: job) }
        guard !jobs[job].isWaiting else { return }
        jobs[job].isWaiting = true
        kinds[kind].queue.push(job)
    }

    /// For reasons that others of its kind do not have.
    private mutating func wait(alone job: Int) {
        guard !jobs[job].isWaiting else { return }
        jobs[job].isWaiting = true
        loners.append(job)
    }

    // MARK: Actions

    mutating func assign(_ job: Int, _ host: Int, _ decisions: inout [Decision]) {
        let assigned = Assigned(target: jobs[job].target, revision: jobs[job].revision)
        var assignment = jobs[job].assignments[on: host] ?? HostAssignment(host: host)
        guard assignment.assigned != assigned else { return }
        recordVolumes(of: job, on: host, &decisions)
        let isNew = !assignment.isAssigned
        if isNew, !heldBack.isEmpty { heldBack[HeldBackKey(job: job, host: host)] = nil }
        if isSettled(assignment) { restartDeadline(of: job) }
        assignment.assigned = assigned
        put(assignment, of: job)
        if isNew { touchFollowers(of: job) }
        decisions.append(.assign(jobs[job].name.description, to: machines.hosts[host].name))
    }

    mutating func release(_ job: Int, _ host: Int, _ decisions: inout [Decision]) {
        var assignment = jobs[job].assignments[on: host]!
        let wasUp = assignment.condition == .up
        assignment.assigned = Assigned(target: nil, revision: 0)
        put(assignment, of: job)
        if wasUp { recordDisruption(of: job) }
        decisions.append(.release(jobs[job].name.description, from: machines.hosts[host].name))
    }

    private mutating func explain(_ job: Int, _ reason: String?, _ decisions: inout [Decision]) {
        guard jobs[job].verdict != reason else { return }
        jobs[job].verdict = reason
        decisions.append(.explain(jobs[job].name.description, reason))
    }
}

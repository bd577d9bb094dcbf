internal import Base
internal import UnitFiles

/// Where a unit can be, and where it is best.
extension Placement {
    private struct Choice {
        var host: Int?
        var score = 0.0
        var count = 0
    }

    /// The best of those that suit; of many machines, the best of a sample.
    mutating func choose(_ job: Int) -> Int? {
        let kind = jobs[job].kind!
        guard kinds[kind].verdict == nil else { return nil }
        let isNew = jobs[job].last == nil && jobs[job].assignments.isEmpty && !jobs[job].hasExtras
        let host = isNew && kinds[kind].isFree ? next(job, kind) : pick(job, kind)
        if host == nil, !isBarred(job) { kinds.close(kind, pendingReason(exclusions(job))) }
        return host
    }

    // MARK: One of many that are alike

    private mutating func next(_ job: Int, _ kind: Int32) -> Int? {
        let family = jobs[job].family
        let place = Shortlists.place(kind, family)
        var list = Shortlist()
        shortlists.exchange(place, &list)
        let hosts = machines.candidates(kinds[kind].filter)
        if list.serves(kind, family) {
            if list.taken < list.entries.count { review(list.taken, of: &list) }
            if hosts.count > Limits.few { look(at: Limits.passing, of: hosts, &list) }
        } else {
            let isLong = hosts.count > Limits.few
            list.begin(kind, family, limit: isLong ? Limits.sample : Limits.few)
            if isLong {
                look(at: Limits.sample, of: hosts, &list)
            } else {
                for host in hosts { rate(Int(host), &list) }
            }
        }
        var host = first(of: &list)
        if host == nil {
            for host in hosts { rate(Int(host), &list) }
            host = first(of: &list)
        }
        shortlists.exchange(place, &list)
        return host
    }

    private mutating func look(at count: Int, of hosts: [Int32], _ list: inout Shortlist) {
        for _ in 0..<count {
            rate(Int(hosts[Int(generator.below(UInt64(hosts.count)))]), &list)
        }
    }

    private mutating func rate(_ host: Int, _ list: inout Shortlist) {
        guard machines.capacities[host].shortage(for: kinds[list.kind].weight) == nil else {
            return
        }
        let zoning = list.family.flatMap { families[Int($0)].zoning }
        let zone = zoning.map { machines.zonings[$0].zone(of: host) } ?? 0
        let score = score(list.kind, list.family, host)
        list.add(.init(host: Int32(host), zone: Int32(zone), score: score))
    }

    /// Whether it is as good as it was.
    @discardableResult
    private mutating func review(_ place: Int, of list: inout Shortlist) -> Bool {
        let score = score(list.kind, list.family, Int(list.entries[place].host))
        let isSame = score <= list.entries[place].score
        list.entries[place].score = score
        return isSame
    }

    /// What few machines fail in is looked at last.
    private mutating func first(of list: inout Shortlist) -> Int? {
        let siblings = list.family.map { families[Int($0)].zones } ?? []
        while let place = list.best(siblings) {
            guard review(place, of: &list) else { continue }
            let host = Int(list.entries[place].host)
            if machines.capacities[host].shortage(for: kinds[list.kind].weight) == nil,
                kinds[list.kind].isPlain || neighbour(list.kind, host, nil) == nil
            {
                list.taken = place
                return host
            }
            list.remove(place)
        }
        return nil
    }

    // MARK: One by itself

    private mutating func pick(_ job: Int, _ kind: Int32) -> Int? {
        var choice = Choice()
        if let site = dataSites(of: job).first {
            guard let host = machines.known(site.machine), machines.hosts[host].machine != nil,
                site.resumes ? isSelected(host, by: kind) : suits(kind, host)
            else { return nil }
            consider(job, kind, host, &choice)
            return choice.host
        }
        let hosts = candidates(kind)
        if let last = jobs[job].last.map({ Int($0) }), suits(kind, last) {
            consider(job, kind, last, &choice)
            if choice.host != nil, kinds[kind].need.sticky != nil { return last }
        }
        if hosts.count > Limits.few {
            for _ in 0..<Limits.probes where choice.count < Limits.sample {
                consider(job, kind, Int(hosts[Int(generator.below(UInt64(hosts.count)))]), &choice)
            }
        }
        if choice.host == nil || choice.score > Limits.sharedVolume / 2 {
            for host in hosts { consider(job, kind, Int(host), &choice) }
        }
        return choice.host
    }

    mutating func candidates(_ kind: Int32) -> [Int32] {
        if let word = kinds[kind].need.machine {
            return machines.called(word).filter { suits(kind, Int($0)) }
        }
        if let other = kinds[kind].need.beside.first(where: { !completions.contains($0) }) {
            guard let job = places[other.description] else { return [] }
            return jobs[Int(job)].assignments.filter { $0.isAssigned && suits(kind, Int($0.host)) }
                .map(\.host)
        }
        return machines.candidates(kinds[kind].filter)
    }

    /// Whatever else is there.
    private mutating func suits(_ kind: Int32, _ host: Int) -> Bool {
        machines.open.contains(host) && isSelected(host, by: kind)
    }

    /// Whether the machine has the name and the labels that are asked for.
    mutating func isSelected(_ host: Int, by kind: Int32) -> Bool {
        machines.meets(kinds[kind].filter, host)
            && (kinds[kind].need.machine.map { machines.called($0).contains(Int32(host)) } ?? true)
    }

    /// How many more of them have room there.
    mutating func vacancies(for kind: Int32, _ host: Int) -> Int {
        guard suits(kind, host), neighbour(kind, host, nil) == nil else { return 0 }
        let places = machines.capacities[host].slots(for: kinds[kind].weight)
        let needed = kinds[kind].need.ports(onNetwork: machines.hosts[host].hasNetwork)
        return needed.isEmpty ? places : min(1, places)
    }

    private mutating func consider(_ job: Int, _ kind: Int32, _ host: Int, _ choice: inout Choice) {
        guard machines.capacities[host].shortage(for: kinds[kind].weight) == nil,
            kinds[kind].isPlain || neighbour(kind, host, nil) == nil,
            !jobs[job].hasExtras || bar(job, host) == nil
        else { return }
        choice.count += 1
        var score = score(kind, jobs[job].family, host) + crowd(job, host)
        if jobs[job].hasExtras { score += sharingPenalty(job, host) }
        if jobs[job].last == Int32(host) { score -= Limits.familiar }
        guard choice.host == nil || (score, host) < (choice.score, choice.host!) else { return }
        choice.host = host
        choice.score = score
    }

    /// How full it would be, and what else speaks against it, but for siblings in its zone.
    private mutating func score(_ kind: Int32, _ family: Int32?, _ host: Int) -> Double {
        let share = machines.capacities[host].share(with: kinds[kind].weight)
        var score = kinds[kind].need.packs ? -share : share
        score += machines.capacities[host].penalty
        // A rollout may make a replica move once more, but does not bring two together.
        let sibling = Limits.sibling + (hints.machines.isEmpty ? 0 : Limits.drainedSoon)
        if let family { score += Double(families[Int(family)].hosts[host]) * sibling }
        return kinds[kind].hasTaste ? score + taste(kind, host) : score
    }

    mutating func taste(_ kind: Int32, _ host: Int) -> Double {
        let liked = kinds[kind].likes.count { machines.has($0, host) }
        let disliked = kinds[kind].dislikes.count { machines.has($0, host) }
        return Double(disliked - liked) * Limits.preference
    }

    /// How many siblings are in its zone already.
    private mutating func crowd(_ job: Int, _ host: Int) -> Double {
        guard let family = jobs[job].family.map({ Int($0) }), let zoning = families[family].zoning
        else { return 0 }
        let zone = machines.zonings[zoning].zone(of: host)
        guard zone < families[family].zones.count else { return 0 }
        var count = Int(families[family].zones[zone])
        for assignment in jobs[job].assignments where assignment.usesCapacity {
            if machines.zonings[zoning].zone(of: Int(assignment.host)) == zone { count -= 1 }
        }
        return Double(count) * Limits.sibling
    }

    // MARK: Why not

    /// Why it cannot be there; nil when it can.
    mutating func obstacle(_ job: Int, _ host: Int) -> Obstacle? {
        guard machines.hosts[host].machine != nil else { return .gone }
        let kind = jobs[job].kind!
        let assignment = jobs[job].assignments[on: host]
        if !machines.open.contains(host), let closed = machines.hosts[host].machine?.closed {
            let isDraining = machines.hosts[host].machine!.isDraining
            let finishes = kinds[kind].need.isJob && waitsForJobs
            guard assignment?.isAssigned == true,
                !isDraining || finishes || anchor(of: job, on: host) != nil
            else { return closed }
        }
        if let word = kinds[kind].need.machine, !machines.called(word).contains(Int32(host)) {
            return .another
        }
        guard machines.meets(kinds[kind].filter, host) else {
            let (machine, needs) = (machines.hosts[host].machine, kinds[kind].need.metadata)
            let isOld =
                machine?.takesSecretVariables == false && needs.contains(.secretVariables)
                || machine?.takesSecretFiles == false && needs.contains(.secretFiles)
            return isOld ? .release : .label
        }
        guard let own = assignment?.kind else {
            return machines.capacities[host].shortage(for: kinds[kind].weight)
                ?? others(job, kind, host, isThere: false)
        }
        guard own != kind else {
            // It was to go, and its room may be another's by now.
            let excess =
                assignment!.isAssigned
                ? nil : machines.capacities[host].excess(with: kinds[kind].weight)
            return excess ?? others(job, kind, host, isThere: true)
        }
        return asIfTurned(job, host, from: own) {
            $0.excess(job, host) ?? $0.others(job, kind, host, isThere: true)
        }
    }

    /// As if it had its new text already.
    private mutating func asIfTurned<Answer>(
        _ job: Int, _ host: Int, from own: Int32, _ look: (inout Placement) -> Answer
    ) -> Answer {
        let kind = jobs[job].kind!
        count(job, host, kind, 1)
        count(job, host, own, -1)
        defer {
            count(job, host, own, 1)
            count(job, host, kind, -1)
        }
        return look(&self)
    }

    /// By its new text it would take there what others have.
    mutating func isCramped(_ job: Int, _ host: Int) -> Bool {
        let kind = jobs[job].kind!
        guard let own = jobs[job].assignments[on: host]?.kind, own != kind else { return false }
        return asIfTurned(job, host, from: own) {
            $0.excess(job, host) != nil
                || ($0.clash(kind, host, 1) != nil && $0.isAtOdds(job, host))
        }
    }

    private mutating func others(
        _ job: Int, _ kind: Int32, _ host: Int, isThere: Bool
    ) -> Obstacle? {
        if jobs[job].hasExtras, let bar = bar(job, host) { return bar }
        return kinds[kind].isPlain ? nil : neighbour(kind, host, isThere ? job : nil)
    }

    /// By its new text it may need more than there is where it runs, when those have gone who are about to.
    private mutating func excess(_ job: Int, _ host: Int) -> Obstacle? {
        let kind = jobs[job].kind!
        var capacity = machines.capacities[host]
        guard let excess = capacity.excess(with: kinds[kind].weight) else { return nil }
        guard jobs[job].assignments[on: host]!.isAssigned else { return excess }
        // What is everywhere has nowhere to go.
        if kinds[kind].need.isGlobal { return nil }
        for other in machines.hosts[host].jobs.map({ Int($0) }) where other != job {
            if let theirs = jobs[other].assignments[on: host]?.kind, isLeaving(other, host),
                !RemainingCopies.mayStay(other, on: host, in: &self)
            {
                capacity.add(kinds[theirs].weight, -1)
            }
        }
        return capacity.excess(with: kinds[kind].weight)
    }

    /// What others there have against it, or it against them; `job` is it if it is there itself.
    mutating func neighbour(_ kind: Int32, _ host: Int, _ job: Int?) -> Obstacle? {
        for other in kinds[kind].need.beside
        where !isKept(other, on: host) && !completions.contains(other) { return .alone }
        if let clash = clash(kind, host, job == nil ? 0 : 1),
            job.map({ isAtOdds($0, host) }) ?? true
        {
            return clash
        }
        for mark in kinds[kind].need.marks where rules[mark].chased.contains(host) {
            if isChased(kind, host, job) { return .conflict }
        }
        return nil
    }

    /// What cannot be there twice; `own` is 1 when it is there itself.
    private mutating func clash(_ kind: Int32, _ host: Int, _ own: Int) -> Obstacle? {
        let onNetwork = machines.hosts[host].hasNetwork
        for port in kinds[kind].need.ports(onNetwork: onNetwork)
        where ((onNetwork ? fixedPorts : ports)[port]?[host] ?? 0) > own { return .port }
        let marks = kinds[kind].need.marks
        for rule in kinds[kind].conflicts
        where rules[rule].named[host] > (marks.contains(rule) ? own : 0) {
            return .conflict
        }
        for mark in marks {
            let isOwn = kinds[kind].conflicts.contains(mark)
            if rules[mark].minded[host] > (isOwn ? own : 0) { return .conflict }
        }
        return nil
    }

    /// Whether one stays there that does not go with it: who leaves already drives nobody else out.
    private mutating func isAtOdds(_ job: Int, _ host: Int) -> Bool {
        let kind = jobs[job].kind!
        let isKept = jobs[job].assignments[on: host]!.isAssigned
        return machines.hosts[host].jobs.contains { other in
            let other = Int(other)
            guard other != job, let theirs = jobs[other].assignments[on: host]?.kind,
                !isKept || !isLeaving(other, host)
            else { return false }
            let onNetwork = machines.hosts[host].hasNetwork
            return kinds[kind].need.ports(onNetwork: onNetwork)
                .contains(where: kinds[theirs].need.ports(onNetwork: onNetwork).contains)
                || kinds[kind].conflicts.contains(where: kinds[theirs].need.marks.contains)
                || kinds[theirs].conflicts.contains(where: kinds[kind].need.marks.contains)
        }
    }

    /// It is to go, or it runs there and is to run elsewhere.
    private func isLeaving(_ job: Int, _ host: Int) -> Bool {
        let assignment = jobs[job].assignments[on: host]!
        // A global unit that starts elsewhere stays here.
        let isGlobal = jobs[job].kind.map { kinds[$0].need.isGlobal } == true
        return !assignment.isAssigned
            || assignment.isRunning && !isGlobal
                && jobs[job].assignments.contains {
                    $0.host != host && $0.isAssigned && !$0.isRunning
                        && machines.hosts[Int($0.host)].machine != nil
                }
    }

    /// Whether one there wants it gone; when both do, they are left alone.
    private mutating func isChased(_ kind: Int32, _ host: Int, _ job: Int?) -> Bool {
        machines.hosts[host].jobs.contains { other in
            guard Int(other) != job, let theirs = jobs[Int(other)].assignments[on: host]?.kind,
                job == nil || !isLeaving(Int(other), host)
            else { return false }
            return kinds[theirs].replaces.contains(where: kinds[kind].need.marks.contains)
                && !kinds[kind].replaces.contains(where: kinds[theirs].need.marks.contains)
        }
    }

    /// What speaks against a machine for this unit alone.
    mutating func bar(_ job: Int, _ host: Int) -> Obstacle? {
        if let obstacle = dataObstacle(job, host) { return obstacle }
        let revision = jobs[job].revision
        let failure = extras[job]?.failures.first {
            $0.host == host && $0.revision == revision
        }
        // A failure that is reported during a removal is recorded without its revision.
        let assignment = jobs[job].assignments[on: host]
        let isFailing =
            assignment?.assigned != nil && assignment?.condition == .hopeless
            && assignment?.version == jobs[job].version && jobs[job].target == .running
        // It stays where it is up after all, and where it has nowhere else to go.
        if failure != nil || isFailing, assignment?.condition != .up || failure?.isRunning == true,
            !kinds[jobs[job].kind!].need.isGlobal, anchor(of: job, on: host) == nil
        {
            return .failed
        }
        return yields(job, host) ? .yielded : nil
    }

    mutating func isBarred(_ job: Int) -> Bool {
        guard jobs[job].hasExtras, let note = extras[job] else { return false }
        return !note.failures.isEmpty || note.mustLeave != nil || !dataKeepers(of: job).isEmpty
    }

    mutating func exclusions(_ job: Int) -> ExclusionCounts {
        var exclusions = ExclusionCounts()
        for host in machines.hosts.indices where machines.hosts[host].machine != nil {
            guard let obstacle = obstacle(job, host) else { continue }
            exclusions.add(obstacle, host, machines.capacities[host])
        }
        return exclusions
    }

    /// For a unit that others of its kind need not resemble.
    mutating func pendingReason(of job: Int) -> String {
        pendingReason(exclusions(job)) + (dataReason(job).map { "; " + $0 } ?? "")
    }

    mutating func pendingReason(_ exclusions: ExclusionCounts) -> String {
        exclusions.message(hosts: machines.hereCount) { machines.hosts[$0].name }
    }
}

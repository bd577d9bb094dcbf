internal import Base
internal import UnitFiles

/// Records which unit is on which machine, and the capacity that it uses.
extension Placement {
    /// `family` saves looking for it.
    mutating func place(of name: UnitName, in family: Int? = nil) -> Int {
        if let known = places[name.description] { return Int(known) }
        let place = vacant.popLast() ?? Int32(jobs.count)
        if place == jobs.count {
            jobs.append(Job(name: name))
        } else {
            jobs[Int(place)] = Job(name: name)
        }
        places[name.description] = place
        if let family = family ?? self.family(of: name) {
            families[family].members.append(place)
            jobs[Int(place)].family = Int32(family)
        }
        return Int(place)
    }

    private mutating func family(of name: UnitName) -> Int? {
        // Most names have no '@', which is seen faster than what they are.
        guard name.description.utf8.contains(UInt8(ascii: "@")) else { return nil }
        return name.template.map { place(ofFamily: $0) }
    }

    mutating func place(ofFamily template: UnitName) -> Int {
        if let known = familyPlaces[template.description] { return Int(known) }
        families.append(Family(template: template))
        familyPlaces[template.description] = Int32(families.count - 1)
        return families.count - 1
    }

    /// Nobody wants it, and it is nowhere: its place is for another.
    mutating func forget(_ job: Int) {
        turn(job, into: nil)
        guard extras[job]?.followers.isEmpty ?? true else { return }
        extras[job] = nil
        if let family = jobs[job].family.map({ Int($0) }) {
            let last = families[family].members.count - 1
            let place = families[family].members.firstIndex(of: Int32(job))!
            families[family].members.swapAt(place, last)
            families[family].members.removeLast()
            families[family].disruptions.removeAll { $0.job == job }
        }
        places[jobs[job].name.description] = nil
        jobs[job].isForgotten = true
        vacant.append(Int32(job))
    }

    mutating func updateExtras(_ job: Int, _ body: (inout UnitExtras) -> Void) {
        var note = extras.removeValue(forKey: job) ?? UnitExtras()
        body(&note)
        extras[job] = note.isEmpty ? nil : note
        jobs[job].hasExtras = !note.isEmpty
    }

    // MARK: Kinds

    mutating func kind(_ unitSpec: UnitSpec, _ name: UnitName) -> Int32 {
        introduce(unitSpec.conflicts)
        introduce(unitSpec.replaces)
        let marks = rules.matching(name)
        return kinds.number(unitSpec, marks) ?? kinds.add(kind(Need(unitSpec, marks: marks)))
    }

    private mutating func kind(_ need: Need) -> Kind {
        let conflicts = need.conflicts.map { rules.number(of: $0) }
        let replaces = need.replaces.map { rules.number(of: $0) }
        return Kind(
            need: need, weight: Weight(cpu: need.cpu, memory: need.memory),
            filter: machines.filter(need.metadata), conflicts: conflicts, replaces: replaces,
            likes: need.prefer.map { machines.number(of: $0) },
            dislikes: need.avoid.map { machines.number(of: $0) },
            zoning: need.spread.map { machines.zoning($0) },
            isPlain: need.marks.isEmpty && conflicts.isEmpty && replaces.isEmpty
                && need.ports.isEmpty && need.beside.isEmpty,
            isFree: need.machine == nil && need.beside.isEmpty && !need.packs,
            hasTaste: !need.prefer.isEmpty || !need.avoid.isEmpty)
    }

    /// Units that were there before a pattern are compared with it: at once where its beginning says which
    /// those are, else in the next plan.
    mutating func introduce(_ patterns: [Glob]) {
        for pattern in patterns where !rules.has(pattern) {
            _ = rules.number(of: pattern)
            if let few = namesakes(pattern) {
                for job in few { compare(job) }
            } else {
                rules.isWider = true
            }
        }
    }

    mutating func learn() {
        guard rules.isWider else { return }
        rules.isWider = false
        for job in jobs.indices { compare(job) }
    }

    private mutating func compare(_ job: Int) {
        let marks = rules.matching(jobs[job].name)
        // A unit that was deleted before this leader began has no kind, but its assignments do.
        for assignment in jobs[job].assignments {
            guard let old = assignment.kind, kinds[old].need.marks != marks else { continue }
            weigh(job, assignment, as: self.kind(like: old, marks))
        }
        guard let kind = jobs[job].kind, marks != kinds[kind].need.marks else { return }
        turn(job, into: self.kind(like: kind, marks))
        touch(job)
    }

    private mutating func kind(like kind: Int32, _ marks: [Int32]) -> Int32 {
        var need = kinds[kind].need
        need.marks = marks
        return self.kind(for: need)
    }

    mutating func kind(for need: Need) -> Int32 { kinds.number(need) ?? kinds.add(kind(need)) }

    /// Those that a pattern may match; nil: it may be any.
    private mutating func namesakes(_ pattern: Glob) -> [Int]? {
        let beginning = String(decoding: pattern.beginning, as: UTF8.self)
        if pattern.isLiteral { return places[beginning].map { [Int($0)] } ?? [] }
        guard let end = beginning.firstIndex(of: "@") else { return nil }
        return UnitName.kinds.flatMap { kind in
            familyPlaces["\(beginning[..<end])@.\(kind)"].map { families[Int($0)].members } ?? []
        }.map { Int($0) }.filter { jobs[$0].name.description.hasPrefix(beginning) }
    }

    mutating func turn(_ job: Int, into kind: Int32?) {
        if jobs[job].hasExtras {
            waive(job)
            stay(job)
        }
        jobs[job].isWaiting = false
        if let kind { kinds.enter(kind) }
        if let old = jobs[job].kind {
            for other in kinds[old].need.beside {
                let other = place(of: other)
                updateExtras(other) { $0.followers.removeAll { $0 == job } }
                touch(other)
            }
            kinds.leave(old)
            // Its number may soon be another's.
            shortlists.forget()
        }
        jobs[job].kind = kind
        let keepsData = kind.map { kinds[$0].need.keepsData } ?? false
        if keepsData || jobs[job].hasExtras { updateExtras(job) { $0.keepsData = keepsData } }
        guard let kind else { return }
        for other in kinds[kind].need.beside {
            updateExtras(place(of: other)) { $0.followers.append(job) }
        }
        if let zoning = kinds[kind].zoning { spread(job, over: zoning) }
        for assignment in jobs[job].assignments where assignment.usesCapacity {
            put(assignment, of: job)
        }
        turn(job)
    }

    /// Where it runs by a text with other needs, those are looked at first.
    mutating func turn(_ job: Int) {
        guard let kind = jobs[job].kind,
            jobs[job].assignments.contains(where: { $0.kind != nil && $0.kind != kind })
        else { return }
        turned.push(job, priority: kinds[kind].need.priority)
    }

    private mutating func spread(_ job: Int, over zoning: Int) {
        guard let family = jobs[job].family.map({ Int($0) }), families[family].zoning != zoning
        else { return }
        families[family].zoning = zoning
        families[family].zones = []
        for member in families[family].members.map({ Int($0) }) {
            for assignment in jobs[member].assignments where assignment.kind != nil {
                countZone(member, Int(assignment.host), 1)
            }
        }
    }

    // MARK: Assignments

    /// Not by the text that is wanted now.
    mutating func weigh(_ job: Int, _ assignment: HostAssignment, as kind: Int32) {
        guard kind != assignment.kind else { return }
        var new = assignment
        new.kind = kind
        jobs[job].assignments.put(new)
        recount(job, Int(assignment.host), from: assignment.kind, to: kind)
    }

    mutating func put(_ assignment: HostAssignment, of job: Int) {
        let host = Int(assignment.host)
        let old = jobs[job].assignments[on: host] ?? HostAssignment(host: host)
        var assignment = assignment
        let isOnlyUnready = assignment.reported == .unwell && jobs[job].usesServiceChecks
        assignment.condition = isOnlyUnready ? .up : assignment.reported
        if (assignment.condition == .hopeless) != (old.condition == .hopeless) {
            countFailing(job, on: host, old.condition == .hopeless ? -1 : 1)
        }
        if jobs[job].hasExtras, extras[job]?.successor?.host == host, assignment.reported != .up {
            extras[job]?.successor?.interrupt(at: planned)
        }
        let isCurrent = assignment.isAssigned && assignment.assigned?.revision == jobs[job].revision
        if !assignment.usesCapacity {
            assignment.kind = nil
        } else if assignment.kind == nil || isCurrent {
            assignment.kind = jobs[job].kind
            // After a restore, instances beyond their template's count may run without an assignment.
            if assignment.kind == nil, let family = jobs[job].family,
                let template = families[Int(family)].desired, template.version == assignment.version
            {
                assignment.kind = kind(template.unitSpec, jobs[job].name)
            }
            if !heldBack.isEmpty, let desired = assignment.kind,
                let earlier = heldBack[HeldBackKey(job: job, host: host)]
            {
                assignment.kind = kind(for: kinds[desired].need.including(earlier))
            }
        }
        if assignment.assigned == nil, assignment.condition == nil {
            jobs[job].assignments.remove(host)
        } else {
            jobs[job].assignments.put(assignment)
        }
        if assignment.usesCapacity, !old.usesCapacity {
            machines.hosts[host].jobs.append(Int32(job))
        }
        if old.kind != assignment.kind { recount(job, host, from: old.kind, to: assignment.kind) }
        if !assignment.usesCapacity, old.usesCapacity { leave(job, host) }
    }

    private mutating func leave(_ job: Int, _ host: Int) {
        let last = machines.hosts[host].jobs.count - 1
        let place = machines.hosts[host].jobs.firstIndex(of: Int32(job))!
        machines.hosts[host].jobs.swapAt(place, last)
        machines.hosts[host].jobs.removeLast()
        jobs[job].last = Int32(host)
        if !heldBack.isEmpty { heldBack[HeldBackKey(job: job, host: host)] = nil }
        free(host)
        if jobs[job].hasExtras, extras[job]?.mustLeave == host { stay(job) }
        if let claim = machines.hosts[host].claim { touch(Int(claim)) }
    }

    private mutating func recount(_ job: Int, _ host: Int, from old: Int32?, to new: Int32?) {
        if let new {
            kinds.enter(new)
            count(job, host, new, 1)
            // Whoever gives way to it looks for another place.
            if !kinds[new].replaces.isEmpty {
                for other in machines.hosts[host].jobs where other != job { touch(Int(other)) }
            }
        }
        if let old {
            count(job, host, old, -1)
            kinds.leave(old)
            free(host)
        }
    }

    mutating func count(_ job: Int, _ host: Int, _ kind: Int32, _ sign: Int) {
        machines.capacities[host].add(kinds[kind].weight, sign)
        if let family = jobs[job].family {
            families[Int(family)].hosts.count(host, sign)
            countZone(job, host, sign)
        }
        guard !kinds[kind].isPlain else { return }
        for port in kinds[kind].need.ports { ports[port, default: HostCounts()].count(host, sign) }
        for port in kinds[kind].need.fixedPorts {
            fixedPorts[port, default: HostCounts()].count(host, sign)
        }
        for rule in kinds[kind].need.marks { rules[rule].named.count(host, sign) }
        for rule in kinds[kind].conflicts { rules[rule].minded.count(host, sign) }
        for rule in kinds[kind].replaces { rules[rule].chased.count(host, sign) }
    }

    mutating func countZone(_ job: Int, _ host: Int, _ sign: Int) {
        guard let family = jobs[job].family.map({ Int($0) }), let zoning = families[family].zoning
        else { return }
        let zone = machines.zonings[zoning].zone(of: host)
        while families[family].zones.count <= zone { families[family].zones.append(0) }
        families[family].zones[zone] += Int32(sign)
    }

    mutating func isKept(_ unit: UnitName, on host: Int) -> Bool {
        places[unit.description].flatMap { jobs[Int($0)].assignments[on: host] }?.isAssigned
            ?? false
    }

    /// There is more room than before.
    mutating func free(_ host: Int) {
        freed.set(host, true)
        spreading.hasNewRoom = true
        shortlists.forget()
    }

    // MARK: Who is to be looked at

    mutating func touch(_ job: Int) {
        guard !jobs[job].isDirty, !jobs[job].isForgotten else { return }
        jobs[job].isDirty = true
        if let family = jobs[job].family { spreading.touch(Int(family)) }
        dirty.push(job, priority: jobs[job].kind.map { kinds[$0].need.priority } ?? 0)
    }

    mutating func touchFollowers(of job: Int) {
        guard jobs[job].hasExtras else { return }
        for follower in extras[job]?.followers ?? [] {
            if let kind = jobs[follower].kind { kinds[kind].verdict = nil }
            touch(follower)
        }
    }

    /// Whether some found no place.
    var hasWaiters: Bool { !kinds.full.isEmpty || !loners.isEmpty }

    /// Those that found no place, and of which some may find one now; and all of them now and then while
    /// machines change, so that what is said of them is true.
    mutating func wake(at now: Instant) {
        let isReview = now >= review
        if isReview { review = .never }
        guard !freed.isEmpty || isReview else { return }
        let hosts = freed.members.map { Int($0) }
        freed = HostSet()
        for host in hosts where !machines.hosts[host].cramped.isEmpty {
            for job in machines.hosts[host].cramped { touch(Int(job)) }
            machines.hosts[host].cramped = []
        }
        for job in loners {
            jobs[job].isWaiting = false
            touch(job)
        }
        loners.removeAll(keepingCapacity: true)
        for kind in kinds.full {
            var places = isReview ? Int.max : vacancies(for: kind, among: hosts)
            if places > 0 { kinds[kind].verdict = nil }
            while places > 0, let job = kinds[kind].queue.pop() {
                guard jobs[job].isWaiting, jobs[job].kind == kind else { continue }
                jobs[job].isWaiting = false
                touch(job)
                places -= 1
            }
        }
        kinds.sweep()
    }

    /// For how many of those that wait there is room, as far as can be seen from one machine at a time.
    private mutating func vacancies(for kind: Int32, among hosts: [Int]) -> Int {
        let wanted = max(1, kinds[kind].queue.count)
        var places = 0
        for host in hosts where places < wanted {
            places += min(wanted, vacancies(for: kind, host))
        }
        return places
    }
}

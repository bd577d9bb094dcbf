internal import Base
internal import UnitFiles

/// The disruption budget: tracks the instances of a template that are down by a decision of the
/// scheduler.
///
/// An instance is recorded when it gets a new unit file or is removed from the machine where it
/// runs. The record ends when the instance is up again or the update deadline passes. Rolling
/// updates, drains and preemption all check these records before they take down another instance.
extension Placement {
    /// It is to begin anew by another text, or elsewhere, unless it runs by what is wanted now.
    mutating func turnTag(of job: Int) {
        guard let family = jobs[job].family, jobs[job].target == .running,
            jobs[job].seats.contains(where: { isHere($0) }), !isBack(job)
        else { return }
        families[Int(family)].away.removeAll { $0.job == job }
        // Since when is said by who looks first.
        families[Int(family)].away.append(Absence(job: Int32(job), since: .never))
    }

    /// Whether it has to go on by its text from before, because enough of its siblings are away already.
    mutating func isOnDuty(_ job: Int, on host: Int) -> Bool {
        guard let family = jobs[job].family.map({ Int($0) }), jobs[job].target == .running,
            let seat = jobs[job].seats[on: host], isSettled(seat),
            seat.assigned?.revision != jobs[job].revision, !isBack(job)
        else { return false }
        return !mayBeginAnew(job, in: family)
    }

    /// Whether it may stop to run by another text.
    mutating func mayBeginAnew(_ job: Int, in family: Int) -> Bool {
        lookAtBoard(of: family)
        let update = families[family].wish?.demand.update
        let budget = update.map { max($0.parallel, $0.surge) } ?? 1
        guard families[family].away.count >= budget else { return true }
        // Whose turn it is runs well until it gets its text.
        let away = families[family].away.count { other in
            other.job != job && !jobs[Int(other.job)].seats.contains { isSettled($0) }
        }
        return away < budget
    }

    /// It runs by what it was told to.
    private func isSettled(_ seat: Seat) -> Bool {
        seat.condition == .up && isHere(seat) && seat.assigned?.target == .running
            && seat.assigned?.revision == seat.version
    }

    /// How many of a template's instances are away, but for these.
    mutating func countAbsent(
        of template: UnitName, besides others: [String], at now: Instant
    ) -> Int {
        planned = now
        guard let family = familyPlaces[template.description].map({ Int($0) }) else { return 0 }
        lookAtBoard(of: family)
        let away = families[family].away
        guard !away.isEmpty else { return 0 }
        let others = Set(others.compactMap { places[$0] })
        return away.count { !others.contains($0.job) }
    }

    /// Who is back, or has been away for too long, is counted no more.
    mutating func lookAtBoard(of family: Int) {
        guard !families[family].away.isEmpty else { return }
        let deadline = families[family].wish?.demand.update.deadline ?? Limits.absence
        var away = families[family].away
        away.removeAll { absence in
            let isOver = absence.since != .never && planned.since(absence.since) >= deadline
            return isOver || isBack(Int(absence.job))
        }
        for place in away.indices where away[place].since == .never { away[place].since = planned }
        families[family].away = away
    }

    /// Or nobody can say that it is away because of a decision.
    private func isBack(_ job: Int) -> Bool {
        guard jobs[job].target == .running else { return true }
        var (isLost, isLeft) = (false, false)
        for seat in jobs[job].seats where seat.isKept {
            guard isHere(seat) else {
                isLost = true
                continue
            }
            if isSteady(job, seat) || seat.condition == .hopeless { return true }
            isLeft = true
        }
        return isLost && !isLeft
    }

    private func isHere(_ seat: Seat) -> Bool { machines.hosts[Int(seat.host)].machine != nil }
}

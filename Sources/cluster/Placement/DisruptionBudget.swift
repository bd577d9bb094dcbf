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
    mutating func recordDisruption(of job: Int) {
        guard let family = jobs[job].family, jobs[job].target == .running,
            jobs[job].assignments.contains(where: { isHere($0) }), !isBack(job)
        else { return }
        families[Int(family)].disruptions.removeAll { $0.job == job }
        // Since when is said by who looks first.
        families[Int(family)].disruptions.append(Disruption(job: Int32(job), since: .never))
    }

    /// Counts the deadline from the moment that the instance goes down. It was recorded earlier if it
    /// had to wait, but that record ends at its deadline, or when its machine is lost for a while.
    mutating func restartDeadline(of job: Int) {
        recordDisruption(of: job)
        guard let family = jobs[job].family.map({ Int($0) }),
            let index = families[family].disruptions.lastIndex(where: { $0.job == job })
        else { return }
        families[family].disruptions[index].since = planned
    }

    /// Whether it has to go on by its text from before, because enough of its siblings are away already.
    mutating func mustKeepOldVersion(_ job: Int, on host: Int) -> Bool {
        guard let family = jobs[job].family.map({ Int($0) }), jobs[job].target == .running,
            let assignment = jobs[job].assignments[on: host], isSettled(assignment),
            assignment.assigned?.revision != jobs[job].revision, !isBack(job)
        else { return false }
        return !mayRestart(job, in: family)
    }

    /// Whether it may stop to run by another text.
    mutating func mayRestart(_ job: Int, in family: Int) -> Bool {
        let update = families[family].desired?.unitSpec.update
        let budget = update.map { max($0.parallel, $0.surge) } ?? 1
        // `job` does not count against itself, so a budget for all instances is never exhausted.
        guard families[family].disruptions.count >= budget, families[family].members.count > budget
        else { return true }
        expireDisruptions(of: family)
        // Whose turn it is runs well until it gets its text.
        let away = families[family].disruptions.count { other in
            other.job != job && !jobs[Int(other.job)].assignments.contains { isSettled($0) }
        }
        return away < budget
    }

    /// It runs by what it was told to.
    func isSettled(_ assignment: HostAssignment) -> Bool {
        assignment.condition == .up && isHere(assignment) && assignment.assigned?.target == .running
            && assignment.assigned?.revision == assignment.version
    }

    /// How many of a template's instances are away, but for these.
    mutating func countDisruptions(
        of template: UnitName, besides others: [String], at now: Instant
    ) -> Int {
        planned = now
        guard let family = familyPlaces[template.description].map({ Int($0) }) else { return 0 }
        expireDisruptions(of: family)
        let away = families[family].disruptions
        guard !away.isEmpty else { return 0 }
        let others = Set(others.compactMap { places[$0] })
        return away.count {
            !others.contains($0.job) && !RemainingCopies.keepsOldFile(Int($0.job), in: self)
        }
    }

    /// Who is back, or has been away for too long, is counted no more.
    mutating func expireDisruptions(of family: Int) {
        guard !families[family].disruptions.isEmpty else { return }
        let deadline = families[family].desired?.unitSpec.update.deadline ?? Limits.disruption
        var away = families[family].disruptions
        away.removeAll { disruption in
            let isOver = disruption.since != .never && planned.since(disruption.since) >= deadline
            return isOver || isBack(Int(disruption.job))
        }
        for place in away.indices where away[place].since == .never { away[place].since = planned }
        families[family].disruptions = away
    }

    /// Or nobody can say that it is away because of a decision.
    private func isBack(_ job: Int) -> Bool {
        guard jobs[job].target == .running else { return true }
        var (isLost, isLeft) = (false, false)
        // A copy that runs well on another machine would still go down by a decision.
        let runsWell = jobs[job].assignments.contains { isSettled($0) }
        for assignment in jobs[job].assignments where assignment.isAssigned {
            guard isHere(assignment) else {
                isLost = true
                continue
            }
            if isSteady(job, assignment) { return true }
            if assignment.condition == .hopeless, !runsWell { return true }
            isLeft = true
        }
        return isLost && !isLeft
    }

    private func isHere(_ assignment: HostAssignment) -> Bool {
        machines.hosts[Int(assignment.host)].machine != nil
    }
}

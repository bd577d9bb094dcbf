internal import Base
internal import UnitFiles

/// The running instances of a job, which is a unit that runs to completion.
struct Crew: Equatable, Sendable {
    let name: UnitName
    let demand: Demand
    let edition: Controller.Edition
    /// The numbers of the running instances. A unit that is not a template has the number 1.
    var members: [Int] = []
    /// When the next run is due, in seconds since 1970; nil: not computed yet.
    var next: UInt64?

    /// Nil: the job runs once.
    var schedule: Calendar? { demand.schedule }

    var count: Int { name.isTemplate ? demand.count ?? 0 : 1 }

    func unit(_ number: Int) -> UnitName { name.isTemplate ? name.instance(number) : name }

    /// A change of this value starts a new run. For a scheduled job it excludes the unit file, so a
    /// new file takes effect at the next scheduled run.
    var version: UInt64 {
        schedule == nil ? edition.version : Controller.Edition.version(0, edition.restarts)
    }
}

extension Controller {
    mutating func employ(_ name: UnitName, _ wish: Wish, _ demand: Demand) {
        let id = name.description
        crews[id] = Crew(name: name, demand: demand, edition: wish.edition)
        working.append(id)
        place(name, Controller.wish(demand, wish.edition, nil))
    }

    mutating func work(
        _ id: String, at now: Instant, clock: UInt64, _ decisions: inout [Decision]
    ) {
        guard var crew = crews[id] else { return }
        let old = runs[id]
        var run = run(old, crew, clock: clock)
        if run != old { crew.next = nil }
        if run.ended == 0 { look(crew, &run, clock: clock) }
        if run != old {
            runs[id] = run
            decisions.append(.noteRun(id, run))
        }
        let wanted = run.ended == 0 ? run.next(crew.demand.update.parallel, of: crew.count) : []
        if wanted != crew.members || run.due != old?.due { call(wanted, &crew, run) }
        if run.ended != 0, let schedule = crew.schedule {
            let next = crew.next ?? schedule.next(after: run.due) ?? .max
            crew.next = next
            if next != .max { wake(at: now + .seconds(next > clock ? next - clock : 0)) }
        }
        crews[id] = crew
    }

    /// The run that is under way, or a new one when it is time. What was missed is made up for once.
    private func run(_ old: Run?, _ crew: Crew, clock: UInt64) -> Run {
        guard let schedule = crew.schedule else {
            return old?.version == crew.version ? old! : Run(due: 0, version: crew.version)
        }
        guard let old else {
            return Run(due: clock, version: crew.version, ended: max(1, clock))
        }
        guard old.version == crew.version else { return Run(due: clock, version: crew.version) }
        let next = crew.next ?? schedule.next(after: old.due) ?? .max
        guard old.ended != 0, next <= clock else { return old }
        return Run(due: clock, version: crew.version)
    }

    private func look(_ crew: Crew, _ run: inout Run, clock: UInt64) {
        let version = Edition(crew.edition, again: run.due).version
        for number in run.next(crew.demand.update.parallel, of: crew.count) {
            let seats = placement.standings(of: crew.unit(number)).filter { $0.version == version }
            if seats.contains(where: { $0.condition == .ended }) {
                run.end(number, isWell: true)
            } else if seats.contains(where: { $0.condition == .hopeless }) {
                run.end(number, isWell: false)
            }
        }
        if run.through >= crew.count { run.ended = max(1, clock) }
    }

    private mutating func call(_ wanted: [Int], _ crew: inout Crew, _ run: Run) {
        for number in crew.members where !wanted.contains(number) { dismiss(number, crew) }
        let edition = Edition(crew.edition, again: run.due)
        for number in wanted {
            place(crew.unit(number), Controller.wish(crew.demand, edition, .running))
        }
        crew.members = wanted
    }

    private mutating func dismiss(_ number: Int, _ crew: Crew) {
        let unit = crew.unit(number)
        let idle = Controller.wish(crew.demand, crew.edition, nil)
        place(unit, unit == crew.name ? idle : nil)
    }

    /// It is wanted no more, or otherwise.
    mutating func endCrew(_ id: String) {
        guard let crew = crews.removeValue(forKey: id) else { return }
        working.removeAll { $0 == id }
        for number in crew.members { dismiss(number, crew) }
    }
}

internal import UnitFiles

/// A unit or template with `Ends=`.
struct EndingService: Equatable, Sendable {
    let name: UnitName
    let version: UInt64
    let count: Int

    /// Nil unless the count covers the instance.
    func number(of unit: UnitName) -> Int? {
        guard name.isTemplate else { return 1 }
        return unit.instance.flatMap { Int($0) }.flatMap { $0 >= 1 && $0 <= count ? $0 : nil }
    }
}

/// An exit that the next plan takes in. Its report may be gone by then.
struct ReportedExit: Equatable, Sendable {
    let unit: UnitName
    let machine: String
    let version: UInt64
    let exit: ProcessExit
}

/// Records the end of a service in the store, so that no drain, reboot or leader repeats it.
extension Controller {
    /// Keeps, replaces or drops the unit's run for its new desired state.
    mutating func reviseRun(of name: UnitName, _ desired: DesiredState, _ spec: UnitSpec) {
        let (id, version) = (name.description, desired.edition.version)
        let count = name.isTemplate ? spec.count ?? 0 : 1
        endingServices[id] =
            spec.lifecycle.ending == .never
            ? nil : EndingService(name: name, version: version, count: count)
        var run = runs[id]
        if run?.version != version, desired.earlierRun?.version == version {
            run = desired.earlierRun
        } else if run?.version != version, run?.isService == true || endingServices[id] != nil {
            run = nil
        }
        if let known = run, known.isService, known.through < count { run?.ended = 0 }
        replaceRun(of: name, by: run)
        if run?.isService == true { revisedServices.append(id) }
    }

    mutating func replaceRun(of name: UnitName, by run: Run?) {
        let old = exchange(&runs[name.description], with: run)
        if let old { placement.completions.remove(old, of: name) }
        if let run { Completions.add(run, of: name, to: &placement) }
        if run != old { news.append(.noteRun(name.description, run)) }
    }

    /// The record comes before the release of the unit, which would delete the only other proof.
    mutating func recordEnds(clock: UInt64, _ decisions: inout [Decision]) {
        guard !exits.isEmpty || !revisedServices.isEmpty else { return }
        let earlier = runs
        var changed = exchange(&revisedServices, with: [])
        for exit in exchange(&exits, with: []) {
            if let id = record(exit, clock: clock) { changed.append(id) }
        }
        for id in Set(changed).sorted() {
            // A smaller count may leave only instances that have ended.
            closeRun(of: id, at: clock)
            if runs[id] != earlier[id] { decisions.append(.noteRun(id, runs[id])) }
        }
    }

    /// Returns the name of the run that has taken the exit.
    private mutating func record(_ report: ReportedExit, clock: UInt64) -> String? {
        let (unit, code) = (report.unit, report.exit.code)
        let id = (desiredStates[unit.description] == nil ? unit.template ?? unit : unit).description
        guard let service = endingServices[id], service.version == report.version,
            let number = service.number(of: unit)
        else { return nil }
        let attempt = Run.Attempt(
            instance: number, machine: report.machine,
            reason: code == 0 ? "" : "exited with status \(code)", exitCode: code)
        runs[id, default: Run(due: 0, version: service.version, isService: true)]
            .end(attempt, isWell: code == 0)
        closeRun(of: id, at: min(clock, report.exit.time))
        Completions.add(unit, service.version, to: &placement)
        return id
    }

    private mutating func closeRun(of id: String, at time: UInt64) {
        guard let run = runs[id], let service = endingServices[id], run.ended == 0,
            run.through >= service.count
        else { return }
        runs[id]?.ended = max(1, time)
    }

    /// What an instance that has ended means to its rolling update; nil if it has not ended.
    func endState(of unit: UnitName, in id: String) -> RollingUpdate.InstanceState? {
        guard let number = endingServices[id]?.number(of: unit), let run = runs[id],
            run.hasEnded(number)
        else { return nil }
        let reason = run.attempts.first { $0.instance == number }?.reason
        return run.failed.contains(number) ? .failed(reason ?? "has failed") : .gone
    }
}

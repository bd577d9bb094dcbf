package import UnitFiles

/// How the process of a unit has exited, as its machine reports it.
package struct ProcessExit: Equatable, Sendable {
    let code: Int32
    /// In seconds since 1970.
    let time: UInt64

    package init(code: Int32, time: UInt64) { (self.code, self.time) = (code, time) }
}

/// The instances of services with `Ends=` that have ended. They are placed nowhere.
package struct Completions: Equatable, Sendable {
    /// By instance, the version that has ended.
    private var versions: [String: UInt64] = [:]

    func covers(_ unit: UnitName, _ version: UInt64) -> Bool {
        !versions.isEmpty && versions[unit.description] == version
    }

    /// A unit that has ended ties those that name it in `MachineOf=` to no machine.
    func contains(_ unit: UnitName) -> Bool {
        !versions.isEmpty && versions[unit.description] != nil
    }

    /// Takes the instances that have ended in this run off their machines.
    package static func add(_ run: Run, of owner: UnitName, to placement: inout Placement) {
        for unit in run.endedUnits(of: owner) { add(unit, run.version, to: &placement) }
    }

    static func add(_ unit: UnitName, _ version: UInt64, to placement: inout Placement) {
        placement.completions.versions[unit.description] = version
        guard let job = placement.places[unit.description].map({ Int($0) }),
            placement.jobs[job].version == version, placement.jobs[job].target != nil
        else { return }
        placement.jobs[job].target = nil
        placement.touch(job)
    }

    mutating func remove(_ run: Run, of owner: UnitName) {
        for unit in run.endedUnits(of: owner) { versions[unit.description] = nil }
    }
}

extension Run {
    fileprivate func endedUnits(of owner: UnitName) -> [UnitName] {
        guard isService else { return [] }
        let numbers = Array(1..<(min(through, UnitFiles.Limits.count) + 1)) + beyond
        return numbers.map { owner.isTemplate ? owner.instance($0) : owner }
    }
}

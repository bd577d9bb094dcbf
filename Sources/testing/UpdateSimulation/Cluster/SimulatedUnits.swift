internal import Base
internal import ClusterModel
internal import Placement
internal import Records
internal import Wire

/// A machine's scheduler and discovery: they run its assignments, and report on them.
struct SimulatedUnits {
    private struct Run {
        var since: UInt64
        /// The seconds until it passes its check.
        var startup: UInt64
        var report: UnitReport?
    }

    private var runs: [String: Run] = [:]
    /// The units that pass their checks.
    private(set) var healthy: Set<String> = []

    /// The seconds for which `exitsLater` runs.
    private static let lifetime: UInt64 = 25

    /// A power cut ends all units, and the records on the machine's lease.
    mutating func stopAll() { (runs, healthy) = ([:], []) }

    /// A change of the cloud-config restarts them.
    mutating func restartAll(at time: UInt64) {
        for unit in runs.keys { runs[unit]?.since = time }
    }

    /// `share` passes the state on before a unit stops, for the checks.
    mutating func tick(
        on machine: SimulatedMachine, _ assignments: [(unit: String, Assignment)],
        share: (SimulatedUnits) -> Void
    ) {
        let world = machine.world
        for (unit, assignment) in assignments {
            let application = world.application(of: unit)
            guard assignment.target == .running else {
                share(self)
                if machine.isOnline, world.hasStore { stop(unit, application, on: machine) }
                continue
            }
            var run =
                runs[unit]
                ?? Run(
                    since: world.time,
                    startup: 1 + world.generator.below(application.service == "web" ? 12 : 3))
            if runs[unit] == nil, world.hasBegun, application.service == "web" {
                world.report.unitStarts += 1
            }
            var report = state(of: run, application, on: machine)
            report.hash = assignment.edition.hash
            report.since = run.report?.since ?? 0
            if report != run.report { report.since = world.now.nanoseconds }
            if report.passesChecks { healthy.insert(unit) } else { healthy.remove(unit) }
            if machine.isOnline, world.hasStore, report != run.report || !machine.isRegistered {
                run.report = report
                publish(report, of: unit, application, on: machine)
            }
            runs[unit] = run
        }
    }

    private func state(
        of run: Run, _ application: SimulatedApplication, on machine: SimulatedMachine
    ) -> UnitReport {
        let (world, age) = (machine.world, machine.world.time - run.since)
        var report = UnitReport(active: "active", sub: "running", health: .unproven)
        let lacksDependency = application.needs.map { !world.hasHealthyInstance(of: $0) } ?? false
        switch world.failure(of: application, on: machine) {
        case nil: if age >= run.startup, !lacksDependency { report.health = .well }
        case .neverPassesItsCheck: break
        case .exitsAtOnce:
            report.automaticRestarts = UInt32((age + 1) / 2)
            if age % 2 == 1 { (report.active, report.sub) = ("activating", "auto-restart") }
        case .exitsLater:
            report.automaticRestarts = UInt32((age + 1) / SimulatedUnits.lifetime)
            let phase = age % SimulatedUnits.lifetime
            if phase >= run.startup { report.health = .well }
            if phase == SimulatedUnits.lifetime - 1 {
                (report.active, report.sub) = ("activating", "auto-restart")
            }
        }
        if report.automaticRestarts >= 3 {
            (report.crashLoopSince, report.hopeless) = (run.since * 1_000_000_000, true)
        }
        return report
    }

    private func publish(
        _ report: UnitReport?, of unit: String, _ application: SimulatedApplication,
        on machine: SimulatedMachine
    ) {
        let world = machine.world
        world.cluster.apply(.report(of: unit, on: machine.name, report))
        var instance = Instance(service: application.service, machine: machine.name, unit: unit)
        instance.minimum = UInt32(application.minimum)
        instance.condition = report?.passesChecks == true ? .healthy : .starting
        // A check that has passed and fails now is failing.
        if report?.passesChecks == false, runs[unit]?.report?.passesChecks == true {
            (instance.condition, instance.since) = (.failing, world.now.nanoseconds)
        }
        let key =
            SystemKeys.services + Array("\(application.service)/\(machine.name)/\(unit)/80".utf8)
        world.cluster.apply(key, report?.active == "active" ? instance.encoded : nil)
    }

    private mutating func stop(
        _ unit: String, _ application: SimulatedApplication, on machine: SimulatedMachine
    ) {
        if healthy.contains(unit) { machine.world.checkStop(of: unit, on: machine) }
        (runs[unit], _) = (nil, healthy.remove(unit))
        publish(nil, of: unit, application, on: machine)
        machine.world.cluster.apply(.assignment(of: unit, on: machine.name, nil))
    }

    /// Deletes what was on the lease of a machine that is offline.
    func expire(_ units: [String], on machine: SimulatedMachine) {
        for unit in units {
            publish(nil, of: unit, machine.world.application(of: unit), on: machine)
        }
    }
}

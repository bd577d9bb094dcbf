package import Base
package import ClusterModel
package import UpdateEngine
package import Wire

/// How a machine does on a release, apart from its applications.
package enum Behaviour { case good, unhealthy, panics }
package enum Firmware: CaseIterable { case uefi, bios, changing }

/// The world around a `SimulatedUpdater`: this simulation's, or that of `ClusterSimulation`.
package protocol UpdateEnvironment: AnyObject {
    var scenario: UpdateSimulation.Scenario { get }
    var firmware: Firmware { get }
    var bug: PlantedBug? { get }
    var policy: UpdatePolicy { get }
    var members: [String] { get }
    var generator: SeededGenerator { get set }
    var report: UpdateSimulation.Report { get set }
    var now: Instant { get }
    /// Seconds on the wall clock.
    var time: UInt64 { get }
    /// The release that the source has.
    var offered: Int { get }
    /// How long the next power cut lasts.
    var downtime: Instant.Span { get }

    func behaviour(of release: Int, on machine: String) -> Behaviour
    func happens(perMillion parts: UInt64) -> Bool
    func bootsByBIOS() -> Bool
    func mayCutPower() throws(Interruption)
    func fail(_ reason: String)

    /// Nil while the machine cannot read the store.
    func cluster(seenBy machine: String) -> ClusterView?
    func isOnline(_ machine: String) -> Bool
    func survey(for machine: String) -> RebootSurvey
    func publish(_ record: UpdateRecord, of machine: String)
    /// A record that the machine has already stays as it is.
    func requestLock(_ record: RebootRecord, for machine: String)
    func releaseLock(of machine: String)
    func startPatchJob(on machine: String)

    func willReboot(_ machine: String)
    func didPowerOff(_ machine: String)
    func didBoot(_ machine: String, release: Int)
}

extension UpdateEnvironment {
    package func startPatchJob(on machine: String) {
        fail("\(machine) starts a job, and patches are off")
    }
}

extension RebootSurvey {
    /// What martlet-update reads before a reboot. The view needs its `store`.
    package init(of machine: String, in view: ClusterView, hasData: (String) -> Bool) {
        self.init()
        voters = view.store?.voters(on: view.machines) ?? []
        lock = view.rebootLocks[machine]
        instances = view.instances.values.sorted { ($0.unit, $0.machine) < ($1.unit, $1.machine) }
        for (unit, places) in view.locations {
            assignments[unit] = places.first { $0.machine == machine }?.assignment?.target
        }
        unitsWithData = Set(assignments.keys.filter(hasData))
    }
}

extension World: UpdateEnvironment {
    func cluster(seenBy name: String) -> ClusterView? { hasStore && isOnline(name) ? cluster : nil }
    func isOnline(_ name: String) -> Bool { machine(name).isOnline }
    func publish(_ record: UpdateRecord, of name: String) { cluster.updateRecords[name] = record }

    func requestLock(_ record: RebootRecord, for name: String) {
        cluster.rebootLocks[name] = cluster.rebootLocks[name] ?? record
    }

    func releaseLock(of name: String) { cluster.rebootLocks[name] = nil }
    func willReboot(_ name: String) { checkReboot(of: machine(name)) }
    func didPowerOff(_ name: String) { machine(name).stopWorkloads() }

    func didBoot(_ name: String, release: Int) {
        if machine(name).change == 2, scenario != .machine { touched(.release, name) }
    }
}

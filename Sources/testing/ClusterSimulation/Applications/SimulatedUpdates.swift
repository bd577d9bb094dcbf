import Base
import ClusterModel
import Simulation
import UpdateEngine
import UpdateSimulation
import Wire

/// The new release and the new cloud-config, and the cluster as each machine's updater sees it.
///
/// Every release boots here, and no disk fails. `UpdateSimulation` has those faults.
final class SimulatedUpdates: UpdateEnvironment {
    struct Breakage {
        let change: RolloutKind
        let victim: Role
        let defect: Defect
    }

    private unowned let trial: ApplicationTrial
    private(set) var breakages: [Breakage] = []
    private(set) var policy = UpdatePolicy()
    let (scenario, firmware) = (UpdateSimulation.Scenario.rollout, Firmware.uefi)
    let bug: PlantedBug? = nil
    let downtime = Instant.Span.zero
    let members: [String]
    var generator: SeededGenerator
    var report = UpdateSimulation.Report()
    var offered = 1

    private var world: World { trial.world }
    var now: Instant { Instant(nanoseconds: world.now.nanoseconds) }
    var time: UInt64 { world.clock }

    init(_ trial: ApplicationTrial) {
        self.trial = trial
        members = trial.members.map(\.name)
        generator = SeededGenerator(seed: trial.generator.next(), name: "updates")
        (policy.hasSource, policy.checkInterval) = (true, .seconds(30))
        if trial.bug == .unjudgedUpdates { policy.strategy = .reboot }
        for change in RolloutKind.allCases where generator.once(in: 3) {
            let victim = generator.pick(trial.project.servers)
            let defects = Defect.allCases.filter { victim.hasCheck || $0 != .failsItsCheck }
            breakages.append(
                Breakage(change: change, victim: victim, defect: generator.pick(defects)))
            world.note("the new \(change) breaks '\(victim)': \(breakages.last!.defect)")
        }
    }

    func behaviour(of release: Int, on machine: String) -> Behaviour { .good }
    func happens(perMillion parts: UInt64) -> Bool { false }
    func bootsByBIOS() -> Bool { false }
    func mayCutPower() {}
    func fail(_ reason: String) { world.fail(reason) }

    func cluster(seenBy name: String) -> ClusterView? {
        trial.host(name).hasStore ? trial.view : nil
    }
    func isOnline(_ name: String) -> Bool { world.node(name).isConnected }

    func survey(for name: String) -> RebootSurvey {
        RebootSurvey(of: name, in: trial.surveyedView) { $0 == world.database.unit }
    }

    func publish(_ record: UpdateRecord, of name: String) {
        world.note("\(name): the updater is '\(record.progress)'")
        world.commit([.put(SystemKeys.updateRecords + name.utf8, record.encoded)])
    }

    func requestLock(_ record: RebootRecord, for name: String) {
        guard trial.view.rebootLocks[name] == nil else { return }
        world.commit([.put(SystemKeys.reboots + name.utf8, record.encoded)])
    }

    func releaseLock(of name: String) { world.commit([.delete(SystemKeys.reboots + name.utf8)]) }
    func willReboot(_ name: String) { world.note("\(name): reboots") }
    func didPowerOff(_ name: String) { trial.host(name).reboot() }
    func didBoot(_ name: String, release: Int) { world.note("\(name): runs release \(release)") }
}

internal import Base
internal import BootSlots
internal import ClusterModel
internal import Placement
internal import UpdateEngine
internal import Wire

/// The machines, the store, the scheduler and the operator, in steps of one second.
final class World {
    enum Behaviour { case good, unhealthy, panics }

    private static let lastRelease = 5
    /// Seconds with faults, and seconds after them in which the update must end.
    private static let (faultTime, calmTime): (UInt64, UInt64) = (400, 2_000)

    let scenario: UpdateSimulation.Scenario
    let bug: PlantedBug?
    let members: [String]
    var generator: SeededGenerator
    var report = UpdateSimulation.Report()
    var cluster = ClusterView()
    private(set) var policy = UpdatePolicy()
    private(set) var machines: [SimulatedMachine] = []
    private(set) var time: UInt64 = 0
    private(set) var offered = 2
    private var behaviours: [Behaviour] = []
    /// The machine on which a bad release fails; nil for all.
    private var fragile: String?
    private var bootedBy: Set<String> = []
    private var locks = RebootLocks()
    private let cutRate: UInt64

    init(_ scenario: UpdateSimulation.Scenario, seed: UInt64, bug: PlantedBug?) {
        self.scenario = scenario
        self.bug = bug
        generator = SeededGenerator(seed: seed, name: "updates")
        let names = scenario == .machine ? ["m1"] : ["w1", "w2", "m1", "m2", "m3"]
        members = names.filter { $0.hasPrefix("m") }
        cutRate = scenario == .machine ? 20_000 + generator.below(200_000) : generator.below(30_000)
        machines = names.map { SimulatedMachine($0, self) }
        behaviours =
            [.good, .good]
            + (2...Self.lastRelease).map { _ in
                [.good, .good, .unhealthy, .panics][Int(generator.below(4))]
            }
        policy.checkInterval = .seconds(2)
        policy.hasSource = scenario == .machine
        policy.strategy = generator.below(2) == 0 ? .cluster : .reboot
        guard scenario == .rollout else { return }
        if generator.below(2) == 0 { fragile = names[Int(generator.below(5))] }
        machines[4].bundles = [CachedBundle(version: "2", content: "2")]
        cluster.releaseRollout = ReleaseRollout(
            attempt: 1, version: "2", content: "2",
            machines: names.map { RolloutMachine(name: $0, previous: "1") }, rebootSeconds: 30)
    }

    var now: Instant { .zero + .seconds(time) }
    var hasStore: Bool {
        machines.count { members.contains($0.name) && $0.isHealthy } > members.count / 2
    }
    var downtime: Instant.Span { .seconds(scenario == .machine ? 1 : 1 + generator.below(60)) }

    func behaviour(of release: Int, on machine: String) -> Behaviour {
        fragile ?? machine == machine ? behaviours[release] : .good
    }
    func happens(perMillion parts: UInt64) -> Bool {
        time < Self.faultTime && generator.happens(perMillion: parts)
    }
    func mayCutPower() throws(Interruption) { if happens(perMillion: cutRate) { throw .powerCut } }
    func fail(_ reason: String) { report.violation = report.violation ?? "at \(time) s: \(reason)" }

    func run() {
        // The operator has seen every machine's record before the rollout begins.
        for machine in machines {
            cluster.updateRecords[machine.name] = UpdateRecord(version: "1", confirmed: true)
        }
        while report.violation == nil, !isOver {
            time += 1
            for machine in machines {
                machine.tick()
                cluster.machines[machine.name] = machine.agent.map { _ in MachineRecord() }
            }
            if hasStore { schedule() }
            operate()
            if time > Self.faultTime + Self.calmTime { fail("the update does not end: \(state)") }
        }
        guard scenario == .rollout, let rollout = cluster.releaseRollout else { return }
        if machines.contains(where: { $0.release != (rollout.rollingBack ? 1 : 2) }) {
            fail("the versions differ: \(state)")
        }
        if behaviours[2] != .good, !rollout.rollingBack {
            fail("a bad release was not rolled back")
        }
    }

    private var state: String {
        let lines = machines.map {
            "\($0.name) runs \($0.release) and is '\($0.agent?.progress ?? "off")'"
        }
        return (lines + (cluster.releaseRollout.map { [$0.summary(in: cluster)] } ?? [])).joined(
            separator: "; ")
    }

    private var isSettled: Bool {
        cluster.rebootLocks.isEmpty
            && machines.allSatisfy {
                $0.agent != nil && !$0.table.isTrialBoot && $0.table.next == $0.running
            }
    }

    private var hasOfferEnded: Bool {
        machines[0].release == offered || machines[0].journal.rejected.contains("\(offered)")
    }

    private var isOver: Bool {
        (scenario == .machine
            ? offered == Self.lastRelease && hasOfferEnded : cluster.activeRollout == nil)
            && isSettled
    }

    /// A drain takes a random time.
    private func schedule() {
        for machine in machines {
            locks.set(machine.name, zone: machine.name)
            let request = cluster.rebootLocks[machine.name].map {
                RebootLocks.Request(asked: $0.asked, granted: $0.granted, isExclusive: $0.exclusive)
            }
            _ = locks.set(request, of: machine.name)
        }
        _ = locks.grantLocks(at: now)
        for name in locks.draining where generator.below(2) == 0 {
            cluster.rebootLocks[name]?.granted = time * 1_000_000_000
        }
        if let next = RolloutController.advance(cluster, at: time) { cluster.releaseRollout = next }
    }

    private func operate() {
        if scenario == .machine, offered < Self.lastRelease,
            hasOfferEnded || generator.below(100) == 0
        {
            offered += 1
        }
        guard hasStore, let phase = cluster.activeRollout?.phase else { return }
        if phase == .running {
            if happens(perMillion: 10_000) { cluster.releaseRollout?.phase = .paused }
        } else if generator.below(10) == 0 {
            cluster.releaseRollout?.resume(skipping: [], at: now)
        }
    }

    func survey(for machine: String) -> RebootSurvey {
        var survey = RebootSurvey()
        survey.voters = machines.filter { members.contains($0.name) }.map {
            RebootSurvey.Voter(machine: $0.name, isHealthy: $0.isHealthy)
        }
        survey.lock = cluster.rebootLocks[machine]
        return survey
    }

    func checkReboot(of machine: String) {
        guard scenario == .rollout else { return }
        if cluster.lockHolders != [machine] {
            fail("\(machine) reboots, and the lock is with \(cluster.lockHolders)")
        }
        if members.contains(machine),
            machines.contains(where: { members.contains($0.name) && !$0.isHealthy })
        {
            fail("the reboot of \(machine) costs the quorum")
        }
    }

    func booted(_ release: Int, on machine: String) {
        guard scenario == .rollout, release == 2, behaviours[2] != .good, fragile == nil else {
            return
        }
        if bootedBy.insert(machine).inserted, bootedBy.count > 1 {
            fail("a bad release has reached \(bootedBy.sorted())")
        }
    }
}

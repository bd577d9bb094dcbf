internal import Base
internal import BootSlots
internal import ClusterModel
internal import Problems
internal import RolloutEngine
internal import UnitFiles
internal import UpdateEngine
internal import Wire

/// The machines, the store, the scheduler and the operator, in steps of one second.
final class World {
    private static let lastRelease = 5
    /// From this many machines, rollouts use the default size of waves.
    static let largeCluster = 30
    /// Seconds: for the applications to start, with faults, and after them for the update to end.
    static let (startTime, faultTime, calmTime): (UInt64, UInt64, UInt64) = (
        40, 400, 20_000
    )

    let scenario: UpdateSimulation.Scenario
    let firmware: Firmware
    let bug: PlantedBug?
    let rolloutBug: RolloutBug?
    private let isCalm: Bool
    let names: [String]
    let members: [String]
    var generator: SeededGenerator
    var report = UpdateSimulation.Report()
    var cluster = ClusterView()
    var inputs = RolloutInputs()
    var clusterID: UInt64 = 1
    /// Nil until one is elected.
    var scheduler: SimulatedScheduler?
    private(set) var policy = UpdateEngine::UpdatePolicy()
    private(set) var machines: [SimulatedMachine] = []
    private(set) var applications: [SimulatedApplication] = []
    private(set) var units: [UnitName] = []
    private(set) var time: UInt64 = 0
    var offered = 2
    /// When the source stops offering release 2.
    var offerEnd: UInt64?
    var patchJob: SimulatedPatchJob?
    /// For each version that the cluster has built, what `offered` was.
    var builds: [String: Int] = [:]
    private(set) var hasStore = true
    private(set) var kinds: [RolloutKind] = []
    /// Whether the operator pauses and restores, and whether that or a joining machine has happened.
    private(set) var isMeddled = false
    var hasInterference = false
    /// The store was restored, and the operator has not resumed the rollout.
    var isRestored = false
    var lastBackup: Backup?
    var lastFault: UInt64?
    var touchedMachines: [RolloutKind: Set<String>] = [:]
    var silentSteps = 0

    private var byName: [String: SimulatedMachine] = [:]
    private var behaviours: [Behaviour] = []
    /// The application that release 2 or the new cloud-config breaks, and how.
    private var victim = (service: "web", failure: SimulatedApplication.Failure.exitsAtOnce)
    private var breaksApplication = false
    private var configEffect = SimulatedProvisioning.Effect.nothing
    /// The machine on which a bad change fails; nil for all.
    private var fragile: String?
    private var cutRate: UInt64 = 0
    private var stallRate: UInt64 = 0
    /// The services that had a healthy instance in the last second.
    private var available: Set<String> = []

    init(_ scenario: UpdateSimulation.Scenario, seed: UInt64, _ options: UpdateSimulation.Options) {
        (self.scenario, bug, rolloutBug) = (scenario, options.bug, options.rolloutBug)
        isCalm = options.isCalm
        firmware = Firmware.allCases[Int(seed % 3)]
        generator = SeededGenerator(seed: seed, name: "updates")
        let isAlone = scenario == .machine || scenario.isAutomatic && seed % 4 == 0
        let drawn = isAlone ? 1 : 5 + Int(generator.below(scenario.isAutomatic ? 2 : 8))
        let count = scenario == .machine ? 1 : options.machines ?? drawn
        let members = (1...min(count, 3)).map { "m\($0)" }
        (self.members, names) = (
            members, (0..<count - members.count).map { "w\($0 + 1)" } + members
        )
        machines = names.map { SimulatedMachine($0, in: self) }
        byName = Dictionary(uniqueKeysWithValues: zip(names, machines))
        behaviours =
            [.good, .good]
            + (2...Self.lastRelease).map { _ in
                [.good, .good, .unhealthy, .panics][Int(generator.below(4))]
            }
        policy.checkInterval = .seconds(2)
        policy.hasSource = scenario == .machine
        policy.strategy = generator.below(2) == 0 ? .cluster : .reboot
        if scenario == .machine {
            cutRate = 20_000 + generator.below(200_000)
        } else {
            setUpCluster()
        }
        if scenario.isAutomatic { setUpSource() }
    }

    /// The operator rolls out a harmless cloud-config at most.
    private func setUpSource() {
        (policy.hasSource, policy.strategy) = (scenario == .automatic, .cluster)
        (policy.checkInterval, policy.patchInterval) = (.seconds(20), .seconds(20))
        if scenario == .patches { setUpPatches() }
        (offered, behaviours[3], configEffect) = (1, .good, .nothing)
        kinds.removeAll { $0 == .release }
        if names.count == 1 { fragile = nil }
    }

    private func setUpCluster() {
        applications = SimulatedApplication.all(machines: names.count, &generator)
        units = applications.flatMap(\.units)
        for application in applications {
            cluster.apply(
                .unit(
                    application.name.description,
                    DesiredUnitRecord(text: application.text, target: .launched)))
        }
        cluster.volumes = []
        (behaviours[2], kinds) = (.good, [.release])
        guard !isCalm else { return }
        kinds = [[.release], [.release], [.config], [.config, .release]][Int(generator.below(4))]
        if kinds.contains(.release) {
            behaviours[2] =
                [.good, .good, .good, .good, .unhealthy, .panics][Int(generator.below(6))]
            breaksApplication = behaviours[2] == .good && generator.below(2) == 0
        }
        if kinds.contains(.config), generator.below(3) > 0 {
            configEffect = SimulatedProvisioning.Effect.allCases.randomElement(using: &generator)!
        }
        victim = (
            ["web", "web", "db", "proxy", "fast"].randomElement(using: &generator)!,
            SimulatedApplication.Failure.allCases.randomElement(using: &generator)!
        )
        if generator.below(3) == 0, victim.failure != .exitsLater {
            fragile = names.randomElement(using: &generator)
        }
        if generator.below(2) == 0 { cutRate = generator.below(150_000) / UInt64(names.count) }
        stallRate = generator.below(4) == 0 ? 20_000 : 0
        isMeddled = generator.below(3) == 0
    }

    var now: Instant { .zero + .seconds(time) }
    var hasBegun: Bool { scenario == .machine || time >= Self.startTime }
    var downtime: Instant.Span { .seconds(scenario == .machine ? 1 : 1 + generator.below(60)) }

    func machine(_ name: String) -> SimulatedMachine { byName[name]! }
    func application(of unit: String) -> SimulatedApplication {
        applications.first { unit.utf8.starts(with: $0.service.utf8) }!
    }
    func healthyInstances(of service: String) -> Int {
        machines.reduce(0) { $0 + $1.units.healthy.count { $0.utf8.starts(with: service.utf8) } }
    }
    func hasHealthyInstance(of service: String) -> Bool { available.contains(service) }

    // MARK: What is wrong with the changes

    func behaviour(of release: Int, on machine: String) -> Behaviour {
        let change = scenario == .patches ? builds["1-0.\(release - 1)"] ?? 1 : release
        return fragile ?? machine == machine ? behaviours[change] : .good
    }

    func configEffect(on machine: String) -> SimulatedProvisioning.Effect {
        fragile ?? machine == machine ? configEffect : .nothing
    }

    func isBroken(
        _ application: SimulatedApplication, by kind: RolloutKind, on machine: SimulatedMachine
    ) -> Bool {
        guard application.service == victim.service, fragile ?? machine.name == machine.name else {
            return false
        }
        return kind == .release
            ? breaksApplication && machine.change == 2
            : configEffect == .breaksApplication && machine.config.generation == 2
    }

    func failure(of application: SimulatedApplication, on machine: SimulatedMachine)
        -> SimulatedApplication.Failure?
    {
        if application.service == "broken" { return .exitsAtOnce }
        return RolloutKind.allCases.contains { isBroken(application, by: $0, on: machine) }
            ? victim.failure : nil
    }

    /// No successor of such a unit can be relied on.
    func exitsLater(_ unit: String) -> Bool {
        hasBreakage && victim.failure == .exitsLater
            && application(of: unit).service == victim.service
    }

    var hasBreakage: Bool {
        behaviours[2] != .good || breaksApplication || configEffect != .nothing
    }

    /// Whether the first canary must show it. The database and the labelled unit may run elsewhere.
    func isBadEverywhere(_ kind: RolloutKind) -> Bool {
        let showsAnywhere =
            ["web", "proxy"].contains(victim.service) || victim.service == "db" && names.count == 1
        guard fragile == nil else { return false }
        return kind == .release
            ? behaviours[2] != .good || breaksApplication && showsAnywhere
            : configEffect != .nothing && (configEffect != .breaksApplication || showsAnywhere)
    }

    // MARK: Faults

    func happens(perMillion parts: UInt64) -> Bool {
        !isCalm && (scenario == .machine || time > Self.startTime) && time < Self.faultTime
            && generator.happens(perMillion: parts)
    }

    func bootsByBIOS() -> Bool {
        firmware == .changing ? generator.below(2) == 0 : firmware == .bios
    }

    func mayCutPower() throws(Interruption) {
        guard happens(perMillion: cutRate) else { return }
        lastFault = time
        throw .powerCut
    }

    private func mayStallMember() {
        guard happens(perMillion: stallRate) else { return }
        machine(members.randomElement(using: &generator)!).stallEnd = time + generator.below(120)
        lastFault = time
    }

    func fail(_ reason: String) { report.violation = report.violation ?? "at \(time) s: \(reason)" }

    // MARK: The run

    func run(trace: ((String) -> Void)?) {
        var traced = ""
        while report.violation == nil, !isOver, !awaitsRepair {
            time += 1
            step()
            if let trace, state != exchange(&traced, with: state) { trace("\(time): \(state)") }
            if time > Self.faultTime + Self.calmTime { fail("the update does not end: \(state)") }
        }
        report.seconds = time
        report.units = applications.first?.count ?? 0
        if report.violation == nil, isOver { checkEnd() }
    }

    private func step() {
        mayStallMember()
        hasStore = members.count { machine($0).votes } > members.count / 2
        // Without a quorum, no decision can be taken back.
        if !hasStore, lastFault != nil { lastFault = time }
        if hasStore {
            if scheduler == nil || happens(perMillion: 3_000) {
                scheduler = SimulatedScheduler(seed: generator.next())
                inputs.watch(nil, at: time)
            }
            var leader = scheduler.take()
            leader?.tick(in: self)
            scheduler = leader
        } else {
            inputs.watch(nil, at: time)
        }
        var assignments: [String: [(unit: String, Assignment)]] = [:]
        for unit in units.map(\.description) {
            for place in cluster.locations[unit] ?? [] {
                if let assignment = place.assignment {
                    assignments[place.machine, default: []].append((unit, assignment))
                }
            }
        }
        let wave = Set(
            (cluster.activeRollout?.machines ?? []).filter {
                [.preparing, .changing].contains($0.stage)
            }.map(\.name))
        for (index, machine) in machines.enumerated() {
            // In a large cluster, a machine that has nothing to do looks at the store less often.
            let isAwake =
                names.count < World.largeCluster || wave.contains(machine.name)
                || (Int(time) + index) % 10 == 0
            machine.tick(assignments[machine.name] ?? [], isAwake: isAwake)
        }
        available = Set(
            applications.map(\.service).filter { $0 == "db" && healthyInstances(of: $0) > 0 })
        runPatchJob()
        operate()
    }

    private func operate() {
        if scenario.isAutomatic { operateSource() }
        guard scenario == .machine else {
            return time == Self.startTime ? beginRollouts() : operateRollouts()
        }
        operateRollouts()
        if machines[0].hasGivenUpRebooting { machines[0].requestReboot() }
        if offered < Self.lastRelease, hasOfferEnded || generator.below(100) == 0 { offered += 1 }
    }

    var state: String {
        let lines = machines.filter { $0.agent?.progress != "" }.prefix(12).map {
            "\($0.name) runs \($0.version) and is '\($0.agent?.progress ?? "off")'"
        }
        let rollouts = RolloutKind.allCases.compactMap { kind in
            cluster[kind].map {
                "\(kind): \($0.summary(in: cluster))" + ($0.rollingBack ? " [\($0.cause)]" : "")
            }
        }
        return (rollouts + lines).joined(separator: "; ")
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

    /// A restore has made the cluster forget a canary of the bad release, and health says that no
    /// rollout can begin while that is broken.
    private var awaitsRepair: Bool {
        time > Self.faultTime && report.restores > 0 && cluster.activeRollout?.isPlanning == true
            && machines.contains { machine in
                applications.contains { isBroken($0, by: .release, on: machine) }
            }
            && cluster.problems(at: now).contains { $0.kind == .rolloutBlocked }
    }

    private var isOver: Bool {
        (scenario == .machine
            ? offered == Self.lastRelease && hasOfferEnded
            : hasBegun && RolloutKind.allCases.allSatisfy { cluster.active($0) == nil })
            && (!scenario.isAutomatic || offered == 3 && hasDealtWithOffer) && isSettled
    }

    func survey(for machine: String) -> RebootSurvey {
        var view = cluster
        view.store = storeReport
        var survey = RebootSurvey(of: machine, in: view) { $0.hasPrefix("db") }
        if rolloutBug == .minimumsIgnored {
            survey.instances = survey.instances.map(RolloutBug.withoutMinimum)
        }
        return survey
    }
}

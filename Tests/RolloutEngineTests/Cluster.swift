import Base
import ClusterModel
import RolloutEngine
import Wire

/// Three members, of which m1 leads, and some workers at version 1. The first worker has downloaded
/// version 2.
struct Cluster {
    var view = ClusterView()
    var inputs = RolloutInputs()
    var options = RolloutPlan.Options()
    var unreachable: [String: String] = [:]
    /// In seconds since 1970.
    var time: UInt64 = 1_000
    var kind = RolloutKind.release
    var config = ConfigChange(jobSeconds: 10, confirmationSeconds: 60, selector: "all")

    init(workers: [String] = ["w"]) {
        for name in ["m1", "m2", "m3"] + workers { add(name) }
        elect(1)
        view.volumes = []
        download("abc", on: workers[0])
    }

    mutating func elect(_ leader: UInt64) {
        view.store = StoreReport(
            (1...3).map { (id: UInt64) in
                var status = StatusResponse(header: ResponseHeader(clusterID: 1), name: "m\(id)")
                (status.role, status.leaderID) = (id == leader ? .leader : .follower, leader)
                var member = StoreReport.Member(
                    id: id, name: "m\(id)", response: .status(status, at: ""))
                (member.peerAddress, member.clientAddresses) = ("m\(id):2380", ["m\(id):2390"])
                return member
            })
    }

    var now: Instant { .zero + .seconds(time) }
    var rollout: ReleaseRollout { view[kind]! }

    mutating func add(_ name: String, zone: String = "") {
        var machine = MachineRecord(id: name, cpu: 1_000, memory: 1 << 30, listen: "\(name):2385")
        (machine.labels, machine.runsRollouts) = ([MachineLabel(name: "zone", value: zone)], true)
        view.machines[name] = machine
        view.updateRecords[name] = UpdateRecord(
            version: "1", confirmed: true, floor: "1", address: "\(name):2387", followsStages: true)
        view.apply(SystemKeys.provisioning + Array(name.utf8), Array(#"{"generation":1}"#.utf8))
    }

    mutating func download(_ content: String, on machine: String) {
        view.updateRecords[machine]?.bundles = [CachedBundle(version: "2", content: content)]
    }

    /// Stores a unit or template, whose instances are healthy on these machines.
    mutating func run(_ name: String, _ options: String = "", on machines: [String]) {
        let count = name.contains("@") ? "Count=\(machines.count)\n" : ""
        let text = "[Service]\nExecStart=/bin/true\n[X-Martlet]\n\(count)\(options)\n"
        view.apply(.unit(name, DesiredUnitRecord(text: text, target: .launched)))
        for (index, machine) in machines.enumerated() {
            set(name.replacing("@", with: "@\(index + 1)"), on: machine)
        }
    }

    mutating func set(_ unit: String, on machine: String, crashes: Bool = false, isUp: Bool = true)
    {
        let desired = view.desiredState(of: unit)!
        var report = UnitReport(active: "active", sub: "running", hash: desired.hash, since: 1)
        if !isUp { (report.active, report.sub) = ("activating", "auto-restart") }
        if crashes {
            (report.crashLoopSince, report.automaticRestarts, report.lastExit) = (1, 3, "status 1")
        }
        view.apply(
            .assignment(of: unit, on: machine, Assignment(text: desired.text, target: .running)))
        view.apply(.report(of: unit, on: machine, report))
    }

    mutating func remove(_ unit: String, from machine: String) {
        view.apply(.assignment(of: unit, on: machine, nil))
        view.apply(.report(of: unit, on: machine, nil))
    }

    func plan(_ version: String = "2") -> RolloutPlan {
        RolloutPlan(
            kind == .release
                ? .release(.init(version: version)) : .config(config, machines: view.machineNames),
            options, view, unreachable: unreachable, at: now)
    }

    var waves: [[String]] {
        let plan = plan()
        return (1...plan.waves).map { wave in plan.steps.filter { $0.wave == wave }.map(\.machine) }
    }

    /// The scheduler has led for a long time.
    mutating func start() throws {
        view[kind] = try plan().rollout(at: now)
        inputs.watch(view, at: 0)
    }

    /// Runs the controller after this many seconds, and returns the summary without its deadline.
    @discardableResult
    mutating func advance(_ seconds: UInt64 = 0) -> String {
        time += seconds
        inputs.watch(view, at: time)
        view[kind] = RolloutController.advance(kind, in: view, inputs, at: time) ?? view[kind]
        return String(rollout.summary(in: view).split(separator: " (deadline")[0])
    }

    /// The machines install the release when they are told to, and the next wave begins.
    mutating func beginWave() -> [String] {
        advance()
        for machine in rollout.machines where machine.stage == .preparing {
            view.updateRecords[machine.name]?.staged = "2"
        }
        advance()
        return rollout.waveMachines
    }

    /// The wave's machines are back from their reboots.
    @discardableResult
    mutating func reboot(into version: String = "2") -> String {
        for name in rollout.waveMachines {
            (view.updateRecords[name]!.version, view.updateRecords[name]!.staged) = (version, "")
        }
        return advance()
    }

    /// In a rollback, the machines say that they have nothing left to boot.
    mutating func withdraw() {
        for name in view.updateRecords.keys {
            (view.updateRecords[name]!.staged, view.updateRecords[name]!.withdrawn) = (
                "", rollout.attempt
            )
        }
    }

    mutating func control(_ control: RolloutControl) throws {
        view[kind] = try control.apply(to: kind, in: view, at: now)
    }
}

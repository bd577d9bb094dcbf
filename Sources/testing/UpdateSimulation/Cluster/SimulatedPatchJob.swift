internal import Base
internal import ClusterModel
internal import Patches
internal import ReleaseBundle
internal import Wire

/// The shell of a `PatchJob`, in the scenario `patches`. The archive has one package, whose version
/// is the world's `offered`.
struct SimulatedPatchJob {
    private static let leaseSeconds: UInt64 = 10

    private var job: PatchJob
    private let machine: SimulatedMachine
    private let boot: Int
    private var due: UInt64
    /// The version that it builds, and of which state of the archive.
    private var build: (version: String, change: Int)?
    private var isDead = false

    init?(on machine: SimulatedMachine) {
        let world = machine.world
        guard world.hasStore, let job = PatchJob(on: machine.name, world.cluster, at: world.time)
        else { return nil }
        (self.job, self.machine, boot, due) = (job, machine, machine.boots, world.time + 2)
        (world.cluster.patches.record, world.cluster.patches.job) = (job.record, "running")
    }

    private static func packages(_ change: Int) -> PackageList {
        PackageList(Array("libc6\t\(change)\tglibc\t\(change)\tsecurity\n".utf8))!
    }

    /// Returns whether its key is still in the store.
    mutating func tick() -> Bool {
        let world = machine.world
        if !isDead, machine.boots != boot || !machine.isOnline {
            (isDead, due) = (true, world.time + Self.leaseSeconds)
        }
        guard world.time >= due, world.hasStore else { return true }
        if !isDead {
            guard let result = step(in: world) else { return true }
            job.end(result: result, at: world.time)
            world.cluster.patches.record = job.record
        }
        world.cluster.patches.job = nil
        return false
    }

    /// Returns the result, once there is one.
    private mutating func step(in world: World) -> String? {
        let running = Self.packages(machine.change)
        if let (version, change) = build {
            world.note(build: version, of: change)
            machine.receive(version, deltaFrom: job.version)
            machine.receive(version)
            return job.built(
                UpdateOffer(version: version, content: version), of: Self.packages(change),
                after: running, at: world.time)
        }
        if PatchPlan(world.cluster).needsBundle { machine.receive(job.version) }
        let archive = Self.packages(world.offered)
        switch job.compare(running, with: archive, signer: "", world.cluster, at: world.time) {
        case .finish(let result): return result
        case .fail(let reason): world.fail("the patch job fails: \(reason)")
        case .build(let version):
            (build, due) = ((version, world.offered), world.time + 1 + world.generator.below(40))
            world.cluster.patches.record = job.record
        }
        return nil
    }
}

extension World {
    func setUpPatches() {
        cluster.patches.settings = PatchSettings(
            on: true, windows: ["00:00 24h"], builders: [ReleaseBuilder(version: "1")],
            generation: 1)
    }

    func startPatchJob(on name: String) {
        if patchJob == nil { patchJob = SimulatedPatchJob(on: machine(name)) }
    }

    func runPatchJob() {
        var job = patchJob.take()
        if job?.tick() == true { patchJob = job }
    }

    /// The state of the archive that a version was built from. A source's versions are such states.
    func change(in version: String) -> Int { builds[version] ?? Int(version) ?? 0 }

    fileprivate func note(build version: String, of change: Int) {
        if builds.updateValue(change, forKey: version).map({ $0 != change }) == true,
            machines.contains(where: { $0.bundles.contains { $0.version == version } })
        {
            fail("two builds have the version \(version)")
        }
        report.builds += 1
    }
}

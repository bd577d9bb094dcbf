import Base
import ClusterModel
import Leading
import Simulation
import VolumeControl
import Volumes
import Wire

/// The database has `auto_update`, and the window is always open. This is the machines' side of that,
/// with the members' backup job, and it judges each deployment that the leader begins.
final class SimulatedAutoUpdates {
    private unowned let trial: ApplicationTrial
    private var generator: SeededGenerator
    private var settings = PatchSettings(windows: ["00:00 24h"])
    private var project: ProjectRecord?
    /// The ID of the last automatic deployment, and its image.
    private var last: (id: UInt64, build: Build)?
    /// It was rolled back, and no pull has found another image since.
    private var rejected: Build?
    /// When the leader first got each image, and when the last backup began, in seconds since 1970.
    private var firstPulls: [Build: UInt64] = [:]
    private var lastBackup: UInt64 = 0

    private var world: World { trial.world }
    private var seconds: UInt64 { world.wall.nanoseconds / 1_000_000_000 }

    init(_ trial: ApplicationTrial, seed: UInt64) {
        (self.trial, generator) = (trial, SeededGenerator(seed: seed, name: "cluster.tags"))
    }

    func begin() {
        world.commit([
            .put(SystemKeys.patchSettings, settings.encoded), .put(SystemKeys.backupTarget, [1]),
        ])
    }

    /// A run is shorter than a day, so the operator asks for a check. Some of the images are bad.
    func moveTag() {
        trial.registry.moveTag(defect: generator.once(in: 3) ? .exitsAtOnce : nil)
        settings.generation += 1
        world.commit([.put(SystemKeys.patchSettings, settings.encoded)])
    }

    func answer(_ query: PullQuery) -> Answer {
        guard query.policy == "always", world.store.unavailableSince == nil,
            world.isHealed || !generator.once(in: 10), let build = trial.registry.keepTagged()
        else { return .pulled([], failure: "the registry does not answer") }
        if build != rejected { rejected = nil }
        firstPulls[build] = firstPulls[build] ?? seconds
        let output = JSON(["digest": .string("sha256:\(Hex.text(build.blob))")])
        return .pulled(Array(output.line.utf8), failure: nil)
    }

    /// The tag also moves without an order, so that updates meet the other operations.
    func tick() {
        guard world.store.unavailableSince == nil, project != nil else { return }
        if !world.isHealed, generator.once(in: 30) { moveTag() }
        if generator.coin() { backUp() }
    }

    private func backUp() {
        let view = trial.view
        guard
            view.projects[DrawnProject.name]?.tags.contains(where: {
                $0.backupRequested > lastBackup
            })
                == true
        else { return }
        for group in view.volumeGroups
        where group.requestedBackup(in: view, at: seconds) > lastBackup {
            guard VolumeRequest(group, in: view).isReadyForBackup else { continue }
            var backup = VolumeBackup(data: group.data)
            if generator.once(in: 4) {
                backup.failure = "the target is full"
            } else {
                lastBackup = seconds
            }
            backup.time = lastBackup
            world.commit([.put(backup.key, backup.encoded)])
        }
    }

    func storeChanged() {
        let previous = exchange(&project, with: trial.view.projects[DrawnProject.name])
        guard let record = project, !record.autoUpdated.isEmpty else { return }
        if record.id == last?.id, record.phase == .rollingBack { rejected = last?.build }
        guard record.id != last?.id, record.phase == .deploying,
            let build = trial.project.builds.first(where: {
                $0.reference == record.tags.first?.newest
            })
        else { return }
        last = (record.id, build)
        world.note("leader: updates the database to \(build.number)")
        world.count(\.autoUpdates)
        // A restore brings back earlier records.
        if world.store.cluster == 0 { check(build) }
        trial.registry.didDeploy(build)
        trial.user.adopt(record.id, after: previous)
    }

    private func check(_ build: Build) {
        if build == rejected { world.fail("an image that was rolled back is deployed again") }
        if lastBackup < firstPulls[build] ?? .max {
            world.fail("the database is updated without a new backup")
        }
        if RolloutKind.allCases.contains(where: { trial.view.active($0)?.isPlanning == false }) {
            world.fail("the database is updated during a rollout")
        }
        if trial.project.servers.contains(where: trial.isStopped) {
            world.fail("the database is updated while a service is stopped")
        }
    }
}

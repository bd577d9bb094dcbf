import Base
import ClusterModel
import Projects
import Records
import UnitFiles
import Wire

/// The tag of the database's image, which moves. Only a pull may give the database another digest: the
/// user's, or that of `SimulatedAutoUpdates`.
final class SimulatedRegistry {
    private unowned let trial: ApplicationTrial
    private var tagged: Build?
    /// What the user has ever pulled, and the last pull if no deployment has followed it.
    private var pulled: Set<Build> = []
    private var awaited: Build?

    private static let name = Role.db.rawValue
    private var world: World { trial.world }
    private var images: ProjectImages { ProjectImages(of: DrawnProject.name, trial.view) }

    init(_ trial: ApplicationTrial) { self.trial = trial }

    func moveTag(defect: Defect? = nil) {
        tagged = trial.project.makeBuild(.db, defect: defect) ?? tagged
    }

    /// A machine's pull for the leader.
    func keepTagged() -> Build? {
        if let tagged { keep(tagged) }
        return tagged
    }

    /// An automatic update takes the place of an earlier pull.
    func didDeploy(_ build: Build) { (awaited, trial.project.current[.db]) = (nil, build) }

    /// After a rollback, only another pull gives the database a new image.
    func didRollBack() { awaited = nil }

    /// `martlet compose pull`.
    func pull() {
        guard let tagged else { return }
        keep(tagged)
        awaited = tagged
        let writes = images.writes(afterPulling: [Self.name: tagged.image])
        world.commit(writes.compactMap(\.operation))
    }

    /// Finds the image as `up` does. A build that the user has just asked for takes `--pull always`.
    func resolve() {
        guard let wanted = trial.project.current[.db] else { return }
        let isNew = !pulled.contains(wanted)
        if isNew { (tagged, awaited) = (wanted, wanted) }
        let build = build(isNew ? .always : .missing)
        let expected = awaited.take() ?? (trial.user.isFileDeployed ? wanted : nil)
        if let expected, build != expected, world.store.cluster == 0 {
            world.fail("the database gets image \(build.number) instead of \(expected.number)")
        }
        if !pulled.contains(build) {
            world.fail("the database gets an image that nobody has pulled")
        }
        trial.project.current[.db] = build
    }

    private func build(_ policy: PullPolicy) -> Build {
        let find = { [trial] (reference: String) in
            trial.project.builds.first { $0.reference == reference }
        }
        switch images.source(of: Self.name, Self.name, policy, at: world.wall) {
        case .deployed(let image): return find(image.reference)!
        case .cluster(let reference, _): return find(reference)!
        case .machine(let pull, _):
            // A restore loses the images that were pulled after its backup.
            if policy != .always, world.store.cluster == 0 {
                world.fail("the cluster has not kept '\(pull.reference)'")
            }
            let build = find(pull.reference) ?? tagged!
            keep(build)
            return build
        }
    }

    private func keep(_ build: Build) {
        pulled.insert(build)
        trial.user.push([build])
    }
}

internal import Base
internal import ClusterModel
internal import Projects
internal import Scheduling
internal import Volumes
internal import Wire

/// Runs `ImageUpdates`, and has the machines answer its queries one at a time.
struct ImageUpdateAdapter: LeaderController {
    let subject = "the state of a project's images"
    let spacing = Limits.images
    let prefixes = [SystemKeys.backupTarget]
    private let secret: () -> [UInt8]
    private var hasBackupTarget = false
    /// It is asked until the project's record has its answer, so a failed write loses nothing.
    private var open: (query: TagQuery, machines: [String])?

    init(secret: @escaping () -> [UInt8]) { self.secret = secret }

    mutating func apply(_ update: WatchUpdate, under prefix: [UInt8], at time: Time) {
        guard prefix == SystemKeys.backupTarget else { return }
        if update.isSnapshot { hasBackupTarget = false }
        update.replay { pair, value in if pair.key == prefix { hasBackupTarget = value != nil } }
    }

    func depends(on key: [UInt8], _ view: ClusterView) -> Bool {
        let sources = [
            SystemKeys.projects, SystemKeys.imageNames, SystemKeys.patchSettings,
            SystemKeys.backupTarget,
        ]
        return sources.contains(where: key.starts)
            || key.starts(with: SystemKeys.volumes)
                && view.volumeTransfers.backups.contains { $0.key == key }
    }

    mutating func interrupt() { open = nil }

    mutating func decide(_ pass: inout Pass, as leadership: Leadership) -> [Write] {
        var projects = ImageUpdates.all(pass.view, at: pass.wall)
        ask(&projects, &pass.queries)
        let id = Hash64.of(secret())
        let steps = projects.indices.compactMap {
            projects[$0].step(hasBackupTarget: hasBackupTarget, id: id)
        }
        // A deployment requires that no project has changed, so it goes first, and only one can.
        return (steps.filter(\.isDeployment).prefix(1) + steps.filter { !$0.isDeployment }).map {
            Write(transaction: $0.transaction)
        }
    }

    /// A registry that does not answer takes minutes, so the services that wait for an update go first.
    private mutating func ask(_ projects: inout [ImageUpdates], _ queries: inout Queries) {
        let due = projects.enumerated().flatMap { index, project in
            project.queries.map { (index: index, query: $0) }
        }
        let next =
            due.first { $0.query == open?.query } ?? due.first { $0.query.kind != .check }
            ?? due.first
        guard let (index, query) = next else { return interrupt() }
        let machines = open?.query == query ? open!.machines : projects[index].machines(for: query)
        open = (query, machines)
        let pull = PullQuery(
            namespace: query.project, policy: query.kind.rawValue, image: query.image,
            machines: machines, generation: query.generation)
        guard case .pulled(let output, let failure)? = queries.ask(.pull(pull)) else { return }
        projects[index].record(
            failure.map(TagAnswer.failed) ?? TagAnswer(output, to: query), to: query)
    }
}

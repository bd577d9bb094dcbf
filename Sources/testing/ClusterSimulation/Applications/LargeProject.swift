import Base
import ClusterModel
import Projects
import Records
import Simulation
import UnitFiles
import Wire

/// A second project, in some runs, that is as large as the limits allow. It is deployed, changed, cut
/// down and removed beside everything else, and must leave nothing. It has no replicas, which keeps it
/// cheap: what it tests are the leader's transactions.
final class LargeProject {
    private static let name = "bulk"

    private unowned let trial: ApplicationTrial
    private var generator: SeededGenerator
    /// The number of services in each `up` that is still to come.
    private var editions: [Int]
    /// So many secrets have the greatest size.
    private let largeSecrets: Int
    private var isRemoved = false

    private var world: World { trial.world }
    private var record: ProjectRecord? { trial.view.projects[LargeProject.name] }

    init?(_ trial: ApplicationTrial, seed: UInt64) {
        var generator = SeededGenerator(seed: seed, name: "cluster.large")
        guard generator.once(in: Limits.runsPerLargeProject) else { return nil }
        let count = generator.pick([65, 129, 256])
        editions = Array([count, count, 1].prefix(generator.draw(1...3)))
        largeSecrets = generator.pick([0, 8])
        (self.trial, self.generator) = (trial, generator)
    }

    /// What is left of it; nil once it is gone.
    var divergence: String? {
        let own = Array("/\(LargeProject.name):".utf8)
        let isGone =
            editions.isEmpty && record == nil
            && !world.store.entries.keys.contains { $0.drop { $0 != own[0] }.starts(with: own) }
        return isGone
            ? nil : "the large project is not removed: \(record?.summary ?? "keys are left")"
    }

    /// It begins with the faults. A restore may bring it back, and then it is removed again.
    func tick() {
        guard world.counters.deployments > 0, world.store.unavailableSince == nil,
            record?.isActive != true, !trial.view.machines.isEmpty
        else { return }
        do {
            if !editions.isEmpty { return try up(editions.removeFirst()) }
            guard record == nil else { return try down() }
        } catch {
            return world.fail("an order for the large project is refused: \(error)")
        }
        if !exchange(&isRemoved, with: true) { world.count(\.largeProjects) }
    }

    private func up(_ count: Int) throws {
        world.note("user: up of \(count) services in '\(LargeProject.name)'")
        let prefix = SystemKeys.secrets + "\(LargeProject.name):".utf8
        let stored = world.store.range(prefix).map {
            (String(decoding: $0.key.dropFirst(prefix.count), as: UTF8.self), $0.value)
        }
        let values: [(name: String, value: [UInt8])] = (0..<count).map {
            (
                "s\($0)",
                [UInt8](repeating: UInt8(editions.count), count: $0 < largeSecrets ? 256 << 10 : 1)
            )
        }
        let secrets = ProjectSecrets(
            values, stored: Dictionary(uniqueKeysWithValues: stored), owned: record?.secrets ?? [])
        var request = DeploymentRequest(
            LargeProject.name,
            values.map { name, _ in
                DeploymentRequest.Service(
                    name, unit: world.unitName("\(LargeProject.name):\(name)@.service"),
                    text: "[Service]\nExecStart=/bin/true\n[X-Martlet]\nCount=0\n"
                        + "Secret=\(secrets.names[name]!)\n")
            })
        (request.secrets, request.removesOrphans) = (secrets, true)
        commit(try DeploymentPlan(request, trial.view, id: generator.next(), at: world.wall).writes)
    }

    private func down() throws {
        world.note("user: down of '\(LargeProject.name)'")
        let id = generator.next()
        commit(try ProjectRemoval(of: LargeProject.name, trial.view, id: id, at: world.wall).writes)
    }

    private func commit(_ writes: [GuardedWrite]) {
        for request in GuardedWrite.transactions(writes) { world.commit(request.success) }
    }
}

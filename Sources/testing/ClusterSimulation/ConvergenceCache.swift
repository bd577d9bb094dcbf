/// The result of `InvariantChecker.divergence`, which is computed again only after a change of its
/// inputs: the store, and the units and unit files of each machine.
struct ConvergenceCache {
    private var versions: [Int] = []
    private var result: String?

    mutating func divergence(_ world: World) -> String? {
        // A new lock changes only the revision.
        let store = [world.store.changes.count, Int(world.store.revision)]
        let current = store + world.nodes.map(\.systemd.version)
        if current != versions { (versions, result) = (current, world.checker.divergence(world)) }
        return result
    }
}

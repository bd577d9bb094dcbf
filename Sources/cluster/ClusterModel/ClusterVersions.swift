package import Wire

extension ClusterVersionRange {
    package init(_ range: ClosedRange<UInt32>) {
        self.init(lowest: range.lowerBound, highest: range.upperBound)
    }

    /// Why a member of such a release cannot start at the cluster version `current`; nil if it can.
    package func obstacle(at current: UInt32) -> String? {
        guard current < lowest || current > highest else { return nil }
        let need =
            current > highest ? "supports at most 0.\(highest)" : "needs at least 0.\(lowest)"
        return "the cluster version is 0.\(current), and that release's store \(need)"
    }
}

extension [KnownRelease] {
    /// `range` is from the release's manifest. What a machine has seen of the release counts too,
    /// because its store may run with `--highest-version`.
    package func obstacle(to version: String, _ range: ClusterVersionRange?, at current: UInt32)
        -> String?
    {
        range?.obstacle(at: current)
            ?? first { $0.version == version }?.clusterVersions?.obstacle(at: current)
    }
}

extension ClusterView {
    /// Why the member on `machine` could not start with the release `version`, to follow
    /// "'m1' cannot run version V: ". Nil if it could, or if nothing is known.
    package func clusterVersionObstacle(
        to version: String, _ range: ClusterVersionRange?, on machine: String
    ) -> String? {
        guard let current = store?.statuses.map(\.clusterVersion).max(), current > 0 else {
            return nil
        }
        let cached = updateRecords.sorted { $0.key < $1.key }.lazy.flatMap(\.value.bundles)
            .first { $0.version == version && $0.clusterVersions != nil }
        return (updateRecords[machine]?.releases ?? [])
            .obstacle(to: version, range ?? cached?.clusterVersions, at: current)
    }
}

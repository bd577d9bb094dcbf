internal import BootSlots
internal import ClusterModel
package import Wire

/// The cluster versions at which the releases of this machine can run.
extension UpdateAgent {
    /// From the manifest of a release that was installed. It does not raise a limit that was seen
    /// while the release ran.
    package mutating func learn(_ range: ClusterVersionRange, of version: String) {
        let highest = min(range.highest, known(version)?.highest ?? .max)
        remember(ClusterVersionRange(lowest: range.lowest, highest: highest), of: version)
    }

    /// From this machine's member of the store, about the running release.
    package mutating func learn(supported highest: UInt32, _ view: MachineView) {
        let version = view.table.runningRelease
        let lowest = min(known(version)?.lowest ?? 1, highest)
        remember(ClusterVersionRange(lowest: lowest, highest: highest), of: version)
    }

    private func known(_ version: String) -> ClusterVersionRange? {
        journal.releases.first { $0.version == version }?.clusterVersions
    }

    private mutating func remember(_ range: ClusterVersionRange, of version: String) {
        guard known(version) != range else { return }
        journal.releases =
            journal.releases.filter { $0.version != version }.suffix(Limits.knownReleases - 1)
            + [KnownRelease(version: version, clusterVersions: range)]
    }
}

package import BootSlots
internal import ClusterModel
package import ReleaseBundle
package import Wire

/// Which releases a machine may change to.
package struct ReleaseAdmission: Sendable {
    /// Lower versions are refused; nil if a downgrade is allowed.
    private let floor: String?
    /// Nil on a worker, and until the store has answered once.
    private let clusterVersion: UInt32?
    private let releases: [KnownRelease]

    package init(floor: String?, clusterVersion: UInt32?, releases: [KnownRelease]) {
        self.floor = floor
        self.clusterVersion = clusterVersion
        self.releases = releases
    }

    package func refusal(toInstall manifest: ReleaseManifest) -> String? {
        let version = manifest.version
        if let refusal = refusal(toRun: version, manifest.clusterVersions.map { .init($0) }) {
            return refusal
        }
        guard let floor, ReleaseVersion(version) < ReleaseVersion(floor) else { return nil }
        return
            "version \(version) is older than version \(floor), which this machine has run. To install it anyway, add --allow-downgrade"
    }

    /// Withdrawing a staged release is never refused.
    package func refusal(toRollBack table: SlotTable) -> String? {
        guard table.next != table.passive, let entry = table.entry(of: table.passive) else {
            return nil
        }
        return refusal(toRun: entry.release, nil)
    }

    private func refusal(toRun version: String, _ range: ClusterVersionRange?) -> String? {
        clusterVersion.flatMap { releases.obstacle(to: version, range, at: $0) }.map {
            "this machine's store member could not start with version \(version): \($0)"
        }
    }
}

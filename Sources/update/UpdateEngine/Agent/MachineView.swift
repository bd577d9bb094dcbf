package import Base
package import BootSlots
package import ClusterModel
internal import Patches
package import Wire

/// All that an agent knows besides its journal.
package struct MachineView: Sendable {
    package var name: String
    /// The kernel's boot ID.
    package var boot: String
    package var table: SlotTable
    package var bootFailure: BootFailure?
    package var bundles: [CachedBundle] = []
    /// The fingerprints of the release keys that it trusts.
    package var keys: [String] = []
    /// Nil while the store cannot be read.
    package var cluster: ClusterView?
    package var isWorker = false
    package var now: Instant
    /// Seconds since 1970: the clock, and when the running image was built.
    package var time: UInt64
    package var buildTime: UInt64 = 0
    /// Of the running image, as in `UpdateRecord`.
    package var newestPackage: UInt64 = 0
    package var hasGenericKernel = false
    package var hasBuilder = false
    /// Seconds that the maintenance windows' time zone is ahead of UTC.
    package var utcOffset = 0

    package init(name: String, boot: String, table: SlotTable, now: Instant, time: UInt64) {
        self.name = name
        self.boot = boot
        self.table = table
        self.now = now
        self.time = time
    }

    /// The version that the other slot boots next.
    package var staged: String? {
        table.next == table.passive ? table.entry(of: table.passive)?.release : nil
    }

    /// The next boot is of a release that this machine has not confirmed.
    package var startsTrial: Bool { staged != nil && !table.hasFallback }

    /// No other machine could take this one's units.
    var isAlone: Bool {
        guard let cluster, !isWorker else { return false }
        return [Array(cluster.updateRecords.keys), Array(cluster.machines.keys)].joined().allSatisfy
        {
            $0 == name
        }
    }

    /// The other machines that have the bundle, by name.
    func peers(with candidate: Candidate) -> [String] {
        cluster?.machines { $0.bundles.contains { isUsable($0, as: candidate) } }
            .filter { $0 != name } ?? []
    }

    /// The cluster's key changes with its CA, and the bundles of the old one stay in the caches.
    func isUsable(_ bundle: CachedBundle, as candidate: Candidate) -> Bool {
        candidate.matches(bundle)
            && (PatchVersion(bundle.version).number == 0 && cluster?.patches.settings.on != true
                || bundle.isTrusted(by: keys))
    }
}

/// The decisions of martlet-update-server: what each client is offered, and when a group's rollout
/// advances or halts.
///
/// `OmahaDatabase` mirrors the store's records of proto/omaha.proto. A check-in is answered from memory,
/// and its changes are written behind, so the store is off the path of a request.
///
/// `ApplicationEdit` is an operator's change, from the CLI or the dashboard.
///
/// Invariants:
/// - A machine's place in a rollout is a hash of its ID and the version. Any number of servers give
///   the same answer, and a lost write loses no more than a count.
/// - A halt ends only on an operator's order, or with another version.
/// - No stage ends while a machine that has installed the release is unaccounted for.
///
/// Imports: `ClusterModel`, `Omaha`, `ReleaseBundle` (for versions), `Wire`, `Base`. Never: sockets,
/// clocks, the store.
internal import Base
package import Wire

package enum OmahaKeys {
    package static let all = SystemKeys.key("omaha/")
    package static let applications = SystemKeys.key("omaha/apps/")
    package static let stages = SystemKeys.key("omaha/stages/")
    package static let instances = SystemKeys.key("omaha/instances/")
}

enum Limits {
    /// Seconds after which an unchanged client's time is written again.
    static let seenInterval: UInt64 = 3_600
    /// Seconds of silence after which a stage does not wait for a client, and after which it is forgotten.
    static let active: UInt64 = 86_400
    static let retention: UInt64 = 30 * 86_400
    /// Seconds for which a client may be silent after an installation, unless its group sets another
    /// limit. Clients check in about every 45 minutes, so one lost request does no harm.
    static let silence: UInt32 = 2 * 3_600
    /// Silent clients of a group that are marked as failed at a time. The others follow.
    static let timeouts = 100
    /// Extra files of one version. Further ones are refused.
    static let extraFiles = 100
}

extension OmahaApplication {
    /// The version that the group should run; nil if its channel has none.
    package func target(of group: OmahaGroup) -> String? {
        group.pin.isEmpty ? channels.first { $0.name == group.channel }?.version : group.pin
    }
}

extension OmahaGroup {
    /// The seconds for which a machine may be silent after an installation.
    package var maxSilence: UInt32 { timeoutSeconds == 0 ? Limits.silence : timeoutSeconds }

    package func percent(at stage: UInt32) -> UInt32 {
        stage < stages.count ? stages[Int(stage)].percent : 100
    }
}

/// A machine is offered the version once the stage's percentage exceeds this number.
func rolloutRank(of machine: String, for version: String) -> UInt32 {
    UInt32(Hash64.of(Array("\(machine) \(version)".utf8)) % 100)
}

import Daemon
import PatchKey
import ReleaseBundle
import Synchronization
import TLS
import Wire

/// The key of the cluster's own releases, for the threads that verify bundles.
enum ClusterKey {
    private struct State: Equatable {
        /// Only its key and endorsement. Empty while patches are off.
        var record = PatchRecord()
        var authorityPath = ""
    }

    private static let state = Mutex(State())

    static func trust(authoritiesIn path: String) { state.withLock { $0.authorityPath = path } }

    /// Returns whether the key has changed.
    static func follow(_ record: PatchRecord, isOn: Bool) -> Bool {
        let next = isOn ? PatchRecord(key: record.key, endorsement: record.endorsement) : .init()
        return state.withLock { exchange(&$0.record, with: next) != next }
    }

    /// It reads the CAs each time, so that a rotation ends the trust at once.
    static var trusted: ReleaseKey? {
        let now = state.withLock { $0 }
        guard !now.record.key.isEmpty,
            let text = try? SmallFile.read(now.authorityPath, limit: Limits.smallFile),
            let authorities = try? Certificate.all(pem: text.span)
        else { return nil }
        return PatchKey.trusted(in: now.record, by: authorities)
    }
}

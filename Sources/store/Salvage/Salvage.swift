/// Offline operations on a data directory: verify, restore and force a new cluster.
///
/// `DataDirectoryCheck` verifies a stopped member's directory, and `BackupCheck` a backup file. `Restoration`
/// builds a directory from a full backup and incremental ones. `ForcedCluster` turns a surviving
/// member into the first member of a new cluster after quorum is lost.
///
/// Invariants:
/// - Verification changes nothing, not even a lock file.
/// - A new directory is built next to its destination and renamed once it is complete and durable.
///   Nothing is overwritten: the directory that a forced cluster replaces is moved aside and kept.
/// - Log entries are applied by `Store`, with the same code and result as on a running member.
/// - A cluster created here has a new id, so its members never talk to those of the old one.
///   Members restored from the same backups with the same options get the same cluster id.
///
/// Imports: `Archive`, `WAL`, `MVCC`, `Raft`, `Store`, `Disk`, `Base`. Never: sockets, the event
/// loop, terminal output.
package enum Salvage {
    /// Why an operation failed. Nothing was changed.
    package struct Failure: Error, Equatable, CustomStringConvertible {
        /// What failed, on what, why, and what to do.
        package var description: String

        package init(_ description: String) { self.description = description }
    }
}

/// The scheduled jobs that back up the store, the volumes and the pushed images, and the formats in
/// which a target keeps them. `martlet backup run` calls them, and `Backups` has their decisions.
///
/// - `BackupRun` is a member's run for the store, and `VolumeBackupRun` that for all other data.
/// - `ResticRepository` holds the archives of volumes, and `RepositoryUpkeep` checks and prunes it.
/// - `DataVault` holds the index of each backup, and the blobs of images.
/// - `VolumeCatalog` finds a volume's backups, and `ArchiveDownload` reads one.
///
/// Every call waits for its result, and runs the loop meanwhile.
///
/// Invariants:
/// - A backup exists once its index does. The index is written last, and deleted first.
/// - An error of the target is never taken for the absence of a backup.
/// - No key or credential is in a program's arguments, in a message, or on a worker.
///
/// Imports: `Backups`, `ObjectStorage`, `VolumeControl`, `ImageCatalog`, `Client`, `Daemon` and their
/// like, the C library. Never: a terminal, a subsystem.
internal import Base
package import ClusterModel
package import EventLoop
internal import ObjectStorage

/// An error with a text for the operator. The errors of a `BackupSession` pass through the jobs unchanged.
package protocol BackupError: Error {
    var message: String { get }
}

extension RequestError: BackupError {}

package struct BackupFailure: BackupError {
    package let message: String

    init(_ message: String) { self.message = message }

    package init(_ error: any Error) {
        message = (error as? any BackupError)?.message ?? "\(error)"
    }

    /// Returns why `body` has failed, or an empty text.
    static func message(of body: () throws -> Void) -> String {
        do { try body() } catch { return BackupFailure(error).message }
        return ""
    }
}

/// The error reads "cannot `what`: …".
func storage<Value>(_ what: String, _ body: () throws(StorageFailure) -> Value) throws -> Value {
    do { return try body() } catch { throw BackupFailure("cannot \(what): \(error)") }
}

extension Loop {
    package static var wallSeconds: UInt64 { wallClock.nanoseconds / 1_000_000_000 }
}

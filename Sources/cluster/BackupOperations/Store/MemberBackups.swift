package import Backups
package import Daemon

/// The store's backups on one member. Writing and verifying them takes the store's own code, which this
/// layer cannot import.
package protocol MemberBackups {
    /// A member without one keeps its backups unencrypted, and sends none.
    var caKey: CAKey? { get }
    /// Newest first, of all series.
    var names: [BackupName] { get }

    func size(of name: BackupName) -> Int
    func open(_ name: BackupName) throws -> FileDescriptor
    func space() throws -> BackupSpace
    func sharesVolume(with other: String) -> Bool
    func take(_ schedule: BackupSchedule) throws -> BackupName
    func damaged(_ schedule: BackupSchedule, within bytes: Int) -> [(BackupName, reason: String)]
    func remove(_ name: BackupName) throws
    func prune(_ schedule: BackupSchedule) throws
}

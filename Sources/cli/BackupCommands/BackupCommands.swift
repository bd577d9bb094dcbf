/// The commands that handle the store's files: `martlet store backup`, `restore`, `verify` and
/// `force-new-cluster`, `martlet secret save-key`, `load-key` and `rotate-key`, `martlet backup` and
/// `martlet cluster recover`.
///
/// Only these commands need the store's own code, so no others wait for it to compile.
///
/// Imports: `CommandBase`, `ClusterQueries`, `Client`, `Archive`, `Disk`, `Salvage`, `Secrets`,
/// `Backups`, `BackupOperations`, `ObjectStorage`, `TLS`, `Join`, `Plans`, and `RPC` for the
/// members' join ports.
/// Never: `Raft`, another target of commands.

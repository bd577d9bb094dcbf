/// The commands that handle the store's files: `martlet store backup`, `restore`, `verify` and
/// `force-new-cluster`, `martlet secret save-key` and `load-key`, and `martlet backup`.
///
/// Only these commands need the store's own code, so no others wait for it to compile.
///
/// Imports: `CommandBase`, `ClusterQueries`, `Client`, `Archive`, `Disk`, `Salvage`, `Secrets`,
/// `Backups`, `ObjectStorage`, `TLS`, `Join`.
/// Never: `RPC`, `Raft`, another target of commands.

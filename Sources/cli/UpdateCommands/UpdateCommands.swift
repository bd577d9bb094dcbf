/// The commands for releases of the operating system: `martlet update` with its rollouts and patches,
/// `update-server` and `release`.
///
/// Imports: `CommandBase`, `ClusterQueries`, `UpdateOperations`, `Client`, the libraries of updates.
/// Never: `RPC`, `Store`, another target of commands.

/// The commands for releases of the operating system: `martlet update` with its rollouts,
/// `update-server` and `release`.
///
/// Imports: `CommandBase`, `ClusterQueries`, `Client`, the libraries of updates and the scheduler.
/// Never: `RPC`, `Store`, another target of commands.

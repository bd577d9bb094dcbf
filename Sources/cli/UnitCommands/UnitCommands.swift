/// The commands for workloads and the machines that run them: `martlet run`, `unit`, `secret`,
/// `machine` and `top`.
///
/// Imports: `CommandBase`, `ClusterQueries`, `Plans`, `Client`, the scheduler's libraries, `Templates`.
/// Never: `RPC`, `Store`, another target of commands.

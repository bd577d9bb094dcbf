/// The commands that set up a cluster, control access to it and show its history:
///
/// - `martlet cluster`, `cert`, `provision`, `install` and `machine reset`;
/// - `martlet store auth`, `user`, `role` and `quota`;
/// - `martlet events` and `dashboard`.
///
/// Imports: `CommandBase`, `ClusterQueries`, `Client`, `TLS`, the libraries of provisioning.
/// Never: `RPC`, `Store`, another target of commands.

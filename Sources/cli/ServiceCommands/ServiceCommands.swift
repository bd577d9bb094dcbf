/// The commands for service discovery: `martlet service`, `dns`, `trace`, `isolation`, `template` and `token`.
///
/// Imports: `CommandBase`, `Client`, the libraries of discovery.
/// Never: `RPC`, `Store`, another target of commands.

/// What every command of the `martlet` client is built from.
///
/// A leaf of the command tree is a `Verb`: its arguments are properties, and `perform` does the
/// work through a `CommandContext`, which holds the `Client` and the `Terminal`.
///
/// - `Arguments/` has the global options and the argument types, `IO/` files and the terminal,
///   `Output/` tables and JSON, and `Requests/` the store calls that several targets make.
/// - Results go to standard output, as text or with `--json` as JSON. Diagnostics, prompts and
///   progress bars go to standard error.
/// - Exit codes: 0 success, 1 failure, 2 usage error. A command that runs another program exits
///   with that program's code.
/// - Destructive commands prompt for confirmation unless `--yes` is given.
///
/// Imports: `Client`, `ClusterModel`, `Tunnels`, `RPC`, `Wire`, `EventLoop`, `TLS`, `Daemon`, `Base`,
/// ArgumentParser, the C library. Never: a command, or a library of a subsystem.

/// The commands for a running store: `martlet keys`, and the verbs of `martlet store` for keys,
/// leases, locks, imports, mirrors, members and diagnostics.
///
/// Imports: `CommandBase`, `Client`, `KeyImport`, `Fetch`.
/// Never: `RPC`, `Store`, another target of commands.

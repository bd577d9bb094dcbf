/// What the CLI and the dashboard do for a user, with that user's permissions.
///
/// - `Caller` is the user's client and name. It commits guarded writes, and records them in the
///   timeline.
/// - `TicketedCall` runs one command on a machine, and `JournalReader` reads logs with it, through a
///   `JournalStream` for each machine.
/// - `Caller.usage` asks the machines what their units use.
/// - `OperationError` is how an operation fails.
///
/// Every operation completes with a callback, so that a daemon's loop never waits for it.
///
/// Imports: `ClusterModel`, `ClusterOperations`, `Records`, `Tickets`, `Timeline`, `Logs`, `Usage`,
/// `UnitFiles`, `Client`, `EventLoop`, `Wire`, `Base`. Never: a terminal, files, a subsystem.
internal import Client

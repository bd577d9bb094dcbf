/// What an operator's request about units or machines writes, what it refuses, and what it waits for.
///
/// - `UnitChange` is the write for one unit. `UnitEdit` changes a stored unit, and `UnitRemoval`
///   deletes one.
/// - `UnitWait` follows changes to their `UnitGoal`, and `RollingUpdateWait` follows a rolling update.
/// - `Drain`, `MachineRemoval` and `AbandonmentWait` do the same for machines and their volumes.
/// - `RecoveryPlan` chooses from a `RecoverySurvey` how a cluster is recovered; `RecoveryWait` follows it.
/// - `MachineSelector` chooses machines, and the order in which they get a change.
///
/// Invariants:
/// - A plan depends only on its arguments: the records, the texts of files, and the time.
/// - A write of a unit is guarded by the revision from which it was planned.
///
/// Imports: `ClusterModel`, `Records`, `Placement`, `Volumes`, `UnitFiles`, `Wire`, `Base`.
/// Never: the store, files, clocks, a terminal.
internal import Wire

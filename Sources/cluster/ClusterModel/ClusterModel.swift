/// The shared model of the cluster: its typed records, and one view of them.
///
/// - `RecordKind` names the ranges of system keys, and `ClusterRecord` decodes one key of them.
/// - `ClusterView` holds the records that a program has read. Its extensions answer questions about
///   units, jobs, rolling updates, machines and rollouts.
/// - `StoreReport` is what the store's members say about themselves.
/// - `RebootSurvey` says whether a reboot would cost the quorum or a service.
/// - `FirewallReport` is what a machine has open, and `PortReach` who can reach a published port.
/// - `ProjectRole` has the permissions of one project's deployer, and `MissingPermission` words a refusal.
/// - `IsolationReport` says whether networks separate containers, and what that would cut.
/// - `RolloutControl` is an operator's change to a rollout, and `RequestError` why one is refused.
///
/// Invariants:
/// - Keys may be applied in any order.
/// - A value that cannot be decoded counts as deleted, except that of a volume.
///
/// Imports: `Volumes`, `UnitFiles`, `Wire`, `Base`. Never: the store, files, clocks.
internal import Wire

/// Whatever is rolling out, under one set of names: a release, a cloud-config, the deployment or
/// removal of a Compose project, or the rolling update of a unit.
///
/// - `ActiveRollout` describes one of them, and says which existing operation pauses, resumes or
///   aborts it.
/// - `RolloutList` finds them in a view, and chooses the one that a user means.
///
/// Invariants:
/// - A kind that the user may not read is reported as such, and never as having no rollout.
/// - Without a name, a rollout is chosen only if the user sees no other.
///
/// Imports: `Projects`, `Plans`, `ClusterModel`, `UnitFiles`, `Wire`, `Base`. Never: the store, files,
/// clocks, a terminal.
internal import Wire

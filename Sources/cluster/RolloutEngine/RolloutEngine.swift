/// The decisions of rollouts, for releases and cloud-configs alike.
///
/// - `RolloutController` moves a rollout's record on. The leading scheduler runs it. Its parts are in
///   `Baseline`, `Waves`, `ReleaseSteps`, `ConfigSteps` and `Verification`.
/// - `AutomaticRollouts` starts the rollout of a release that machines have from their sources.
/// - `WaveOrder` says who comes next, and `WavePlanner` who may go down together.
/// - `Findings` are the problems of the health rule that a rollout must answer for.
/// - `RolloutPlan` runs the same order and planner ahead of time, and names what would block them.
/// - `Effects` derives from a record the locks and requests that the store should have, and
///   `Hints` what placement should do.
///
/// The controller acts on present state, not on past events, so any scheduler can continue.
///
/// Invariants:
/// - A machine changes only under the reboot lock, which only the machines of one wave share.
/// - A member is alone in its wave, and changes only while the others keep the quorum. The
///   exceptions are an only member, and a cloud-config on one of two.
/// - A wave begins, and a rollout completes, only while no application has a new problem.
/// - No wave begins while volumes leave a machine that is being retired, except in a rollback.
/// - A running rollout says what it waits for, and halts when that wait's deadline has passed.
/// - An automatic rollout changes only machines that were offered its release, and never begins for a
///   version that a rollout has given up.
///
/// Imports: `ClusterModel`, `Problems`, `Placement`, `Records`, `Plans`, `ReleaseBundle` (for
/// versions), `UnitFiles`, `Wire`, `Base`. Never: the store, files, clocks.
internal import ClusterModel

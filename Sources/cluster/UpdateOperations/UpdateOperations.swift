/// Updates of the operating system, as the CLI and the dashboard start and inspect them.
///
/// - `Rollouts` plans, starts and controls a rollout for a `Caller`.
/// - `UpdateTarget` is one machine's martlet-update, and `BundleUpload` sends it a file in parts.
/// - `BundleFile` verifies a local file. It blocks, so a daemon uses it on a worker thread.
///
/// Imports: `UserOperations`, `ClusterOperations`, `ClusterModel`, `RolloutEngine`, `Records`,
/// `ReleaseBundle`, `Daemon`, `UnitFiles`, `Client`, `EventLoop`, `Wire`, `Base`. Never: a terminal, a
/// subsystem.
internal import UserOperations

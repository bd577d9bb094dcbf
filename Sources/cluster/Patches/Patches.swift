/// The releases that the cluster builds for itself when Debian's packages change (proto/patch.proto).
///
/// - `PatchPlan` says which release the cluster runs, which one a machine takes next, and when and
///   where the job runs. Each machine's `UpdateAgent` asks it.
/// - `PatchJob` decides the steps of one run, and what its record then says.
/// - `PatchChange` is what an operator changes, and `PatchStatus` what every display shows.
/// - `PatchVersion` names the releases, and `DebianVersion` orders packages.
///
/// A built release goes out as one from a source does, in an automatic rollout.
///
/// Invariants:
/// - Only an operator changes the base: a release counts as the cluster's only with its builder.
/// - Patches that an operator has turned off stay off.
/// - No package goes back to a lower version, and no two builds get one version.
/// - The packages of a release that was given up are not built again.
/// - A run counts as failed until it has recorded its success.
///
/// Imports: `ClusterModel`, `ImageCatalog`, `ReleaseBundle`, `Wire`, `Base`. Never: the store, files, clocks.
enum Patches {}

/// Reads and changes the cluster through a store client, for the CLI, the dashboard and the daemons.
///
/// - `ClusterReader` reads a `ClusterView` once, and `ClusterMirror` keeps one current.
/// - `QuorumProbe` tells a mirror that the store has lost its quorum.
/// - `StoreSurvey` asks every member for its status.
///
/// Every operation runs with the identity of the client that it is given, and completes with a
/// callback, so that a daemon's loop never waits for it.
///
/// Imports: `ClusterModel`, `Client`, `EventLoop`, `Wire`, `Base`. Never: a terminal, a subsystem.
internal import Client

/// How commands read and change the cluster's records of units, machines and updates.
///
/// - `clusterSnapshot` and `watchUnits` read a `ClusterView`, and `updateCluster` the updates.
/// - `ClusterMirror.follow` waits for a state, and says when the store is in the way.
/// - `resolveMachine` and `unitName` turn arguments into names.
/// - `planned` turns the refusal of a plan into the command's error.
/// - `commit` changes keys that nobody else has changed, and records who asked for it.
/// - `ImagePush` builds the images that have changed with the local tool, and sends them to the cluster.
/// - `JournalPrinter` and `RemoteCommand` are the logs and the exec of units and of Compose services.
/// - `DeploymentDisplay` shows a deployment, also the one that `ProjectConfinement` begins.
/// - `OperationRunner` waits for an operation of the cluster layer.
/// - `OperatorFolder` is the folder of `cluster init`, and `MemberFollowing` keeps its members current.
/// - `JoinPortClient` and `RotationFiles` are what a recovery shares with a rotation of the CA.
///
/// Imports: `CommandBase`, `UserOperations`, `Client`, `RPC`, `TLS`, and the libraries that define
/// the records.
/// Never: a command, `Store`.

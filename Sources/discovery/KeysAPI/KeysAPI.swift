/// Translates between etcd's v2 HTTP API and the store's directory tree. Responses reproduce
/// etcd's, including the quirks that clients rely on.
///
/// - `Route` selects the endpoint by path.
/// - `KeysPlan` parses GET, PUT, POST and DELETE on `/v2/keys` into a `TreeRequest`, a watch or an
///   error. `Form` parses queries and form bodies as Go's net/http does, and `MediaType` their type.
/// - `AuthPlan`, `MembersPlan` and `RegistryPlan` do the same for `/v2/auth`, `/v2/members` and
///   etcd's discovery protocol.
/// - `KeysAnswer` is a status, headers and JSON. `V2ResponseCache` caches GET responses.
/// - `Tenant` confines a container to its part of the tree.
///
/// Invariants:
/// - No sockets, clocks or waiting: time is an argument.
/// - Only the tree is reachable. The v3 keys and the system keys are a separate keyspace.
///
/// Imports: `Wire`, `Base`. Never: `HTTP`, `Client`.
internal import Wire

/// etcd's keys API (v2, HTTP and JSON) in terms of the store's directory tree.
///
/// Picture an interpreter at a counter. Old customers speak a dialect with quirks that their programs
/// rely on; the clerk behind speaks ours. The interpreter decides nothing: he turns a request into a
/// `TreeRequest`, and what comes back into the words that the customer expects, byte for byte.
///
/// - `Form`: queries and forms as Go reads them, whose habits became part of the API.
/// - `KeysPlan`: what a request wants, or what is wrong with it.
/// - `MembersPlan`, `AccessPlan`: the same for what is beside the keys.
/// - `KeysAnswer`: a status, headers and JSON.
/// - `Recollection`: what was answered, for as long as it is true.
///
/// Invariants:
/// - Values in, values out: no sockets, no clock, no waiting.
/// - Only the tree can be named here. The store's keys and its own records are another keyspace, which
///   no path leads to.
///
/// Imports: `Wire`, `Base`. Never: `HTTP`, `Client`.
internal import Wire

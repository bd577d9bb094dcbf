/// etcd's newer API, as its JSON gateway speaks it (v3 over HTTP), in terms of the store's own calls.
///
/// Picture a letter-box with a clerk behind it: letters come in one handwriting, the clerk copies them
/// onto the house's forms, and copies the answers back. What he cannot find a form for he returns with
/// a word why.
///
/// - `Fields`: a message of proto3 as JSON has it: bytes in base64, long numbers in quotes, either spelling.
/// - `GatewayPlan`: which call a request comes to, or the answer, if that is known already.
/// - `GatewayAnswer`: a status and JSON, for every message and every error of the store.
/// - `UserKeys`: the fence around the keys that are Martlet's own.
///
/// Invariants:
/// - Values in, values out: no sockets, no clock, no waiting.
/// - No plan names a key that begins with a zero byte but `UserKeys.nowhere`, which nobody has. Ranges
///   begin at the first key of the users, names of locks and elections are theirs.
///
/// Imports: `Wire`, `Base`. Never: `HTTP`, `Client`.
internal import Wire

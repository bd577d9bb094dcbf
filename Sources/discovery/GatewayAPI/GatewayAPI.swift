/// Translates between etcd's v3 JSON gateway (v3 over HTTP) and the store's calls.
///
/// - `Fields` reads proto3 JSON: bytes in base64, 64-bit integers in quotes, snake_case or
///   camelCase.
/// - `GatewayPlan` is the store call for a request, or the response if no call is needed.
/// - `GatewayAnswer` is the HTTP status and JSON for a store response or error.
/// - `TransactionRules` has etcd's checks of a transaction and the revisions in its response.
/// - `UserKeys` keeps requests away from Martlet's system keys.
///
/// Invariants:
/// - Everything is a pure function: no sockets, clocks or waiting.
/// - No plan names a key that starts with a zero byte, except `UserKeys.nowhere`, which never
///   exists. Ranges are clamped to user keys, and lock and election names must be user keys.
///
/// Imports: `KeysAPI`, `Wire`, `Base`. Never: `HTTP`, `Client`.
internal import Wire

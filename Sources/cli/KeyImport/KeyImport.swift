/// The formats that `martlet store import` reads, and the comparison that ends a copy from etcd.
///
/// - `RecordSplitter` cuts JSON Lines, or a dump of any size, into one record per key.
/// - `RowEncoding` tells Martlet's rows, which hold text, from etcd's, which hold base64.
/// - `EtcdRange` and `EtcdNode` decode the responses of etcd's v3 JSON gateway and v2 API.
/// - `Comparison` lists what differs between etcd and the store.
///
/// Imports: `Base`. Never: I/O or a clock.

/// Why an input cannot be imported.
package struct ImportFault: Error, Equatable, Sendable {
    package var message: String

    init(_ message: String) { self.message = message }
}

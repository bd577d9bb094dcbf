/// TLS 1.3 with mutual authentication, and X.509 certificates, on OpenSSL. It does no I/O.
///
/// - `TLSSession` is one TLS connection: it converts between network bytes and plaintext.
/// - `TLSContext` is the configuration that connections share: our certificate and key, and the
///   trusted CAs. `Keyring` holds the current one, so that reloaded files apply to new
///   connections. Its `RevocationList`s and its `DenyList` also end connections that are open.
/// - `Certificate`, `PrivateKey` and `Issuer` parse and create certificates. `CertificateRejection` and
///   `Failure` describe why a certificate or connection was rejected.
///
/// Identities:
/// - A **server**, including a member on its client port, is verified against the dialled address:
///   a DNS name or IP address among its subject alternative names, never its common name.
/// - A **member** has the URI `urn:martlet:member:NAME` among its alternative names. Members
///   verify that name instead of the address, which may change. The URI does not name a
///   cluster: the members' CA defines it.
/// - A **client** is the user in its common name. A member's common name is `member:NAME`, and
///   a worker's is `worker:NAME`.
///
/// Invariants:
/// - Only TLS 1.3 is used, without renegotiation. Servers accept only the ALPN protocol
///   `martlet/1`.
/// - There are no session tickets: connections last for days, a full handshake takes under 0.5 ms,
///   and every connection is verified against the current certificates.
/// - A turn's output is encrypted at once, in records of up to 16 KiB, with one copy.
/// - A missing close_notify cannot hide truncation, because frames carry their length.
///
/// Imports: `CTLS`, `Base`, the C library for addresses and dates. Never: sockets, files, the
/// meaning of the plaintext.
package enum ALPN {
    package static let name = "martlet/1"
}

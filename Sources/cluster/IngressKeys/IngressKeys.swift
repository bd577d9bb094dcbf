/// The certificates of domains with their private keys, and the key of the ACME account.
///
/// - `ServerCertificate` checks a key and a chain, whoever has supplied them.
/// - The extension of `PrivateKey` computes an account's thumbprint.
///
/// Invariants:
/// - What is stored and given to haproxy is PEM that was written here, never the text that was read.
///
/// Imports: `ServiceRegistration`, `TLS`, `CTLS`, `Wire`, `Base`. Never: the store, files, clocks.
internal import Base
internal import CTLS
package import TLS

extension PrivateKey {
    /// The thumbprint of a P-256 key (RFC 7638), whose point is the end of its public key in DER.
    package var thumbprint: String? {
        let lines = String(decoding: publicKey.pem, as: UTF8.self).split(separator: "\n")
        guard let der = Base64.decode(lines.filter { !$0.hasPrefix("-") }.joined()), der.count == 91
        else { return nil }
        let (x, y) = (base64URL(Array(der[27..<59])), base64URL(Array(der[59...])))
        let json = Array(#"{"crv":"P-256","kty":"EC","x":"\#(x)","y":"\#(y)"}"#.utf8)
        var digest = [UInt8](repeating: 0, count: 32)
        guard unsafe EVP_Digest(json, json.count, &digest, nil, EVP_sha256(), nil) == 1 else {
            return nil
        }
        return base64URL(digest)
    }
}

func base64URL(_ bytes: [UInt8]) -> String {
    String(Base64.encode(bytes).filter { $0 != "=" }.map { $0 == "+" ? "-" : $0 == "/" ? "_" : $0 })
}

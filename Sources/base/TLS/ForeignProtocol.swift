package import Base

/// A protocol that clients of etcd speak, and that Martlet's own ports do not serve.
package enum ForeignProtocol: Equatable, Sendable, CustomStringConvertible {
    case http
    /// HTTP/2, which gRPC runs on.
    case http2

    /// From the first bytes of a connection.
    package init?(opening bytes: Bytes) {
        let start = bytes.extracting(first: 8).array
        let methods = ["GET ", "HEAD ", "POST ", "PUT ", "DELETE ", "OPTIONS ", "PATCH "]
        if start.starts(with: "PRI * ".utf8) {
            self = .http2
        } else if methods.contains(where: { start.starts(with: $0.utf8) }) {
            self = .http
        } else {
            return nil
        }
    }

    /// From the body of a ClientHello's ALPN extension (RFC 7301). Nil if it offers our protocol.
    init?(alpnExtension bytes: [UInt8]) {
        var names: [String] = []
        var rest = bytes.dropFirst(2)
        while let length = rest.popFirst() {
            names.append(String(decoding: rest.prefix(Int(length)), as: UTF8.self))
            rest = rest.dropFirst(Int(length))
        }
        if names.contains(ALPN.name) { return nil }
        // gRPC offers only HTTP/2; other clients offer both versions.
        if names.contains("http/1.1") {
            self = .http
        } else if names.contains("h2") {
            self = .http2
        } else {
            return nil
        }
    }

    package var description: String {
        let client = self == .http ? "HTTP" : "gRPC or HTTP/2, as etcdctl does"
        return "the client speaks \(client), but \(ForeignProtocol.advice)"
    }

    package static let advice =
        "this port serves only Martlet's own protocol; use the 'martlet' command, or etcd's v2 API "
        + "and v3 JSON gateway of martlet-discovery (by default http://127.0.0.1:2379)"
}

/// The messages of version 3 of the Omaha protocol, as update_engine and Nebraska use it.
///
/// Both directions are here, for martlet-update and martlet-update-server. Unknown elements and
/// attributes are ignored. Attributes that begin with `_` are Martlet's own.
///
/// Imports: `XML`, `Base`. Never: sockets, policy.
internal import XML

package enum Omaha {
    /// The application ID of Martlet's image.
    package static let martletID = "6d617274-6c65-4000-8000-757064617465"
    /// Bytes of a request or a response.
    package static let messageLimit = 64 << 10
    /// Bytes of an ID, a version or another value that is kept.
    package static let valueLimit = 128

    /// Returns the root element of a message, which must have this name.
    static func parse(_ bytes: [UInt8], root name: String) throws(OmahaError) -> XMLElement {
        guard bytes.count <= messageLimit else {
            throw OmahaError("it is over \(messageLimit) bytes")
        }
        let root: XMLElement
        do { root = try XMLElement(parsing: bytes) } catch { throw OmahaError(error.reason) }
        guard root.name == name else { throw OmahaError("its root element is not <\(name)>") }
        guard root["protocol"] == "3.0" else { throw OmahaError("its protocol is not 3.0") }
        return root
    }

    /// Clients send an ID with or without braces, in either case.
    package static func normalize(id: String) -> String {
        var bytes = Array(id.utf8)
        if bytes.count > 1, bytes.first == UInt8(ascii: "{"), bytes.last == UInt8(ascii: "}") {
            bytes = Array(bytes.dropFirst().dropLast())
        }
        return String(decoding: bytes.map { (65...90).contains($0) ? $0 + 32 : $0 }, as: UTF8.self)
    }
}

package struct OmahaError: Error, Equatable, Sendable, CustomStringConvertible {
    package var description: String

    init(_ description: String) { self.description = description }
}

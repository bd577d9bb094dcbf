/// Reads and writes the small XML documents of Omaha and S3. The parser is Expat.
///
/// Invariants:
/// - A DOCTYPE is refused, so no document can define an entity.
/// - The depth of a document is bounded. Its size is the caller's to bound.
///
/// Imports: `CExpat`. Never: files, namespaces, the meaning of an element.

/// An element with its attributes, text and children.
package struct XMLElement: Equatable {
    struct Attribute: Equatable {
        var name: String
        var value: String
    }

    /// Why bytes are not an acceptable document, as a clause that begins with "it".
    package struct Fault: Error, Equatable {
        package let reason: String
    }

    package let name: String
    var attributes: [Attribute]
    /// The character data that was read. No document that Martlet writes has any.
    var text: [UInt8] = []
    package internal(set) var children: [XMLElement]

    /// Returns the root element of a document.
    package init(parsing bytes: [UInt8]) throws(Fault) { self = try XMLReader().parse(bytes) }

    /// Attributes without a value are left out.
    package init(
        _ name: String, _ attributes: KeyValuePairs<String, String?> = [:],
        _ children: [XMLElement] = []
    ) {
        self.name = name
        self.attributes = attributes.compactMap { name, value in
            value.map { Attribute(name: name, value: $0) }
        }
        self.children = children
    }

    /// Empty if the attribute is missing.
    package subscript(attribute: String) -> String {
        attributes.first { $0.name == attribute }?.value ?? ""
    }

    package func child(_ name: String) -> XMLElement? { children.first { $0.name == name } }
    package func all(_ name: String) -> [XMLElement] { children.filter { $0.name == name } }

    /// The text of the first child of this name.
    package func text(of name: String) -> String? {
        child(name).map { String(decoding: $0.text, as: UTF8.self) }
    }

    package var document: [UInt8] {
        var bytes = Array("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n".utf8)
        bytes.reserveCapacity(1_024)
        write(into: &bytes)
        return bytes + [0x0A]
    }

    private func write(into bytes: inout [UInt8]) {
        bytes += "<\(name)".utf8
        for attribute in attributes {
            bytes += " \(attribute.name)=\"".utf8
            for byte in attribute.value.utf8 { Self.escape(byte, into: &bytes) }
            bytes.append(UInt8(ascii: "\""))
        }
        bytes.append(UInt8(ascii: ">"))
        for child in children { child.write(into: &bytes) }
        bytes += "</\(name)>".utf8
    }

    private static func escape(_ byte: UInt8, into bytes: inout [UInt8]) {
        switch byte {
        case UInt8(ascii: "&"): bytes += "&amp;".utf8
        case UInt8(ascii: "<"): bytes += "&lt;".utf8
        case UInt8(ascii: ">"): bytes += "&gt;".utf8
        case UInt8(ascii: "\""): bytes += "&quot;".utf8
        case 9, 10, 13: bytes += "&#\(byte);".utf8
        // XML 1.0 cannot hold the other control characters.
        case 0..<0x20: bytes.append(UInt8(ascii: "?"))
        default: bytes.append(byte)
        }
    }
}

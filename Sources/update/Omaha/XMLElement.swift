/// An element with its attributes and children. Omaha's messages have no text.
struct XMLElement: Equatable {
    struct Attribute: Equatable {
        var name: String
        var value: String
    }

    var name: String
    var attributes: [Attribute]
    var children: [XMLElement]

    /// Attributes without a value are left out.
    init(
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
    subscript(attribute: String) -> String {
        attributes.first { $0.name == attribute }?.value ?? ""
    }

    func child(_ name: String) -> XMLElement? { children.first { $0.name == name } }
    func all(_ name: String) -> [XMLElement] { children.filter { $0.name == name } }

    var document: [UInt8] {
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

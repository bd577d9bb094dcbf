internal import Base
internal import Wire

/// JSON as Go's encoder writes it: no blanks, and in texts nothing that HTML could trip over.
struct GoJSON {
    private(set) var bytes: [UInt8] = {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(512)
        return bytes
    }()
    private var isFirst = true

    /// With the newline that an encoder puts behind each value.
    var line: [UInt8] {
        mutating get {
            bytes.append(0x0A)
            return bytes
        }
    }

    static func hex(_ number: UInt64) -> String { String(number, radix: 16) }

    mutating func object(_ fields: (inout GoJSON) -> Void) {
        enclosed("{", "}", fields)
    }

    mutating func array(_ items: (inout GoJSON) -> Void) {
        enclosed("[", "]", items)
    }

    private mutating func enclosed(
        _ open: Unicode.Scalar, _ close: Unicode.Scalar, _ parts: (inout GoJSON) -> Void
    ) {
        let outer = isFirst
        bytes.append(UInt8(ascii: open))
        isFirst = true
        parts(&self)
        bytes.append(UInt8(ascii: close))
        isFirst = outer
    }

    mutating func item(_ value: (inout GoJSON) -> Void) {
        if !isFirst { bytes.append(UInt8(ascii: ",")) }
        isFirst = false
        value(&self)
    }

    mutating func field(_ name: String, _ value: (inout GoJSON) -> Void) {
        item {
            $0.bytes.append(UInt8(ascii: "\""))
            $0.bytes.append(contentsOf: name.utf8)
            $0.bytes.append(UInt8(ascii: "\""))
            $0.bytes.append(UInt8(ascii: ":"))
            value(&$0)
        }
    }

    mutating func field(_ name: String, _ number: Int64) { field(name) { $0.number(number) } }

    private mutating func number(_ number: Int64) {
        if number < 0 { bytes.append(UInt8(ascii: "-")) }
        Decimal.append(number.magnitude, to: &bytes)
    }

    mutating func field(_ name: String, _ value: Bool) {
        field(name) { $0.bytes.append(contentsOf: (value ? "true" : "false").utf8) }
    }

    mutating func field(_ name: String, text: [UInt8]) { field(name) { $0.text(text) } }

    mutating func null() { bytes += Array("null".utf8) }

    /// Bytes that are no UTF-8 become U+FFFD each.
    mutating func text(_ text: [UInt8]) {
        bytes.append(UInt8(ascii: "\""))
        defer { bytes.append(UInt8(ascii: "\"")) }
        guard !text.allSatisfy(GoJSON.isPlain) else { return bytes.append(contentsOf: text) }
        for scalar in String(decoding: text, as: UTF8.self).unicodeScalars {
            switch scalar {
            case "\"", "\\": bytes += [UInt8(ascii: "\\"), UInt8(ascii: scalar)]
            case "\n": bytes += Array("\\n".utf8)
            case "\r": bytes += Array("\\r".utf8)
            case "\t": bytes += Array("\\t".utf8)
            case "<", ">", "&", "\u{2028}", "\u{2029}", "\0"..<" ", "\u{FFFD}":
                bytes += Array("\\u".utf8)
                for shift in [12, 8, 4, 0] {
                    bytes.append(Hex.digit(UInt8(scalar.value >> UInt32(shift) & 15)))
                }
            default: bytes.append(contentsOf: UTF8.encode(scalar)!)
            }
        }
    }

    /// Whether it stands for itself, as nearly all do.
    private static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "<"), UInt8(ascii: ">"),
            UInt8(ascii: "&"):
            false
        default: (0x20..<0x7F).contains(byte)
        }
    }

    // MARK: Nodes

    /// A node, and as its children those of `rest` that begin with its key.
    mutating func node(_ node: TreeNode, within rest: inout ArraySlice<TreeNode>) {
        let start = bytes.count
        if !node.key.isEmpty {
            bytes += GoJSON.key
            text(node.key)
        }
        if node.hasValue {
            bytes += GoJSON.value
            text(node.value)
        }
        if node.directory { bytes += ",\"dir\":true".utf8 }
        if node.expires { writeEnd(of: node) }
        if let next = rest.first, next.isInside(node) {
            bytes += ",\"nodes\":".utf8
            children(of: node, &rest)
        }
        if node.modifiedIndex != 0 {
            bytes += GoJSON.modifiedIndex
            number(Int64(clamping: node.modifiedIndex))
        }
        if node.createdIndex != 0 {
            bytes += GoJSON.createdIndex
            number(Int64(clamping: node.createdIndex))
        }
        // Each wrote a comma before itself; the first one opens the node.
        if bytes.count == start { bytes.append(UInt8(ascii: ",")) }
        bytes[start] = UInt8(ascii: "{")
        bytes.append(UInt8(ascii: "}"))
    }

    private static let key = Array(",\"key\":".utf8)
    private static let value = Array(",\"value\":".utf8)
    private static let modifiedIndex = Array(",\"modifiedIndex\":".utf8)
    private static let createdIndex = Array(",\"createdIndex\":".utf8)

    private mutating func writeEnd(of node: TreeNode) {
        bytes += ",\"expiration\":".utf8
        text(Array(UTC.exact(Instant(nanoseconds: UInt64(clamping: node.expiration))).utf8))
        guard node.ttl != 0 else { return }
        bytes += ",\"ttl\":".utf8
        number(node.ttl)
    }

    private mutating func children(of node: TreeNode, _ rest: inout ArraySlice<TreeNode>) {
        var left = rest
        array {
            while let next = left.first, next.isInside(node) {
                left.removeFirst()
                $0.item { $0.node(next, within: &left) }
            }
        }
        rest = left
    }
}

extension TreeNode {
    fileprivate func isInside(_ other: TreeNode) -> Bool {
        key.count > other.key.count + 1 && key.starts(with: other.key)
            && key[other.key.count] == UInt8(ascii: "/")
    }
}

package import Base

/// A file or directory of etcd's v2 tree.
package struct EtcdNode: Equatable, Sendable {
    package var path: [UInt8]
    /// Nil for a directory.
    package var value: [UInt8]?
    /// The remaining seconds; nil if it does not expire.
    package var ttl: UInt64?
    /// The index that it is named after, if it is an in-order key.
    package var orderIndex: UInt64?

    package var isDirectory: Bool { value == nil }

    /// etcd's JSON replaces bytes that are not UTF-8 with U+FFFD, so such a node may have had others.
    package var hasReplacementCharacter: Bool {
        String(decoding: path + (value ?? []), as: UTF8.self).unicodeScalars.contains("\u{FFFD}")
    }

    /// The nodes in the response to a GET, each directory before its contents, without the root.
    package static func all(in response: JSON) throws(ImportFault) -> [EtcdNode] {
        guard let top = response["node"] else { throw ImportFault("missing \"node\"") }
        var nodes: [EtcdNode] = []
        var pending = [top]
        while let json = pending.popLast() {
            if let path = json["key"]?.text, path != "/" { nodes.append(try EtcdNode(json, path)) }
            pending += (json["nodes"]?.items ?? []).reversed()
        }
        return nodes
    }

    private init(_ json: JSON, _ text: String) throws(ImportFault) {
        path = Array(text.utf8)
        value = json["dir"]?.isTrue == true ? nil : Array((json["value"]?.text ?? "").utf8)
        if json["expiration"] != nil || json["ttl"] != nil {
            ttl = UInt64(clamping: try json.etcdInteger("ttl"))
        }
        let name = path.split(separator: UInt8(ascii: "/")).last ?? []
        if name.count == 20, let index = UInt64(String(decoding: name, as: UTF8.self)),
            try index <= json.etcdInteger("modifiedIndex")
        {
            orderIndex = index
        }
    }
}

package import Base

/// What "key" and "value" of a row hold.
package enum RowEncoding: Equatable, Sendable {
    /// Martlet's rows.
    case text
    /// etcd's rows.
    case base64

    /// Both programs print revisions next to a key, so the order and types of the fields decide.
    /// Throws if those were changed and the row could be either.
    package init(of row: JSON) throws(ImportFault) {
        guard case .object(let members) = row, let key = row["key"]?.text, row["value64"] == nil,
            let revision = row["create_revision"] ?? row["mod_revision"] ?? row["createRevision"]
        else {
            self = .text
            return
        }
        let names = members.map(\.name).drop { $0 != "key" }
        let isFirst = members[0].name == "key"
        if revision.text != nil || (isFirst && names.starts(with: ["key", "create_revision"])) {
            self = .base64
        } else if names.starts(with: ["key", "value", "create_revision", "mod_revision", "version"])
            || Base64.decode(key) == nil || Base64.decode(row["value"]?.text ?? "") == nil
        {
            self = .text
        } else {
            throw ImportFault(
                "the key and value could be text, or base64 from etcd; add --format etcd or "
                    + "--format martlet")
        }
    }

    /// Whether a key is the base64 of printable ASCII, which is unlikely by chance.
    package static func looksEncoded(_ key: [UInt8]) -> Bool {
        Base64.decode(String(decoding: key, as: UTF8.self))?.allSatisfy { (0x20..<0x7F) ~= $0 }
            ?? false
    }
}

package import Base

/// A v3 key, as etcdctl and the JSON gateway print it. Both leave out fields that are empty or 0.
package struct EtcdKeyValue: Equatable, Sendable {
    package var key: [UInt8]
    package var value: [UInt8]
    /// 0 for none.
    package var lease: Int64

    package init(_ json: JSON) throws(ImportFault) {
        key = try json.etcdBytes("key")
        value = try json.etcdBytes("value")
        lease = try json.etcdInteger("lease")
        guard !key.isEmpty else { throw ImportFault("missing \"key\"") }
    }
}

/// The response to a v3 range request.
package struct EtcdRange: Equatable, Sendable {
    /// etcd's current revision, also if an earlier one was read.
    package var revision: Int64
    package var pairs: [EtcdKeyValue]
    /// The number of keys in the range, regardless of the limit.
    package var count: Int64
    package var hasMore: Bool

    package init(_ json: JSON) throws(ImportFault) {
        guard let header = json["header"] else { throw ImportFault("missing \"header\"") }
        revision = try header.etcdInteger("revision")
        pairs = try (json["kvs"]?.items ?? []).map(EtcdKeyValue.init)
        count = try json.etcdInteger("count")
        hasMore = json["more"]?.isTrue ?? false
    }
}

extension JSON {
    /// A number, which the gateway writes as a string. 0 if it is absent.
    package func etcdInteger(_ name: String) throws(ImportFault) -> Int64 {
        guard let field = self[name], field != .null else { return 0 }
        if case .integer(let number) = field { return number }
        guard let number = field.text.flatMap({ Int64($0) }) else {
            throw ImportFault("\"\(name)\" must be an integer")
        }
        return number
    }

    fileprivate func etcdBytes(_ name: String) throws(ImportFault) -> [UInt8] {
        guard let field = self[name], field != .null else { return [] }
        guard let bytes = field.text.flatMap(Base64.decode) else {
            throw ImportFault(
                "\"\(name)\" is not base64, as it is in etcd's format; for text, add --format martlet"
            )
        }
        return bytes
    }
}

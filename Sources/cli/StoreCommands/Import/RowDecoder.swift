internal import ArgumentParser
internal import Base
internal import CommandBase
internal import KeyImport
internal import Wire

/// The values of `--format`.
package enum ImportFormat: String, ExpressibleByArgument, CaseIterable, Sendable {
    case auto, martlet, etcd
}

/// Turns the records of an import into puts, and remembers what the user should be warned of.
struct RowDecoder {
    private let format: ImportFormat
    private let lease: Int64
    private var etcdRows = 0
    private var etcdValues = 0
    private var leasedRows = 0
    private var isPartial = false
    /// Whether all text keys so far look like base64; nil before the first.
    private var looksEncoded: Bool?

    init(_ format: ImportFormat, lease: Int64) {
        self.format = format
        self.lease = lease
    }

    var warnings: [String] {
        [
            leasedRows == 0 || lease != 0
                ? nil
                : "\(Formatting.count(leasedRows, "key")) had a lease in etcd and will not expire "
                    + "here, because a dump has no TTLs; --from-etcd copies leases",
            isPartial ? "the dump has only part of its range: it was taken with --limit" : nil,
            etcdRows == 0 || etcdValues > 0
                ? nil : "all values are empty; check that the dump was not taken with --keys-only",
            looksEncoded != true || format != .auto
                ? nil
                : "the keys were stored as written, but look like base64; if they are from etcd, "
                    + "delete them and import again with --format etcd",
        ].compactMap { $0 }
    }

    /// Nil for a record that holds no key.
    mutating func put(_ record: RecordSplitter.Record) throws(CommandError) -> PutRequest? {
        guard record.kind != .skipped else { return nil }
        let json: JSON
        do throws(JSON.Fault) {
            json = try JSON(parsing: record.bytes)
        } catch {
            throw .failed("invalid JSON: \(error.what), at byte \(error.at)")
        }
        let hasKey = json["key"] != nil || json["key64"] != nil
        // etcdctl leaves "kvs" out if nothing matches.
        if record.kind == .envelope || (!hasKey && json["header"] != nil) {
            isPartial = isPartial || json["more"]?.isTrue == true
            return nil
        }
        guard hasKey || json["node"] == nil else {
            throw .failed("this is a response of etcd's v2 API; copy v2 keys with --from-etcd URL")
        }
        guard let pair = try etcdPair(json, record.kind) else { return try textPut(json) }
        return try put(pair)
    }

    /// Nil if the row is in Martlet's format.
    private func etcdPair(
        _ json: JSON, _ kind: RecordSplitter.Record.Kind
    ) throws(CommandError) -> EtcdKeyValue? {
        do throws(ImportFault) {
            let encoding: RowEncoding
            switch (format, kind) {
            case (_, .element(of: .etcd, _)), (.etcd, _): encoding = .base64
            case (_, .element(of: .martlet, _)), (.martlet, _): encoding = .text
            case (.auto, _): encoding = try RowEncoding(of: json)
            }
            return encoding == .base64 ? try EtcdKeyValue(json) : nil
        } catch {
            throw .failed(error.message)
        }
    }

    private mutating func put(_ pair: EtcdKeyValue) throws(CommandError) -> PutRequest {
        guard !SystemKeys.owns(pair.key) else { throw .failed(RowDecoder.reservedKey) }
        etcdRows += 1
        if !pair.value.isEmpty { etcdValues += 1 }
        if pair.lease != 0 { leasedRows += 1 }
        return PutRequest(key: pair.key, value: pair.value, lease: lease)
    }

    static let reservedKey = "keys that start with a zero byte are reserved for Martlet"

    private mutating func textPut(_ json: JSON) throws(CommandError) -> PutRequest {
        guard let key = try json.bytes("key") else { throw .failed("missing \"key\"") }
        guard !key.isEmpty else { throw .failed("the key is empty") }
        guard let value = try json.bytes("value") else { throw .failed("missing \"value\"") }
        if looksEncoded != false { looksEncoded = RowEncoding.looksEncoded(key) }
        return PutRequest(key: key, value: value, lease: lease)
    }
}

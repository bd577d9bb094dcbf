internal import Backups
internal import Base
internal import ObjectStorage
internal import ReleaseBundle
internal import TLS

/// The objects that Martlet itself keeps in a target: the index of each backup, and the parts of blobs.
///
/// A stream is cut into parts, which are compressed and encrypted one by one, as
/// `part.NAME.STREAM.NUMBER`. The object NAME is written last, and is an encrypted `BackupIndex`. A blob
/// has one stream. Release 3a990213 stored volumes in this way too, with a stream for each.
final class DataVault {
    /// The bytes of a stream in one part.
    static let part = 8 << 20

    let location: StorageLocation
    let keys: BackupKeys
    private let store: any ObjectStore
    private let session: any BackupSession

    init(_ location: StorageLocation, _ keys: [CAKey], _ session: any BackupSession) throws {
        (self.location, store, self.session) = (location, location.open(), session)
        self.keys = try BackupKeys(keys, session)
    }

    private func call<Value>(
        _ what: String, _ body: @escaping (any ObjectStore) throws(StorageFailure) -> Value
    ) throws -> Value {
        try session.blocking { [store, location] in
            try storage("\(what) in '\(location)'") { () throws(StorageFailure) in try body(store) }
        }
    }

    private func objects(_ prefix: String) throws -> [String] {
        try call("list the backups") { store throws(StorageFailure) in
            try store.list(prefix: prefix).map(\.name)
        }
    }

    func list(_ prefix: String) throws -> [BackupName] {
        try objects(prefix).compactMap { BackupName(ofAnySubject: $0) }
    }

    func canOpen(_ name: BackupName) -> Bool { keys.objectKey(for: name) != nil }

    private func key(for name: BackupName) throws -> [UInt8] {
        guard let key = keys.objectKey(for: name) else {
            throw BackupFailure(
                "no CA key at hand opens '\(name)'. Use the config file in the directory of 'martlet cluster init'"
            )
        }
        return key
    }

    private static func partName(_ name: BackupName, _ stream: Int, _ number: Int) -> String {
        "part.\(name).\(stream).\(String(10_000_000 + number).dropFirst())"
    }

    // MARK: Writing

    private func put(_ object: String, _ bytes: [UInt8], of name: BackupName) throws {
        let sealed = Envelope.seal(bytes, key: try key(for: name))
        try call("write a backup") { store throws(StorageFailure) in
            try store.put(object, bytes: sealed)
        }
    }

    /// From now on the backup is listed.
    func commit(_ index: BackupIndex) throws {
        try put(index.name.description, index.encoded, of: index.name)
    }

    /// `fill` passes a blob to its argument.
    func write(_ name: BackupName, fill: (([UInt8]) throws -> Void) throws -> Void) throws {
        var (index, buffer) = (BackupIndex(name: name, streams: [[]]), [UInt8]())
        do {
            try fill { bytes in
                buffer += bytes
                if buffer.count >= DataVault.part {
                    try add(exchange(&buffer, with: []), to: &index)
                }
            }
            if !buffer.isEmpty { try add(buffer, to: &index) }
            guard try objects("part.\(name).").count == index.streams[0].count else {
                throw BackupFailure("'\(location)' does not list all parts of the backup")
            }
            try commit(index)
        } catch {
            try? delete(name)
            throw error
        }
    }

    private func add(_ bytes: [UInt8], to index: inout BackupIndex) throws {
        let compressed = Zstd.compress(bytes, level: 3)
        try put(
            DataVault.partName(index.name, 0, index.streams[0].count), compressed, of: index.name)
        index.streams[0].append((bytes.count, SHA256.of(compressed)))
    }

    /// The index goes first.
    func delete(_ name: BackupName) throws {
        for object in [name.description] + (try objects("part.\(name).")) {
            try call("delete '\(name)'") { store throws(StorageFailure) in try store.delete(object)
            }
        }
    }

    func checkDeletion() throws {
        let name = "martlet-check-deletion"
        try call("delete a file") { store throws(StorageFailure) in
            try store.put(name, bytes: [0x0A])
            try store.delete(name)
        }
    }

    /// The subject's backups that have parts, and no index.
    func incomplete(_ subject: String) throws -> [BackupName] {
        let started = try objects("part.\(subject)-").compactMap {
            BackupName(
                ofAnySubject: $0.split(separator: ".", omittingEmptySubsequences: false).dropFirst()
                    .dropLast(2).joined(separator: "."))
        }
        return Set(started).subtracting(try list(subject + "-")).sorted()
    }

    // MARK: Reading

    private func get(_ object: String, of name: BackupName) throws -> [UInt8]? {
        let key = try key(for: name)
        let sealed = try call("read '\(object)'") { store throws(StorageFailure) in
            var sealed: [UInt8] = []
            try store.get(object) { bytes in
                sealed += bytes
                return sealed.count <= 8 * DataVault.part
            }
            return sealed
        }
        return Envelope.open(sealed, key: key)
    }

    /// Nil if it is damaged.
    func intactIndex(_ name: BackupName) throws -> BackupIndex? {
        try get(name.description, of: name).flatMap { BackupIndex(name, $0) }
    }

    func index(_ name: BackupName) throws -> BackupIndex {
        guard let index = try intactIndex(name) else {
            throw BackupFailure("the backup '\(name)' is damaged, or of a later release")
        }
        return index
    }

    /// Returns no bytes after the last part.
    func read(_ index: BackupIndex, stream: Int, part number: Int) throws -> [UInt8] {
        guard index.streams.indices.contains(stream) else {
            throw BackupFailure("the backup '\(index.name)' is incomplete")
        }
        guard number < index.streams[stream].count else { return [] }
        let (object, part) = (
            DataVault.partName(index.name, stream, number), index.streams[stream][number]
        )
        guard let compressed = try get(object, of: index.name),
            SHA256.of(compressed) == part.sha256,
            let bytes = Zstd.decompress(compressed, size: part.size)
        else { throw BackupFailure("the backup is damaged: '\(object)' is not what was written") }
        return bytes
    }
}

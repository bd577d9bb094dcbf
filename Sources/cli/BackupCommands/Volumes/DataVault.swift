internal import Backups
internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import ObjectStorage
internal import ReleaseBundle
internal import TLS
internal import Wire

/// The backups of volumes and pushed images in a target.
///
/// A backup has one or more streams. Each is cut into parts, which are compressed and encrypted one by
/// one, as `part.NAME.STREAM.NUMBER`. The object NAME is written last. It is an encrypted index in
/// JSON, with the size and the SHA-256 of each part.
final class DataVault {
    struct Index {
        let name: BackupName
        var data = VolumeSet()
        var streams: [[(size: Int, sha256: String)]] = []

        var size: Int { streams.joined().reduce(0) { $0 + $1.size } }
    }

    /// The bytes of a stream in one part.
    static let part = 8 << 20

    let location: StorageLocation
    private let store: any ObjectStore
    private let keys: [CAKey]
    private let blocking: BlockingCalls

    init(_ location: StorageLocation, _ keys: [CAKey], _ session: CommandContext) {
        (self.location, store, self.keys, blocking) = (
            location, location.open(), keys, BlockingCalls(session)
        )
    }

    private func call<Value>(
        _ what: String, _ body: @escaping (any ObjectStore) throws(StorageFailure) -> Value
    ) throws(CommandError) -> Value {
        try blocking.run { [store, location] () throws(CommandError) in
            try storage("\(what) in '\(location)'") { () throws(StorageFailure) in try body(store) }
        }
    }

    private func objects(_ prefix: String) throws(CommandError) -> [String] {
        try call("list the backups") { store throws(StorageFailure) in
            try store.list(prefix: prefix).map(\.name)
        }
    }

    func list(_ prefix: String) throws(CommandError) -> [BackupName] {
        try objects(prefix).compactMap { BackupName(ofAnySubject: $0) }
    }

    func canOpen(_ name: BackupName) -> Bool { keys.contains { $0.id == name.keyID } }

    private func key(for name: BackupName) throws(CommandError) -> [UInt8] {
        guard let hex = keys.first(where: { $0.id == name.keyID })?.backupSecret else {
            throw .failed(
                "no CA key at hand opens '\(name)'. Use the config file in the directory of 'martlet cluster init'"
            )
        }
        return stride(from: 0, to: hex.count, by: 2).map {
            Hex.value(hex[$0])! << 4 | Hex.value(hex[$0 + 1])!
        }
    }

    private static func partName(_ name: BackupName, _ stream: Int, _ number: Int) -> String {
        "part.\(name).\(stream).\(String(10_000_000 + number).dropFirst())"
    }

    // MARK: Writing

    private func put(_ object: String, _ bytes: [UInt8], of name: BackupName) throws(CommandError) {
        let sealed = Envelope.seal(bytes, key: try key(for: name))
        try call("write a backup") { store throws(StorageFailure) in
            try store.put(object, bytes: sealed)
        }
    }

    /// `fill` passes the streams to its argument, and no bytes at the end of each.
    @discardableResult
    func write(
        _ name: BackupName, of data: VolumeSet = VolumeSet(),
        fill: (([UInt8]) throws(CommandError) -> Void) throws(CommandError) -> Void
    ) throws(CommandError) -> Index {
        var (index, buffer) = (Index(name: name, data: data, streams: [[]]), [UInt8]())
        do throws(CommandError) {
            try fill { bytes throws(CommandError) in
                buffer += bytes
                if buffer.count >= DataVault.part || bytes.isEmpty && !buffer.isEmpty {
                    try add(exchange(&buffer, with: []), to: &index)
                }
                if bytes.isEmpty { index.streams.append([]) }
            }
            index.streams.removeLast()
            guard try objects("part.\(name).").count == index.streams.joined().count else {
                throw .failed("'\(location)' does not list all parts of the backup")
            }
            try put(name.description, index.encoded, of: name)
        } catch {
            try? delete(name)
            throw error
        }
        return index
    }

    private func add(_ bytes: [UInt8], to index: inout Index) throws(CommandError) {
        let (stream, compressed) = (index.streams.count - 1, Zstd.compress(bytes, level: 3))
        try put(
            DataVault.partName(index.name, stream, index.streams[stream].count), compressed,
            of: index.name)
        index.streams[stream].append((bytes.count, SHA256.of(compressed)))
    }

    /// The index goes first.
    func delete(_ name: BackupName) throws(CommandError) {
        for object in [name.description] + (try objects("part.\(name).")) {
            try call("delete '\(name)'") { store throws(StorageFailure) in try store.delete(object)
            }
        }
    }

    /// The subject's backups that have parts, and no index.
    func incomplete(_ subject: String) throws(CommandError) -> [BackupName] {
        let started = try objects("part.\(subject)-").compactMap {
            BackupName(
                ofAnySubject: $0.split(separator: ".", omittingEmptySubsequences: false).dropFirst()
                    .dropLast(2).joined(separator: "."))
        }
        return Set(started).subtracting(try list(subject + "-")).sorted()
    }

    // MARK: Reading

    private func get(_ object: String, of name: BackupName) throws(CommandError) -> [UInt8]? {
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

    func index(_ name: BackupName) throws(CommandError) -> Index {
        guard let bytes = try get(name.description, of: name), let index = Index(name, bytes) else {
            throw .failed("the backup '\(name)' is damaged, or of a later release")
        }
        return index
    }

    /// Returns no bytes after the last part.
    func read(_ index: Index, stream: Int, part number: Int) throws(CommandError) -> [UInt8] {
        guard index.streams.indices.contains(stream) else {
            throw .failed("the backup '\(index.name)' is incomplete")
        }
        guard number < index.streams[stream].count else { return [] }
        let (object, part) = (
            DataVault.partName(index.name, stream, number), index.streams[stream][number]
        )
        guard let compressed = try get(object, of: index.name),
            SHA256.of(compressed) == part.sha256,
            let bytes = Zstd.decompress(compressed, size: part.size)
        else { throw .failed("the backup is damaged: '\(object)' is not what was written") }
        return bytes
    }
}

extension DataVault.Index {
    fileprivate var encoded: [UInt8] {
        let json = JSON([
            "version": .integer(1), "name": .string(name.description),
            "namespace": .string(data.namespace),
            "units": .strings(data.units),
            "volumes": .array(
                data.volumes.map {
                    JSON([
                        "name": .string($0.name),
                        "kind": .string($0.isStateDirectory ? "state-directory" : "volume"),
                    ])
                }),
            "streams": .array(
                streams.map {
                    .array(
                        $0.map { JSON(["size": .count($0.size), "sha256": .string($0.sha256)]) })
                }),
        ])
        return Array(json.line.utf8)
    }

    fileprivate init?(_ name: BackupName, _ bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes), json["version"]?.integer == 1,
            json["name"]?.text == name.description
        else { return nil }
        self.init(name: name)
        data.namespace = json["namespace"]?.text ?? ""
        data.units = json["units"]?.items?.compactMap(\.text) ?? []
        for volume in json["volumes"]?.items ?? [] {
            data.volumes.append(
                VolumeName(
                    name: volume["name"]?.text ?? "",
                    isStateDirectory: volume["kind"]?.text != "volume"))
        }
        for stream in json["streams"]?.items ?? [] {
            streams.append(
                (stream.items ?? []).map {
                    (Int($0["size"]?.integer ?? 0), $0["sha256"]?.text ?? "")
                })
        }
    }
}

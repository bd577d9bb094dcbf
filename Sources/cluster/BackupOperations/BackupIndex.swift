package import Backups
internal import Base
internal import ClusterModel
package import Wire

/// What one backup consists of. It is stored as JSON: version 1 has `streams`, and version 2 `archives`.
package struct BackupIndex {
    /// A tar archive in the restic repository. That of a volume that did not exist is empty, and has no snapshot.
    struct Archive {
        var snapshot = ""
        var file = ""
        var size = 0
        /// What follows the series in the name of its repository.
        var repository = ""
    }

    package let name: BackupName
    package var data = VolumeSet()
    /// The parts of an image's blob, or of the archives that release 3a990213 has written.
    var streams: [[(size: Int, sha256: String)]] = []
    /// One for each of the outermost volumes.
    var archives: [Archive] = []
    /// The last time that the volumes began again before this backup.
    var freshStart: FreshStart?

    package var size: Int { (streams.joined().map(\.size) + archives.map(\.size)).reduce(0, &+) }
}

extension BackupIndex {
    var encoded: [UInt8] {
        let volumes = data.volumes.map {
            JSON([
                "name": .string($0.name),
                "kind": .string($0.isStateDirectory ? "state-directory" : "volume"),
            ])
        }
        let head: [JSON.Member] = [
            .init("version", .integer(name.isInRepository ? 2 : 1)),
            .init("name", .string(name.description)), .init("namespace", .string(data.namespace)),
            .init("units", .strings(data.units)), .init("volumes", .array(volumes)),
        ]
        return Array(JSON.object(head + (name.isInRepository ? snapshots : parts)).line.utf8)
    }

    private var parts: [JSON.Member] {
        let lists = streams.map {
            JSON.array($0.map { JSON(["size": .count($0.size), "sha256": .string($0.sha256)]) })
        }
        return [.init("streams", .array(lists))]
    }

    private var snapshots: [JSON.Member] {
        let list = archives.map {
            JSON.object(
                [
                    .init("snapshot", .string($0.snapshot)), .init("file", .string($0.file)),
                    .init("size", .count($0.size)),
                ]
                    + ($0.repository.isEmpty ? [] : [.init("repository", .string($0.repository))]))
        }
        let start = freshStart.map {
            JSON(["last_intact": .count($0.lastIntact), "accepted": .bool($0.isAccepted)])
        }
        return [.init("archives", .array(list)), .init("fresh_start", start ?? .null)]
    }

    init?(_ name: BackupName, _ bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes), json["name"]?.text == name.description,
            json["version"]?.integer == (name.isInRepository ? 2 : 1)
        else { return nil }
        self.init(name: name)
        data.namespace = json["namespace"]?.text ?? ""
        data.units = json["units"]?.items?.compactMap(\.text) ?? []
        data.volumes = (json["volumes"]?.items ?? []).map {
            VolumeName(name: $0["name"]?.text ?? "", isStateDirectory: $0["kind"]?.text != "volume")
        }
        let size = { (item: JSON) in Int(item["size"]?.integer ?? 0) }
        for stream in json["streams"]?.items ?? [] {
            streams.append((stream.items ?? []).map { (size($0), $0["sha256"]?.text ?? "") })
        }
        archives = (json["archives"]?.items ?? []).map {
            Archive(
                snapshot: $0["snapshot"]?.text ?? "", file: $0["file"]?.text ?? "", size: size($0),
                repository: $0["repository"]?.text ?? "")
        }
        guard let start = json["fresh_start"], let time = start["last_intact"]?.integer else {
            return
        }
        freshStart = FreshStart(
            lastIntact: UInt64(clamping: time), isAccepted: start["accepted"]?.isTrue == true)
    }
}

internal import Base
internal import ClusterModel
package import EventLoop
internal import ObjectStorage

/// All that is needed to read one archive from a repository, here or on a member.
package struct ResticDump {
    let location: StorageLocation
    let series: String
    let password: String
    let snapshot: String
    let file: String

    /// It takes no lock, so that neither a stale lock nor read-only credentials prevent a restore.
    package func start(on loop: Loop) throws -> ByteSource {
        let process = try ResticProcess(
            ["dump", "--no-lock", "--", snapshot, "/" + file],
            try ResticSettings(location, series: series), password: password, on: loop)
        return { try process.read() }
    }
}

extension ResticDump {
    /// One line of JSON, with the password and the credentials.
    var encoded: [UInt8] {
        let json = JSON([
            "location": location.json, "series": .string(series), "password": .string(password),
            "snapshot": .string(snapshot), "file": .string(file),
        ])
        return Array(json.line.utf8)
    }

    package init(decoding bytes: [UInt8]) throws {
        guard let json = try? JSON(parsing: bytes), let series = json["series"]?.text,
            let password = json["password"]?.text, let snapshot = json["snapshot"]?.text,
            let file = json["file"]?.text
        else { throw BackupFailure("the request for a backup is damaged, or of a later release") }
        self.init(
            location: try StorageLocation(json["location"] ?? .null), series: series,
            password: password, snapshot: snapshot, file: file)
    }
}

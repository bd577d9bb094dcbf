package import CloudConfig

extension SourceData {
    private static let keyNames = [
        "public-keys", "public_keys", "public-keys-data", "public_keys_data",
    ]

    /// `file` reads a file of the seed, and returns nil if it is missing.
    package init(noCloud place: String, file: (String) throws(Diagnostic) -> [UInt8]?)
        throws(Diagnostic)
    {
        guard let text = try file("user-data") else {
            throw Diagnostic(.error, "the NoCloud source '\(place)' has no 'user-data'")
        }
        self.init(name: "NoCloud \(place)", text: text)
        if readCloudInit(metadata: try file("meta-data") ?? [], "meta-data")?["network-interfaces"]
            != nil
        {
            warn("'network-interfaces' in meta-data is ignored; write a 'network-config'")
        }
        readNetwork("network-config") { () throws(Diagnostic) in
            try NetworkSettings(cloudInit: Field.yaml(file("network-config") ?? []))
        }
    }

    /// Takes the host name and the keys from metadata in cloud-init's form. Nil if that is empty or malformed.
    mutating func readCloudInit(metadata bytes: [UInt8], _ part: String) -> Field? {
        let count = findings.count
        let document = reading(part) { () throws(Diagnostic) in try Field.yaml(bytes)?.mapping() }
        let value = { (key: String) in (document ?? SourceData.block(key, of: bytes))?[key] }
        setMetadata(
            hostName: (value("local-hostname") ?? value("hostname"))?.text,
            sshKeys: SourceData.keyNames.flatMap { value($0)?.strings ?? [] },
            isComplete: findings.count == count)
        return document
    }

    /// The lines of one top-level key, which may be sound in a malformed document.
    private static func block(_ key: String, of bytes: [UInt8]) -> Field? {
        let lines = bytes.split(separator: 0x0A).drop { !$0.starts(with: "\(key):".utf8) }
        let count = lines.dropFirst().prefix { " -#".utf8.contains($0[$0.startIndex]) }.count
        return try? Field.yaml(Array(lines.prefix(count + 1).joined(separator: [0x0A])))
    }
}

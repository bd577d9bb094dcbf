import CloudConfig
import PlatformData

let key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKeTe2S4yqWPA3IbtrrPXHjLI1/r4OcLG4TNmVQUYaCO"
let userData = Array("#cloud-config\n".utf8)
let encodedUserData = "I2Nsb3VkLWNvbmZpZwo="

func seed(
    network: String? = nil, metadata: String = "public-keys: [\(key)]",
    text: String = "#cloud-config\n"
) throws -> SourceData {
    let files = ["user-data": text, "meta-data": metadata, "network-config": network]
    return try SourceData(noCloud: "seed") { files[$0]?.map { Array($0.utf8) } }
}

func drive(_ files: [String: String]) throws -> SourceData {
    try SourceData(configDrive: "drive") {
        files[String($0.trimmingPrefix("openstack/latest/"))].map { Array($0.utf8) }
    }
}

/// Each key of `routes` is the end of a path.
func service(_ routes: KeyValuePairs<String, String>) -> MetadataService {
    MetadataService(baseURL: nil) { request in
        routes.first { request.url.prefix { $0 != "?" }.hasSuffix($0.key) }.map {
            Array($0.value.utf8)
        }
    }
}

extension SourceData {
    /// Whether the file for systemd-networkd has all these lines, or runs of lines.
    func file(_ name: String, has lines: String..., cards: [NetworkCard] = []) -> Bool {
        let entries = NetworkdFiles(network, cards: cards, existing: []).entries
        let bytes = entries.first { $0.path.hasSuffix("/80-platform-" + name) }?.bytes ?? []
        return lines.allSatisfy { String(decoding: bytes, as: UTF8.self).contains("\n\($0)\n") }
    }

    func found(_ kind: Diagnostic.Kind, _ text: String) -> Bool {
        findings.contains { $0.kind == kind && $0.message.contains(text) }
    }
}

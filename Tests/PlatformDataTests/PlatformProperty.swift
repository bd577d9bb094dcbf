import CloudConfig
import PlatformData

/// The first invariant of `PlatformData` that `bytes` break as metadata and as network settings. The
/// fuzzer and the tests share it.
func brokenInvariant(_ bytes: [UInt8]) -> String? {
    let text = Array("#cloud-config".utf8)
    let file = { (name: String) throws(Diagnostic) -> [UInt8]? in
        name.contains("user") ? text : bytes
    }
    var service = MetadataService(baseURL: nil) { (request) throws(Diagnostic) in
        request.url.contains("userData") ? nil : try file(request.url)
    }
    _ = try? MetadataService.customData(in: bytes)
    let sources = [
        try? SourceData(noCloud: "seed", file: file),
        try? SourceData(configDrive: "drive", file: file),
        try? service.hetzner(), try? service.digitalOcean(), try? service.azure { text },
        try? SourceData.vmware { (name) throws(Diagnostic) in
            name.hasSuffix("encoding") ? nil : String(decoding: try file(name) ?? [], as: UTF8.self)
        },
    ]
    let cards = [NetworkCard(name: "ens3", macAddress: "bc:24:11:00:00:01")]
    for source in sources {
        guard let source, source.text == text else { return "the metadata has cost the user data" }
        let entries = NetworkdFiles(source.network, cards: cards, existing: []).entries
        guard Set(entries.map(\.path)).count == entries.count else {
            return "a file is written twice"
        }
        if let entry = entries.first(where: { !isSound($0) }) {
            return "'\(entry.path)' has unchecked text"
        }
    }
    return nil
}

private func isSound(_ entry: Plan.Entry) -> Bool {
    let lines = String(decoding: entry.bytes, as: UTF8.self).split(separator: "\n").dropFirst()
    return Names.components(ofPath: entry.path).count == 4
        && lines.allSatisfy { line in
            (line.hasPrefix("[") || line.split(separator: "=").count <= 2 && line.contains("="))
                && Names.consists(line, ofAlphanumericsAnd: "[]=:/.-_+*?!~ ")
        }
}

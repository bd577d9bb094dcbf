package import CloudConfig

extension MetadataService {
    package func hetzner() throws(Diagnostic) -> SourceData {
        let path = "/hetzner/v1/metadata"
        let (bytes, list) = (try document(path), try request(path + "/private-networks"))
        // Hetzner takes no binary user data, so tools encode it. No cloud-config or script is base64.
        let text = try request("/hetzner/v1/userdata")
        var data = SourceData(.hetzner, text: (try? SourceData.decode(text, "base64", "")) ?? text)
        let networks = data.reading("private-networks") { () throws(Diagnostic) in
            try Field.yaml(list ?? [])
        }
        let server = data.readCloudInit(metadata: bytes, "metadata")
        if let server {
            data.readNetwork("metadata") { () throws(Diagnostic) in
                try NetworkSettings(cloudInit: server["network-config"])
            }
        }
        let ipv6 = data.network?.links.first?.addresses.first { !$0.address.isIPv4 }
        data.setMetadata(
            hostName: data.metadata?.hostName, sshKeys: data.metadata?.sshKeys ?? [],
            addresses: [
                .privateIPv4: networks?.items.first?["ip"]?.text,
                .publicIPv4: server?["public-ipv4"]?.text, .publicIPv6: ipv6?.address.text,
            ], isComplete: server != nil && !data.findings.contains { $0.kind == .error })
        return data
    }
}

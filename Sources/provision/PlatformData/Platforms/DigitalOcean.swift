package import CloudConfig

extension MetadataService {
    package func digitalOcean() throws(Diagnostic) -> SourceData {
        let bytes = try document("/metadata/v1.json")
        var data = SourceData(.digitalocean, text: try request("/metadata/v1/user-data"))
        guard let droplet = data.json(bytes, "v1.json") else {
            data.setMetadata(
                hostName: try text("/metadata/v1/hostname"),
                sshKeys: [try text("/metadata/v1/public-keys") ?? ""], isComplete: false)
            return data
        }
        let address = { (kind: String, family: String) in
            droplet["interfaces"]?[kind]?.items.first?[family]?["ip_address"]?.text
        }
        data.setMetadata(
            hostName: droplet["hostname"]?.text, sshKeys: droplet["public_keys"]?.strings ?? [],
            addresses: [
                .privateIPv4: address("private", "ipv4"), .publicIPv4: address("public", "ipv4"),
                .publicIPv6: address("public", "ipv6"),
            ])
        data.readNetwork("v1.json") { () throws(Diagnostic) in try NetworkSettings(droplet: droplet)
        }
        return data
    }
}

extension NetworkSettings {
    /// The anchor address receives the traffic for a reserved address, and has no route of its own.
    fileprivate init(droplet: Field) throws(Diagnostic) {
        self.init()
        for kind in ["public", "private"] {
            for (number, card) in try droplet.required("interfaces").list(kind).enumerated() {
                var link = Link(name: kind + "\(number)", kind: .card)
                link.match.macAddress = try card.required("mac").macAddress()
                for subnet in ["ipv4", "ipv6", "anchor_ipv4"].compactMap({ card[$0] }) {
                    let mask = subnet["netmask"] ?? subnet["cidr"]
                    link.addresses.append(try address(subnet.required("ip_address"), mask: mask))
                    if links.isEmpty, subnet.key != "anchor_ipv4" {
                        try link.addGateway(subnet["gateway"])
                    }
                }
                try add(link, from: card)
            }
        }
        if let dns = droplet["dns"] { try resolver.read(dns, servers: "nameservers") }
    }
}

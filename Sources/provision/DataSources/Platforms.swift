internal import Base
package import CloudConfig
internal import Fetch
internal import YAML

extension DataSources {
    /// The user data and metadata of a platform.
    package func fetch(_ platform: Platform) throws(Diagnostic) -> SourceData {
        let client = HTTPClient(on: loop, .init(agent: "martlet", timeout: Limits.metadataTimeout))
        defer { client.close() }
        let base = settings.baseURL.map { $0.hasSuffix("/") ? String($0.dropLast()) : $0 }
        var service = MetadataService(
            sources: self, client: client, baseURL: base ?? MetadataService.linkLocalURL)
        let (text, metadata) =
            switch platform {
            case .ec2: try service.ec2()
            case .gce: try service.gce()
            case .openstack: try service.openStack()
            case .azure: try service.azure(wireServer: base ?? MetadataService.wireServerURL)
            case .digitalocean: try service.digitalOcean()
            case .hetzner: try service.hetzner()
            }
        return SourceData(name: "platform \(platform.rawValue)", text: text, metadata: metadata)
    }
}

/// The paths and formats of each platform.
extension MetadataService {
    fileprivate typealias Found = ([UInt8]?, Metadata)
    fileprivate static let wireServerURL = "http://168.63.129.16"

    /// IMDSv2. Services that imitate EC2 have no tokens.
    fileprivate mutating func ec2() throws(Diagnostic) -> Found {
        headers = ["X-aws-ec2-metadata-token-ttl-seconds: 600"]
        let token = try request("/latest/api/token", method: "PUT", absent: [405]).map(
            DataSources.line)
        headers = token.map { ["X-aws-ec2-metadata-token: \($0.filter { !$0.isNewline })"] } ?? []
        let root = "/latest/meta-data/"
        _ = try document(root + "instance-id")
        var keys: [String] = []
        for entry in (try text(root + "public-keys/") ?? "").split(whereSeparator: \.isNewline)
            .prefix(Limits.keys)
        {
            keys +=
                try text(root + "public-keys/\(entry.prefix(while: \.isNumber))/openssh-key").map {
                    [$0]
                } ?? []
        }
        let metadata = Metadata(
            hostName: try text(root + "hostname"), sshKeys: keys, addresses: try ec2Addresses())
        return (try request("/latest/user-data"), metadata)
    }

    private func ec2Addresses() throws(Diagnostic) -> [Variables.Name: String?] {
        [
            .privateIPv4: try text("/latest/meta-data/local-ipv4"),
            .publicIPv4: try text("/latest/meta-data/public-ipv4"),
        ]
    }

    fileprivate mutating func gce() throws(Diagnostic) -> Found {
        headers = ["Metadata-Flavor: Google"]
        let instance = "/computeMetadata/v1/instance/"
        let name = DataSources.line(try document(instance + "hostname"))
        var keys = [try text(instance + "attributes/ssh-keys")]
        if try text(instance + "attributes/block-project-ssh-keys")?.lowercased() != "true" {
            keys.append(try text("/computeMetadata/v1/project/attributes/ssh-keys"))
        }
        // Each line is USER:KEY. A key with an expiry would outlive it here.
        let lines = keys.compactMap { $0 }.joined(separator: "\n").split(
            whereSeparator: \.isNewline
        ).filter { !$0.contains("expireOn") }
        let metadata = Metadata(
            hostName: name, sshKeys: lines.map { String($0.drop { $0 != ":" }.dropFirst()) },
            addresses: [
                .privateIPv4: try text(instance + "network-interfaces/0/ip"),
                .publicIPv4: try text(
                    instance + "network-interfaces/0/access-configs/0/external-ip"),
            ])
        let data = try request(instance + "attributes/user-data")
        let isEncoded = try text(instance + "attributes/user-data-encoding") == "base64"
        return (isEncoded ? try MetadataService.base64(data) : data, metadata)
    }

    fileprivate func openStack() throws(Diagnostic) -> Found {
        let metadata = Metadata(
            openStack: try json("/openstack/latest/meta_data.json"), addresses: try ec2Addresses())
        return (try request("/openstack/latest/user_data"), metadata)
    }

    fileprivate mutating func azure(wireServer: String) throws(Diagnostic) -> Found {
        headers = ["Metadata: true"]
        let instance = try json("/metadata/instance?api-version=2021-02-01")
        let compute = instance["compute"]
        let address = instance["network"]?["interface"]?.items?.first?["ipv4"]?["ipAddress"]?.items?
            .first
        let metadata = Metadata(
            hostName: compute?["osProfile"]?["computerName"]?.text ?? compute?["name"]?.text,
            sshKeys: compute?["publicKeys"]?.items?.compactMap { $0["keyData"]?.text } ?? [],
            addresses: [
                .privateIPv4: address?["privateIpAddress"]?.text,
                .publicIPv4: address?["publicIpAddress"]?.text,
            ])
        let data = try request(
            "/metadata/instance/compute/userData?api-version=2021-01-01&format=text")
        baseURL = wireServer
        do throws(Diagnostic) {
            try reportReady()
        } catch {
            sources.report(
                Diagnostic(
                    .warning, "Azure was not told that the machine is ready: \(error.message)"))
        }
        return (try MetadataService.base64(data), metadata)
    }

    /// Without this report, Azure counts the deployment as failed.
    private mutating func reportReady() throws(Diagnostic) {
        headers = [
            "x-ms-version: 2012-11-30", "x-ms-agent-name: martlet",
            "Content-Type: text/xml; charset=utf-8",
        ]
        let state = DataSources.line(try document("/machine?comp=goalstate"))
        let value = { (name: String) in
            state.firstRange(of: "<\(name)>").map { state[$0.upperBound...].prefix { $0 != "<" } }
                ?? ""
        }
        let report =
            "<?xml version=\"1.0\" encoding=\"utf-8\"?><Health>"
            + "<GoalStateIncarnation>\(value("Incarnation"))</GoalStateIncarnation><Container>"
            + "<ContainerId>\(value("ContainerId"))</ContainerId><RoleInstanceList><Role>"
            + "<InstanceId>\(value("InstanceId"))</InstanceId><Health><State>Ready</State></Health>"
            + "</Role></RoleInstanceList></Container></Health>"
        _ = try request("/machine?comp=health", body: report)
    }

    fileprivate func digitalOcean() throws(Diagnostic) -> Found {
        let droplet = try json("/metadata/v1.json")
        let address = { (kind: String, family: String) in
            droplet["interfaces"]?[kind]?.items?.first?[family]?["ip_address"]?.text
        }
        let metadata = Metadata(
            hostName: droplet["hostname"]?.text,
            sshKeys: droplet["public_keys"]?.items?.compactMap(\.text) ?? [],
            addresses: [
                .privateIPv4: address("private", "ipv4"), .publicIPv4: address("public", "ipv4"),
                .publicIPv6: address("public", "ipv6"),
            ])
        return (try request("/metadata/v1/user-data"), metadata)
    }

    fileprivate func hetzner() throws(Diagnostic) -> Found {
        let path = "/hetzner/v1/metadata"
        let server = try DataSources.yaml(document(path), path)
        let networks = try DataSources.yaml(request(path + "/private-networks") ?? [], path)
        let metadata = Metadata(
            hostName: server?["hostname"]?.strings.first,
            sshKeys: server?["public-keys"]?.strings ?? [],
            addresses: [
                .privateIPv4: networks?.items?.first?["ip"]?.strings.first,
                .publicIPv4: server?["public-ipv4"]?.strings.first,
            ])
        return (try request("/hetzner/v1/userdata"), metadata)
    }

    private static func base64(_ bytes: [UInt8]?) throws(Diagnostic) -> [UInt8]? {
        guard let bytes else { return nil }
        guard
            let decoded = Base64.decode(String(decoding: bytes.filter { $0 > 0x20 }, as: UTF8.self))
        else {
            throw Diagnostic(.error, "the platform's user data is not valid base64")
        }
        return decoded
    }
}

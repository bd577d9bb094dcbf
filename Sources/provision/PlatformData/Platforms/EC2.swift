package import CloudConfig

extension MetadataService {
    /// IMDSv2. Services that imitate EC2 have no tokens.
    package mutating func ec2() throws(Diagnostic) -> SourceData {
        headers = ["X-aws-ec2-metadata-token-ttl-seconds: 600"]
        let token = try request("/latest/api/token", method: "PUT", absent: [405])?.trimmedText
        headers = token.map { ["X-aws-ec2-metadata-token: \($0.filter { !$0.isNewline })"] } ?? []
        _ = try document("/latest/meta-data/instance-id")
        var data = SourceData(.ec2, text: try request("/latest/user-data"))
        data.setMetadata(
            hostName: try text("/latest/meta-data/hostname"), sshKeys: try ec2Keys(),
            addresses: try ec2Addresses())
        return data
    }

    func ec2Keys() throws(Diagnostic) -> [String] {
        let list = "/latest/meta-data/public-keys/"
        var keys: [String] = []
        for entry in (try text(list) ?? "").split(whereSeparator: \.isNewline).prefix(Limits.keys) {
            keys.append(try text("\(list)\(entry.prefix(while: \.isNumber))/openssh-key") ?? "")
        }
        return keys
    }

    func ec2Addresses() throws(Diagnostic) -> [Variables.Name: String?] {
        [
            .privateIPv4: try text("/latest/meta-data/local-ipv4"),
            .publicIPv4: try text("/latest/meta-data/public-ipv4"),
        ]
    }
}

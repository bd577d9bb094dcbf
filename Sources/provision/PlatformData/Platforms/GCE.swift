package import CloudConfig

extension MetadataService {
    private static let instance = "/computeMetadata/v1/instance/"

    package mutating func gce() throws(Diagnostic) -> SourceData {
        headers = ["Metadata-Flavor: Google"]
        let instance = MetadataService.instance
        let name = try document(instance + "hostname").trimmedText
        let encoding = try attribute("user-data-encoding") == "base64" ? "base64" : nil
        let bytes = try request(instance + "attributes/user-data")
        var data = SourceData(
            .gce, text: try SourceData.decode(bytes, encoding, "the platform's user data"))
        let usesOSLogin = try usesOSLogin()
        if usesOSLogin {
            data.warn(
                "OS Login is on, so the SSH keys in the metadata are ignored; use 'ssh_authorized_keys'"
            )
        }
        data.setMetadata(
            hostName: name, sshKeys: usesOSLogin ? [] : try gceKeys(),
            addresses: [
                .privateIPv4: try text(instance + "network-interfaces/0/ip"),
                .publicIPv4: try text(
                    instance + "network-interfaces/0/access-configs/0/external-ip"),
            ])
        return data
    }

    private func attribute(_ name: String, of owner: String = "instance") throws(Diagnostic)
        -> String?
    {
        try text("/computeMetadata/v1/\(owner)/attributes/\(name)")
    }

    /// The instance's value overrides the project's.
    private func usesOSLogin() throws(Diagnostic) -> Bool {
        for owner in ["instance", "project"] {
            if let isOn = try attribute("enable-oslogin", of: owner).flatMap(Field.truth) {
                return isOn
            }
        }
        return false
    }

    /// Each line is USER:KEY. A key with an expiry would outlive it here.
    private func gceKeys() throws(Diagnostic) -> [String] {
        var lists = [try attribute("ssh-keys") ?? ""]
        if try attribute("block-project-ssh-keys").flatMap(Field.truth) != true {
            lists.append(try attribute("ssh-keys", of: "project") ?? "")
        }
        return Metadata.lines(of: lists).filter { !$0.contains("expireOn") }
            .map { String($0.drop { $0 != ":" }.dropFirst()) }
    }
}

package import CloudConfig

extension MetadataService {
    package func openStack() throws(Diagnostic) -> SourceData {
        let bytes = try document("/openstack/latest/meta_data.json")
        var data = SourceData(.openstack, text: try request("/openstack/latest/user_data"))
        data.readOpenStack(metadata: bytes, addresses: try ec2Addresses())
        if data.metadata?.isComplete == false {
            data.metadata = data.metadata?.filled(
                from: Metadata(hostName: nil, sshKeys: try ec2Keys()))
        }
        data.readOpenStack(network: try request("/openstack/latest/network_data.json"))
        return data
    }
}

extension SourceData {
    /// `file` reads a path on the drive, and returns nil if it is missing.
    package init(configDrive device: String, file: (String) throws(Diagnostic) -> [UInt8]?)
        throws(Diagnostic)
    {
        self.init(name: "config drive \(device)", text: try file("openstack/latest/user_data"))
        if let bytes = try file("openstack/latest/meta_data.json") {
            readOpenStack(metadata: bytes)
        }
        readOpenStack(network: try file("openstack/latest/network_data.json"))
        if network?.isEmpty == true, try file("openstack/content/0000") != nil {
            warn(
                "'openstack/content' is ignored; network settings need 'network_data.json' or a NoCloud drive"
            )
        }
    }

    fileprivate mutating func readOpenStack(
        metadata bytes: [UInt8], addresses: [Variables.Name: String?] = [:]
    ) {
        let document = json(bytes, "meta_data.json")
        setMetadata(
            hostName: document?["hostname"]?.text,
            sshKeys: (document ?? Field.member("public_keys", ofMalformed: bytes))?["public_keys"]?
                .strings ?? [],
            addresses: addresses, isComplete: document != nil)
    }

    fileprivate mutating func readOpenStack(network bytes: [UInt8]?) {
        readNetwork("network_data.json") { () throws(Diagnostic) -> NetworkSettings in
            guard let bytes, !bytes.isBlank else { return NetworkSettings() }
            return try NetworkSettings(openStack: Field.json(bytes))
        }
    }
}

extension Field {
    /// A document with only this member, whose value is an object of strings.
    fileprivate static func member(_ name: String, ofMalformed bytes: [UInt8]) -> Field? {
        guard let start = bytes.firstRange(of: Array("\"\(name)\"".utf8))?.lowerBound else {
            return nil
        }
        let member = Array(bytes[start...].prefix { $0 != UInt8(ascii: "}") })
        return try? json(Array("{".utf8) + member + Array("}}".utf8))
    }
}

package import CloudConfig

extension SourceData {
    /// Reads the variables that cloud-init and Container Linux define. `variable` returns nil for one
    /// that is not set.
    package static func vmware(variable: (String) throws(Diagnostic) -> String?) throws(Diagnostic)
        -> SourceData?
    {
        var text = try guestInfo("guestinfo.userdata", variable)
        if text == nil { text = try guestInfo("guestinfo.coreos.config.data", variable) }
        var data = SourceData(.vmware, text: text)
        let name = "guestinfo.metadata"
        let bytes = data.reading(name) { () throws(Diagnostic) in try guestInfo(name, variable) }
        if let bytes, let document = data.readCloudInit(metadata: bytes, name) {
            data.readNetwork(name) { () throws(Diagnostic) in
                try NetworkSettings(cloudInit: network(in: document))
            }
        }
        return data == SourceData(.vmware, text: nil) ? nil : data
    }

    private static func guestInfo(
        _ name: String, _ variable: (String) throws(Diagnostic) -> String?
    )
        throws(Diagnostic) -> [UInt8]?
    {
        // A variable cannot be emptied from inside the machine, so cloud-init sets it to `---`.
        guard let bytes = try variable(name).map({ Array($0.utf8) }),
            !["", "---"].contains(bytes.trimmedText)
        else { return nil }
        return try decode(
            bytes, variable(name + ".encoding").map { Array($0.utf8).trimmedText }, "'\(name)'")
    }

    /// The settings are a mapping, or an encoded document of their own.
    private static func network(in metadata: Field) throws(Diagnostic) -> Field? {
        guard let text = metadata["network"]?.text else { return metadata["network"] }
        return try Field.yaml(
            decode(Array(text.utf8), metadata["network.encoding"]?.text, "'network'") ?? [])
    }
}

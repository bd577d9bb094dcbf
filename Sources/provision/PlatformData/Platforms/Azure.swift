package import CloudConfig

extension MetadataService {
    /// User data comes before custom data. `customData` is called before Azure hears that the machine
    /// is ready, because it then ejects the CD.
    package mutating func azure(customData: () throws(Diagnostic) -> [UInt8]?) throws(Diagnostic)
        -> SourceData
    {
        headers = ["Metadata: true"]
        let instance = try document("/metadata/instance?api-version=2021-02-01")
        let encoded = try request(
            "/metadata/instance/compute/userData?api-version=2021-01-01&format=text")
        var data = SourceData(
            .azure, text: try SourceData.decode(encoded, "base64", "the platform's user data"))
        if data.text == nil { data = SourceData(.azure, text: try customData()) }
        try readInstance(instance, into: &data)
        do throws(Diagnostic) {
            try reportReady()
        } catch {
            data.warn("Azure was not told that the machine is ready: \(error.message)")
        }
        return data
    }

    /// The custom data in the CD's `ovf-env.xml`; empty if there is none.
    package static func customData(in environment: [UInt8]) throws(Diagnostic) -> [UInt8] {
        let text = element("CustomData", in: environment.trimmedText)
        return try SourceData.decode(Array(text.utf8), "base64", "the custom data in 'ovf-env.xml'")
            ?? []
    }

    private func readInstance(_ bytes: [UInt8], into data: inout SourceData) throws(Diagnostic) {
        let instance = data.json(bytes, "instance metadata")
        let compute = instance?["compute"]
        let card = instance?["network"]?["interface"]?.items.first?["ipv4"]?["ipAddress"]?.items
            .first
        let own = card?["privateIpAddress"]?.text
        var outer = card?["publicIpAddress"]?.text
        if outer == nil, let own {
            outer = data.reading("load balancer metadata") { () throws(Diagnostic) in
                try frontend(of: own)
            }
        }
        var keys = compute?["publicKeys"]
        if instance == nil {
            keys = try request("/metadata/instance/compute/publicKeys?api-version=2021-02-01")
                .flatMap { try? Field.json($0) }
        }
        // Older keys that Azure made have line breaks inside.
        let lines = keys?.items.compactMap { $0["keyData"]?.text }.map { key in
            Metadata.lines(of: [key]).allSatisfy(Names.isSSHKey)
                ? key : key.filter { !$0.isNewline }
        }
        data.setMetadata(
            hostName: (compute?["osProfile"]?["computerName"] ?? compute?["name"])?.text,
            sshKeys: lines ?? [], addresses: [.privateIPv4: own, .publicIPv4: outer],
            isComplete: data.findings.isEmpty)
    }

    /// The instance metadata lacks a public address of the Standard SKU.
    private func frontend(of address: String) throws(Diagnostic) -> String? {
        guard let bytes = try request("/metadata/loadbalancer?api-version=2020-10-01") else {
            return nil
        }
        let pairs = try Field.json(bytes)["loadbalancer"]?["publicIpAddresses"]?.items
        return pairs?.first { $0["privateIpAddress"]?.text == address }?["frontendIpAddress"]?.text
    }

    /// Without this report to the WireServer, Azure counts the deployment as failed.
    private mutating func reportReady() throws(Diagnostic) {
        address = "168.63.129.16"
        headers = [
            "x-ms-version: 2012-11-30", "x-ms-agent-name: martlet",
            "Content-Type: text/xml; charset=utf-8",
        ]
        let state = try document("/machine?comp=goalstate").trimmedText
        let value = { (name: String) in MetadataService.element(name, in: state) }
        let report =
            "<?xml version=\"1.0\" encoding=\"utf-8\"?><Health>"
            + "<GoalStateIncarnation>\(value("Incarnation"))</GoalStateIncarnation><Container>"
            + "<ContainerId>\(value("ContainerId"))</ContainerId><RoleInstanceList><Role>"
            + "<InstanceId>\(value("InstanceId"))</InstanceId><Health><State>Ready</State></Health>"
            + "</Role></RoleInstanceList></Container></Health>"
        _ = try request("/machine?comp=health", body: report)
    }

    /// The text of the first element with this name, in any namespace.
    private static func element(_ name: String, in xml: String) -> Substring {
        let piece = xml.split(separator: "<").first { piece in
            piece.prefix { $0 != ">" && !$0.isWhitespace }.split(separator: ":").last == name[...]
        }
        return piece?.drop { $0 != ">" }.dropFirst() ?? ""
    }
}

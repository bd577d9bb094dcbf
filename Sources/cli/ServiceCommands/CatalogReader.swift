internal import Base
internal import Catalog
internal import Client
internal import ClusterQueries
internal import CommandBase
internal import NetworkModel
internal import ServiceRegistration
internal import Wire

/// Reads the service catalog as DNS sees it: the registered instances, and the registrator and
/// SkyDNS keys that any machine imports.
struct CatalogReader {
    private let session: CommandContext

    init(_ session: CommandContext) { self.session = session }

    /// With a name, the catalog may lack the other services.
    func catalog(service name: String? = nil) throws(CommandError) -> Catalog {
        var catalog = Catalog()
        let prefix = SystemKeys.services + Array((name.map { "\(ServiceID($0).name)/" } ?? "").utf8)
        let _: RangeResponse = try session.call("read the service catalog") { client, then in
            scan(prefix, client, then) { if isShown($0.key) { catalog.note($0.key, $0.value) } }
        }
        let _: RangeResponse? = try ifPermitted("read the services' addresses", isQuiet: true) {
            client, then in
            scan(SystemKeys.networkPlan, client, then) {
                if isShown($0.key) { catalog.note($0.key, $0.value) }
            }
        }
        guard ProjectScope(session) == nil else { return catalog }
        for var imported in try formats().map(ImportedInstances.init) {
            for change in imported.replace(with: try listing(of: imported.format)?.nodes ?? []) {
                catalog.set(change.id, of: change.service, change.instance, isFromStore: false)
            }
        }
        return catalog
    }

    /// False for an instance or a service outside the command's `ProjectScope`.
    private func isShown(_ key: [UInt8]) -> Bool {
        guard let scope = ProjectScope(session) else { return true }
        let parts = String(decoding: key, as: UTF8.self).split(separator: "/").map(String.init)
        if key.starts(with: SystemKeys.services) {
            return parts.count == 5 && scope.includes(parts[3])
        }
        return !key.starts(with: SystemKeys.serviceRecords) || scope.includes(parts.last ?? "")
    }

    /// The service that the user means by the name; nil if there is none.
    func resolve(_ name: String, in catalog: Catalog) throws(CommandError) -> ServiceID? {
        if let namespace = session.namespace, !name.contains(":"),
            let own = catalog.resolve("\(namespace):\(name)")
        {
            return own
        }
        let all = catalog.services(named: name).map { "'\($0)'" }.joined(separator: ", ")
        guard catalog.resolve(name) == nil, !all.isEmpty else { return catalog.resolve(name) }
        throw .failed(
            TerminalText.escape("several namespaces have a service '\(name)'; name one of \(all)"))
    }

    /// The formats that the machines import.
    func formats() throws(CommandError) -> [LegacyRecordFormat] {
        var catalog = Catalog()
        let _: RangeResponse? = try ifPermitted("read the node records") { client, then in
            scan(SystemKeys.nodes, client, then) { catalog.note($0.key, $0.value) }
        }
        return LegacyRecordFormat.imported(by: catalog.nodes)
    }

    /// Nil if the user may not read the keys.
    func listing(of format: LegacyRecordFormat) throws(CommandError) -> TreeResponse? {
        let request = TreeRequest(path: Array(format.root.utf8), recursive: true)
        return try ifPermitted("read the keys under '\(TerminalText.escape(format.root))'") {
            $0.list(request, session.retryPolicy, then: $1)
        }
    }

    private func scan(
        _ prefix: [UInt8], _ client: Client, _ then: @escaping Client.Then<RangeResponse>,
        onPair: @escaping (KeyValue) -> Void
    ) {
        let request = RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
        client.scan(
            request, session.retryPolicy, onPart: { for pair in $0.kvs { onPair(pair) } },
            then: then)
    }

    private func ifPermitted<Answer>(
        _ what: String, isQuiet: Bool = false,
        _ begin: (Client, @escaping Client.Then<Answer>) -> Void
    ) throws(CommandError) -> Answer? {
        let client = try session.client()
        switch client.wait({ begin(client, $0) }) as Result<Answer, ClientFailure> {
        case .success(let answer): return answer
        case .failure(.refused(let error, _)) where error.code == .notPermitted:
            guard !isQuiet else { return nil }
            session.note(
                "no permission to \(what); registrator and SkyDNS instances may be missing")
            return nil
        case .failure(let failure): throw session.commandError(what, failure)
        }
    }
}

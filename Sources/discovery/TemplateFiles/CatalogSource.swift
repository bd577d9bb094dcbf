internal import Catalog
internal import Client
internal import ServiceRegistration
internal import Wire

/// Follows the service catalog as DNS sees it: the registered instances, and the registrator and
/// SkyDNS keys that any machine imports.
final class CatalogSource {
    private(set) var catalog = Catalog()
    private let client: Client
    private let onChange: (_ hasNewData: Bool) -> Void
    private var services: KeySource?
    /// The node records and the imported keys, which a client may lack the permission to read.
    private var optionalSources: [KeySource] = []
    /// An import outlives its node record, so that a restart of discovery changes no file.
    private var imports: [ImportedInstances] = []

    init(_ client: Client, onChange: @escaping (_ hasNewData: Bool) -> Void) {
        (self.client, self.onChange) = (client, onChange)
        services = follow(SystemKeys.services)
        optionalSources = [follow(SystemKeys.nodes), follow(SystemKeys.serviceRecords)]
    }

    var isLoaded: Bool {
        services?.state == .loaded && !isLoading
    }

    var isLoading: Bool { sources.contains { $0.state == .loading } }

    var staleness: String? { sources.compactMap(\.staleness).first }

    var denial: String? { services?.refusal.map { "cannot read the services (\($0))" } }

    private var sources: [KeySource] { [services].compactMap { $0 } + optionalSources }

    func cancel() {
        for source in sources { source.cancel() }
    }

    private func follow(_ prefix: [UInt8]) -> KeySource {
        KeySource(client, prefix, isTree: false) { [weak self] change in
            if case .store(let notice) = change { self?.apply(notice, prefix) }
            self?.onChange(change != nil)
        }
    }

    private func apply(_ notice: Replica.Notice, _ prefix: [UInt8]) {
        switch notice {
        case .whole(let pairs, _):
            _ = catalog.keep(only: Set(pairs.map(\.key)), under: prefix)
            for pair in pairs { catalog.note(pair.key, pair.value) }
        case .changed(let events, _):
            for event in events {
                if let pair = event.kv {
                    catalog.note(pair.key, event.type == .put ? pair.value : nil)
                }
            }
        case .stale, .fresh: break
        }
        guard prefix == SystemKeys.nodes else { return }
        for format in LegacyRecordFormat.imported(by: catalog.nodes)
        where !imports.contains(where: { $0.format == format }) { follow(format) }
    }

    private func follow(_ format: LegacyRecordFormat) {
        let place = imports.count
        imports.append(ImportedInstances(format))
        optionalSources.append(
            KeySource(client, Array(format.root.utf8), isTree: true) { [weak self] change in
                if case .tree(let notice) = change { self?.apply(notice, place) }
                self?.onChange(change != nil)
            })
    }

    private func apply(_ notice: TreeReplica.Notice, _ place: Int) {
        let changes: [ImportedInstances.Change] =
            switch notice {
            case .whole(let nodes): imports[place].replace(with: nodes)
            case .changed(let event): imports[place].apply(event)
            case .stale, .fresh: []
            }
        for change in changes {
            catalog.set(change.id, of: change.service, change.instance, isFromStore: false)
        }
    }
}

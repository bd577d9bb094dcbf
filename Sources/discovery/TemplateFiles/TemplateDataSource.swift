internal import Catalog
package import Client
package import Templates

/// Watches the keys and services that a resource's template can read.
package final class TemplateDataSource {
    /// Why the data may be stale; nil while it is current.
    package private(set) var staleness: String? {
        didSet { if (staleness == nil) != (oldValue == nil) { onStale(staleness) } }
    }
    private let resource: TemplateResource
    /// The sources of each path. A confd resource has two, of which one must be readable.
    private var groups: [[KeySource]] = []
    /// The keys of each source under their full names. A later source overrides an earlier one.
    private var layers: [TemplateData] = []
    private var services: CatalogSource?
    private var wasLoaded = false
    private let onChange: () -> Void
    private let onStale: (String?) -> Void

    /// `onChange` is called on every change once all sources are loaded. `onStale` is called with a
    /// reason when the store becomes unavailable, and with nil when it is back.
    package init(
        _ client: Client, _ resource: TemplateResource, services: Bool,
        onChange: @escaping () -> Void, onStale: @escaping (String?) -> Void = { _ in }
    ) {
        (self.resource, self.onChange, self.onStale) = (resource, onChange, onStale)
        let (paths, prefixes) = (Set(resource.keys), Set(resource.storeKeys))
        for start in paths.union(prefixes).sorted() {
            groups.append(
                (prefixes.contains(start) ? [follow(client, start, isTree: false)] : [])
                    + (paths.contains(start) ? [follow(client, start, isTree: true)] : []))
        }
        if services {
            self.services = CatalogSource(client) { [weak self] in self?.changed(hasNewData: $0) }
        }
    }

    package var isLoaded: Bool { groups.allSatisfy(Self.isLoaded) && services?.isLoaded != false }

    private static func isLoaded(_ group: [KeySource]) -> Bool {
        group.contains { $0.state == .loaded } && !group.contains { $0.state == .loading }
    }

    /// The current keys, services, environment and time.
    package func snapshot() -> TemplateData {
        let pairs = layers.flatMap(\.pairs)
        var data = TemplateData(pairs.map { .init(resource.name(ofKey: $0.name), $0.value) })
        data.catalog = services?.catalog ?? Catalog()
        data.host = HostReader.snapshot()
        return data
    }

    package func cancel() {
        for source in groups.joined() { source.cancel() }
        services?.cancel()
    }

    private func follow(_ client: Client, _ start: String, isTree: Bool) -> KeySource {
        let layer = layers.count
        layers.append(TemplateData())
        return KeySource(client, Array(start.utf8), isTree: isTree) { [weak self] change in
            if let change { self?.layers[layer].apply(change) }
            self?.changed(hasNewData: change != nil)
        }
    }

    private func changed(hasNewData: Bool) {
        for place in groups.indices where Self.isLoaded(groups[place]) {
            for source in groups[place] where source.state == .denied { source.cancel() }
            groups[place].removeAll { $0.state == .denied }
        }
        staleness = groups.joined().compactMap(\.staleness).first ?? services?.staleness
        defer { wasLoaded = isLoaded }
        if isLoaded, hasNewData || !wasLoaded { onChange() }
    }
}

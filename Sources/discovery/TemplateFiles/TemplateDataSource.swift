internal import Catalog
package import Client
package import Templates

/// Watches the keys and services that a resource's template can read.
package final class TemplateDataSource {
    package enum Status: Equatable {
        case current
        /// The store cannot be reached, so the data may be stale.
        case unavailable(String)
        /// The client lacks a permission without which nothing can be rendered.
        case denied(String)
        /// The template can be rendered, but the client may not read some of its keys.
        case partlyDenied(String)
    }

    package private(set) var status = Status.current {
        didSet { if status != oldValue { onStatus(oldValue, status) } }
    }
    private let resource: TemplateResource
    /// The sources of each path. A confd resource has two, of which one must be readable.
    private var groups: [[KeySource]] = []
    /// The keys of each source under their full names. A later source overrides an earlier one.
    private var layers: [TemplateData] = []
    private var services: CatalogSource?
    private var wasLoaded = false
    private let onChange: () -> Void
    private let onStatus: (_ old: Status, _ new: Status) -> Void

    /// `onChange` is called on every change once all sources are loaded.
    package init(
        _ client: Client, _ resource: TemplateResource, services: Bool,
        onChange: @escaping () -> Void,
        onStatus: @escaping (_ old: Status, _ new: Status) -> Void = { _, _ in }
    ) {
        (self.resource, self.onChange, self.onStatus) = (resource, onChange, onStatus)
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
        data.unreadable = groups.joined().compactMap { source in
            source.denial.map { .init(prefix: resource.name(ofKey: source.start), reason: $0) }
        }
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
        updateStatus()
        defer { wasLoaded = isLoaded }
        if isLoaded, hasNewData || !wasLoaded { onChange() }
    }

    private func updateStatus() {
        let sources = groups.joined()
        if let why = sources.compactMap(\.staleness).first ?? services?.staleness {
            if case .unavailable = status { return }
            status = .unavailable(why)
        } else if !sources.contains(where: { $0.state == .loading }), services?.isLoading != true {
            let denials = (sources.map(\.denial) + [services?.denial]).compactMap { $0 }
            let why = denials.joined(separator: "; ")
            status = denials.isEmpty ? .current : isLoaded ? .partlyDenied(why) : .denied(why)
        }
    }
}

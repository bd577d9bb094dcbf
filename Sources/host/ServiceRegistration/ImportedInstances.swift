package import Wire

/// Turns the keys that registrator or SkyDNS clients write into changes of the catalog.
package struct ImportedInstances: Sendable {
    package struct Change: Equatable, Sendable {
        /// The key's path.
        package var id: String
        package var service: String
        /// Nil if it is gone.
        package var instance: Instance?
    }

    package let format: LegacyRecordFormat
    private var serviceByPath: [String: String] = [:]

    package init(_ format: LegacyRecordFormat) { self.format = format }

    /// Takes a listing of all keys below `format.root`.
    package mutating func replace(with nodes: [TreeNode]) -> [Change] {
        let paths = Set(nodes.map(Self.path))
        return remove { !paths.contains($0) } + nodes.compactMap { set($0) }
    }

    package mutating func apply(_ event: TreeResponse) -> [Change] {
        guard let node = event.node else { return [] }
        guard node.directory else { return set(node).map { [$0] } ?? [] }
        guard event.action == .delete || event.action == .expire else { return [] }
        let directory = Self.path(node) + "/"
        return remove { $0.hasPrefix(directory) }
    }

    private static func path(_ node: TreeNode) -> String {
        String(decoding: node.key, as: UTF8.self)
    }

    /// A key that was deleted or has an invalid value is no instance.
    private mutating func set(_ node: TreeNode) -> Change? {
        let path = Self.path(node)
        let instance = node.hasValue ? format.instance(at: path, node.value) : nil
        guard let service = instance?.service ?? serviceByPath[path] else { return nil }
        serviceByPath[path] = instance?.service
        return Change(id: path, service: service, instance: instance)
    }

    private mutating func remove(where isGone: (String) -> Bool) -> [Change] {
        serviceByPath.keys.filter(isGone).sorted().compactMap { path in
            serviceByPath.removeValue(forKey: path).map { Change(id: path, service: $0) }
        }
    }
}

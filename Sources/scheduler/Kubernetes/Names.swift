internal import UnitFiles

/// How a workload, its Pods and their parts are called on our side.
///
/// `shop:web@.service` is the Deployment 'web' of the namespace 'shop'; `shop:web_proxy@.service` is the
/// container 'proxy' where there are several. Kubernetes has no '_' in names, so nothing else is called so.
struct Names: Equatable {
    var namespace: String?
    var name: String
    /// It is made several times.
    var isSet: Bool

    /// "shop:web@.service", or the unit of one of its containers.
    func unit(_ container: String? = nil) -> String {
        "\(stem(container))\(isSet ? "@" : "").service"
    }

    /// The same within its own files, where an instance speaks of its siblings.
    func sibling(_ container: String? = nil) -> String {
        "\(stem(container))\(isSet ? "@%i" : "").service"
    }

    private func stem(_ container: String?) -> String {
        (namespace.map { $0 + ":" } ?? "") + name + (container.map { "_" + $0 } ?? "")
    }

    /// What podman calls it: "shop_web_%i"; it takes neither ':' nor '@'.
    func podman(_ part: String? = nil) -> String {
        ([namespace, name] + [isSet ? "%i" : nil, part]).compactMap { $0 }.joined(separator: "_")
    }

    /// Below /run.
    var folder: String { "pods/\(podman())" }

    /// A volume that outlives its Pods.
    func claim(_ claim: String) -> String {
        [namespace, claim].compactMap { $0 }.joined(separator: "_")
    }

    /// From a unit's name: what it is of, and which container.
    static func read(_ unit: UnitName) -> (names: Names, container: String?) {
        let halves = unit.prefix.split(separator: ":", maxSplits: 1).map(String.init)
        let parts = halves.last!.split(separator: "_", maxSplits: 1).map(String.init)
        let names = Names(
            namespace: halves.count == 2 ? halves[0] : nil, name: parts.first ?? "",
            isSet: unit.isTemplate)
        return (names, parts.count == 2 ? parts[1] : nil)
    }
}

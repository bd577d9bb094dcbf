internal import UnitFiles

/// The unit, container and volume names of a workload.
///
/// `shop:web@.service` is the Deployment 'web' in the namespace 'shop'. In a Pod with several
/// containers, `shop:web_proxy@.service` is the container 'proxy'. Kubernetes names cannot contain
/// '_', so this is unambiguous.
struct WorkloadNames: Equatable {
    var namespace: String?
    var name: String
    /// Whether the unit is a template with instances.
    var isTemplate: Bool

    /// The Pod's unit, "shop:web@.service", or the unit of one of its containers.
    func unit(_ container: String? = nil) -> String {
        "\(stem(container))\(isTemplate ? "@" : "").service"
    }

    /// Like `unit`, but with `%i`, to refer to a unit of the same Pod from a unit file.
    func sibling(_ container: String? = nil) -> String {
        "\(stem(container))\(isTemplate ? "@%i" : "").service"
    }

    private func stem(_ container: String?) -> String {
        (namespace.map { $0 + ":" } ?? "") + name + (container.map { "_" + $0 } ?? "")
    }

    /// The podman container name, "shop_web_%i". podman allows neither ':' nor '@'.
    func podman(_ part: String? = nil) -> String {
        ([namespace, name] + [isTemplate ? "%i" : nil, part]).compactMap { $0 }.joined(
            separator: "_")
    }

    /// The Pod's runtime directory, relative to /run.
    var runtimeDirectory: String { "pods/\(podman())" }

    /// The name of the podman volume for a persistent volume claim.
    func claim(_ claim: String) -> String {
        [namespace, claim].compactMap { $0 }.joined(separator: "_")
    }

    /// Parses a unit name into the workload's names and the container.
    static func read(_ unit: UnitName) -> (names: WorkloadNames, container: String?) {
        let halves = unit.prefix.split(separator: ":", maxSplits: 1).map(String.init)
        let parts = halves.last!.split(separator: "_", maxSplits: 1).map(String.init)
        let names = WorkloadNames(
            namespace: halves.count == 2 ? halves[0] : nil, name: parts.first ?? "",
            isTemplate: unit.isTemplate)
        return (names, parts.count == 2 ? parts[1] : nil)
    }
}

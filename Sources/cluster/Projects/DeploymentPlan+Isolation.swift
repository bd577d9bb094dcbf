package import ClusterModel
internal import NetworkModel
internal import UnitFiles
internal import Wire

/// What it means that a deployment isolates its project, in a cluster that began without isolation.
extension DeploymentPlan {
    /// A phrase for each connection that the machines have seen, and that no network of the deployed
    /// files allows. `machines` has their reports, and the network's plan.
    package func cuts(_ machines: ClusterView) -> [String] {
        guard machines.network.wouldIsolate(keys.project) else { return [] }
        let own = Dictionary(units(\.wanted).map { (stem(of: $0.name.description), $0.spec) }) {
            $1
        }
        let networks = { (end: String) -> UnitNetworks? in
            let (name, namespace) = (stem(of: end), ServiceID(stem(of: end)).namespace)
            guard namespace != keys.project else {
                return own[name].map { $0.networks ?? UnitNetworks(namespace: namespace) }
            }
            let names = machines.network.networks(of: ServiceID(name)).map { "network=\($0)" }
            return UnitNetworks(lines: names, namespace: namespace)
        }
        return IsolationReport(machines).crossings.filter { crossing in
            let ends = [crossing.client, crossing.target]
            guard ends.contains(where: { ServiceID(stem(of: $0)).namespace == keys.project }),
                let client = networks(crossing.client), let target = networks(crossing.target)
            else { return false }
            // Any other target is a machine, the cluster's APIs or an address outside.
            let isMachine = crossing.target.hasPrefix("the ")
            return !(isMachine ? client.usesClusterAPIs : client.sharesOne(of: target.names))
        }.map {
            "isolates the project, which cuts the connection from '\($0.client)' to "
                + ($0.target.hasPrefix("the ") ? $0.target : "'\($0.target)'")
                + ($0.port.isEmpty ? "" : " on \($0.port)")
        }
    }

    /// "shop:web" for that service, and for "shop:web@1.service".
    private func stem(of name: String) -> String {
        name.hasSuffix(".service")
            ? String(name.dropLast(".service".count).prefix { $0 != "@" }) : name
    }
}

/// Refuses changes after which a machine would no longer use its store data or its certificate.
enum DataGuard {
    private static let manual = "start over with 'martlet machine reset'"

    /// `hostName` is the name that the machine will have, if the plan sets or confirms one.
    static func refusal(
        cluster: CloudConfig.Cluster?, hostName: String?, machine: MachineFacts
    ) -> String? {
        cluster.flatMap { refusal(joining: $0, machine) }
            ?? hostName.flatMap { refusal(name: Names.short($0), machine) }
    }

    /// For a cluster that `coreos.etcd2` describes.
    static func refusal(joiningEtcdCluster machine: MachineFacts) -> String? {
        guard !machine.isInEtcdCluster, machine.clusterRole != nil || !machine.stores.isEmpty
        else { return nil }
        return "this machine already belongs to a cluster, which the etcd settings would abandon. "
            + "Remove them, or save its data with 'martlet store backup' and \(manual)"
    }

    private static func refusal(joining cluster: CloudConfig.Cluster, _ machine: MachineFacts)
        -> String?
    {
        let authorities = [machine.caCertificate, cluster.caCertificate?.bytes].compactMap {
            $0?.filter { $0 > 0x20 }
        }
        let hasOtherCA = Set(authorities).count > 1
        guard let role = machine.clusterRole,
            !(machine.isSelfFounded && hasOtherCA && !machine.stores.isEmpty)
        else {
            if machine.isInEtcdCluster, machine.hasJoined, machine.stores.isEmpty {
                return "this machine belongs to a cluster without TLS. To join another, \(manual)"
            }
            return machine.stores.first.map {
                "this machine has store data of its own cluster in '\(Paths.storeData)/\($0)', which "
                    + "joining would abandon. Save it with 'martlet store backup' and \(manual)"
            }
        }
        guard machine.hasJoined || !machine.stores.isEmpty else { return nil }
        if hasOtherCA {
            return "this machine belongs to a cluster with another CA. Use that cluster's "
                + "cloud-config, or \(manual)"
        }
        guard role != cluster.role else { return nil }
        return "this machine joined as a \(role.rawValue) and cannot become a "
            + "\(cluster.role.rawValue). Keep its role, or \(manual)"
    }

    private static func refusal(name: String, _ machine: MachineFacts) -> String? {
        let present = Names.short(machine.hostName)
        let abandoned =
            name != present && machine.stores.contains(present)
            ? present : machine.stores.contains(name) ? nil : machine.stores.first
        if let abandoned {
            return "the store data in '\(Paths.storeData)/\(abandoned)' belongs to the host name "
                + "'\(abandoned)', and as '\(name)' this machine would start without it. Set "
                + "'hostname: \(abandoned)', or \(manual)"
        }
        guard machine.hasJoined, name != present, !machine.stores.contains(name) else { return nil }
        return
            "this machine joined its cluster as '\(present)' and cannot be renamed to '\(name)'. "
            + "Set 'hostname: \(present)', or \(manual)"
    }
}

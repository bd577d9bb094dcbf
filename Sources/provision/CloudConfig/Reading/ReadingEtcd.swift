/// Reads `coreos.etcd` and `coreos.etcd2` as a cluster of our store. Such a text holds no CA and no
/// secret, so the cluster has no TLS, as etcd had none. Of each URL only the host counts.
extension Reader {
    private static let etcdKeys =
        "name discovery proxy initial_cluster initial_cluster_state initial_cluster_token peers addr "
        + "peer_addr bind_addr peer_bind_addr advertise_client_urls listen_client_urls "
        + "initial_advertise_peer_urls listen_peer_urls"

    mutating func readEtcd(
        _ section: LegacySection?, fleet: LegacySection?, into config: inout CloudConfig
    ) {
        let servers = Reader.remoteHosts(fleet?.list("etcd_servers") ?? [])
        guard
            let etcd = section
                ?? (servers.isEmpty ? nil : fleet.map { LegacySection(line: $0.line) })
        else { return }
        guard config.cluster == nil else {
            return warning(
                etcd.line, "the etcd settings are ignored, because there is 'martlet.cluster'")
        }
        if let reason = Reader.obstacle(etcd, fleet) {
            return warning(
                etcd.line,
                "this machine joins no cluster and runs one of its own: \(reason). To form a cluster, "
                    + "add 'martlet.cluster' from 'martlet cluster init'")
        }
        warnAboutKeys(of: etcd, "etcd", known: Reader.etcdKeys)
        var cluster = etcdCluster(etcd)
        if section == nil { (cluster.members, cluster.isProxy) = (servers, true) }
        if !cluster.isProxy, let name = etcd["name"], Names.isHostName(name), name != "localhost" {
            config.etcdName = name
        }
        let isServing = readClientURLs(etcd)
        let hasOthers =
            cluster.discoveryURL != nil || cluster.members.contains { $0 != cluster.address }
        guard hasOthers || isServing && !cluster.isProxy else { return }
        warning(
            etcd.line,
            "this cluster has no TLS and no access control: whoever reaches port 2390 of a member is "
                + "root on every machine. 'martlet cluster init' makes a secure one")
        config.etcdCluster = cluster
    }

    /// Why the settings describe no cluster that we can form.
    private static func obstacle(_ etcd: LegacySection, _ fleet: LegacySection?) -> String? {
        let urls =
            etcd.settings.filter { $0.key != "discovery" }.map(\.value)
            + (fleet?.list("etcd_servers") ?? [])
        if urls.contains(where: { $0.contains("https://") })
            || etcd.settings.contains(where: { $0.key.hasSuffix("cert_file") })
        {
            return "etcd's certificates cannot be used, and TLS is not dropped silently"
        }
        if etcd["discovery_srv"] != nil { return "'discovery_srv' is not supported" }
        if let url = etcd["discovery"], !isWebURL(url) || Names.isPlaceholder(url) {
            return "'discovery' is not a valid URL"
        }
        let urlsOfMembers = memberURLs(etcd).map(\.url)
        guard urlsOfMembers.count <= Limits.members,
            urlsOfMembers.allSatisfy({ Names.endpoint(ofURL: $0) != nil })
        else { return "the list of members is not valid" }
        return nil
    }

    private static func memberURLs(_ etcd: LegacySection) -> [(name: String?, url: String)] {
        (etcd.list("initial_cluster") + etcd.list("peers")).map { item in
            let parts = item.split(separator: "=", maxSplits: 1).map(String.init)
            return (parts.count == 2 ? parts[0] : nil, parts.last ?? "")
        }
    }

    private static func remoteHosts(_ urls: [String]) -> [String] {
        urls.compactMap { Names.endpoint(ofURL: $0)?.host }
            .filter { !Names.isLoopback($0) && $0 != "0.0.0.0" && $0 != "::" }
    }

    private func etcdCluster(_ etcd: LegacySection) -> CloudConfig.EtcdCluster {
        var cluster = CloudConfig.EtcdCluster(discoveryURL: etcd["discovery"])
        cluster.isProxy = ["on", "readonly", "true"].contains(etcd["proxy"]?.lowercased())
        // A member with several peer URLs is listed once for each.
        var names: Set<String> = []
        let listed = Reader.memberURLs(etcd).filter {
            $0.name.map { names.insert($0).inserted } ?? true
        }
        if cluster.discoveryURL == nil { cluster.members = Reader.remoteHosts(listed.map(\.url)) }
        let own =
            listed.filter { $0.name != nil && $0.name == etcd["name"] }.map(\.url)
            + ["initial_advertise_peer_urls", "peer_addr", "advertise_client_urls", "addr"].flatMap(
                etcd.list)
        cluster.address = Reader.remoteHosts(own).first
        return cluster
    }

    /// Serves etcd's HTTP API where etcd did. Whether that is beyond the loopback.
    private mutating func readClientURLs(_ etcd: LegacySection) -> Bool {
        var listeners = ["127.0.0.1:2379", "127.0.0.1:4001"]
        var isServing = false
        for url in etcd.list("listen_client_urls")
            + etcd.list(etcd["bind_addr"] == nil ? "addr" : "bind_addr")
        {
            guard let (host, port) = Names.endpoint(ofURL: url), Names.isAddress(host) else {
                continue
            }
            isServing = isServing || !Names.isLoopback(host)
            // systemd holds these ports on the loopback, so the wildcard address cannot be bound.
            guard let bound = ["0.0.0.0", "::"].contains(host) ? address(.privateIPv4) : host else {
                continue
            }
            let listener = "\(bound.contains(":") ? "[\(bound)]" : bound):\(port ?? 2379)"
            if !listeners.contains(listener) { listeners.append(listener) }
        }
        if listeners.count > 2 { set("listen", of: .discovery, to: listeners, line: etcd.line) }
        return isServing
    }
}

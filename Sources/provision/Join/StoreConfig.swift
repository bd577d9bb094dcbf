/// A setting for the members' stores, from the cloud-config: `KEY=VALUE`.
package struct StoreOption: Equatable, Sendable {
    package var key: String
    package var value: String

    /// The settings that the join does not make itself, and does not depend on.
    package static let keys = [
        "election-ms", "heartbeat-ms", "snapshot-rate", "slow-operation", "recording", "log-level",
        "audit", "highest-version", "quota", "auto-compaction-age", "auto-compaction-revisions",
        "repair", "scrub-rate", "write-buffer", "crl-file", "peer-crl-file", "metrics-address",
        "unix-user", "socket-group",
    ]

    /// As the store's config file has it.
    var line: String { "\(key) = \(quoted(value))" }

    package static func list(_ entries: [String]) throws(JoinFailure) -> [StoreOption] {
        var options: [StoreOption] = []
        for entry in entries {
            let parts = entry.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, parts[1].utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
                throw .refused("store option '\(entry)': write KEY=VALUE, without spaces")
            }
            guard keys.contains(parts[0]) else {
                throw .refused(
                    "store option '\(entry)': the keys are \(keys.joined(separator: ", "))")
            }
            guard !options.contains(where: { $0.key == parts[0] }) else {
                throw .refused("store option '\(parts[0])' is given twice")
            }
            options.append(StoreOption(key: parts[0], value: parts[1]))
        }
        return options
    }
}

/// The config file of a member's store. It also records whether the member founds or joins.
package struct StoreConfig: Equatable, Sendable {
    package enum Stage: Equatable, Sendable {
        /// A new cluster, reachable only on the unix socket. → `founder` when access control is on.
        case bootstrap
        case founder
        /// Joins by way of the member with this address.
        case joiner(String)
    }

    package var stage: Stage
    /// Where other machines reach this member.
    package var address: String

    private static let header = "# Written by martlet-provision, format 1."

    package init(_ stage: Stage, address: String) {
        self.stage = stage
        self.address = address
    }

    /// Nil for a file that somebody else wrote.
    package init?(file: String) {
        func host(_ key: String) -> String? {
            file.split(separator: "\n").first { $0.hasPrefix("\(key) = ") }
                .flatMap { Join.host(of: String($0.dropFirst(key.count + 3))) }
        }
        guard file.hasPrefix(StoreConfig.header), let address = host("advertise") else {
            return nil
        }
        self.address = address
        stage = host("join").map { .joiner($0) } ?? (host("listen") == nil ? .bootstrap : .founder)
    }

    /// For a cluster that etcd's settings describe. It listens only at its address, if that `isLocal`.
    package func fileWithoutTLS(isLocal: Bool, seed: String) -> String {
        let bound = isLocal ? address : Join.wildcard(for: address)
        var lines = [
            StoreConfig.header, "advertise = \(Join.endpoint(address, Join.storeClientPort))",
            "advertise-peer = \(Join.endpoint(address, Join.storePeerPort))",
            "peer-listen = \(Join.endpoint(bound, Join.storePeerPort))",
        ]
        lines += ([bound] + (isLocal ? ["127.0.0.1"] : [])).map {
            "listen = \(Join.endpoint($0, Join.storeClientPort))"
        }
        if case .joiner(let member) = stage {
            lines.append("join = \(Join.endpoint(member, Join.storeClientPort))")
        } else {
            lines.append("cluster-token = \(seed)")
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// `seed` tells this cluster from others that were founded with the same name and address.
    package func file(pki: String, seed: String, options: [StoreOption]) -> String {
        let any = Join.wildcard(for: address)
        var lines = [
            StoreConfig.header + " To change it, set 'store-options' in the cloud-config.",
            "advertise = \(Join.endpoint(address, Join.storeClientPort))",
            "advertise-peer = \(Join.endpoint(address, Join.storePeerPort))",
            "peer-listen = \(Join.endpoint(any, Join.storePeerPort))",
            "cert-file = \(pki)/machine.crt", "key-file = \(pki)/machine.key",
            "ca-file = \(pki)/ca.crt",
        ]
        if stage != .bootstrap {
            lines.append("listen = \(Join.endpoint(any, Join.storeClientPort))")
        }
        if case .joiner(let member) = stage {
            lines.append("join = \(Join.endpoint(member, Join.storeClientPort))")
        } else {
            lines.append("cluster-token = \(seed)")
        }
        return (lines + options.map(\.line)).joined(separator: "\n") + "\n"
    }

    /// The seed in a founder's config file.
    package static func seed(in file: String) -> String? {
        let start = "cluster-token = "
        return file.split(separator: "\n").first { $0.hasPrefix(start) }
            .map { String($0.dropFirst(start.count)) }
    }

    /// A config file that the join has written, with other options.
    package static func file(_ file: String, with options: [StoreOption]) -> String {
        let lines = file.split(separator: "\n").map(String.init).filter { line in
            !StoreOption.keys.contains { line.hasPrefix("\($0) = ") }
        }
        return (lines + options.map(\.line)).joined(separator: "\n") + "\n"
    }
}

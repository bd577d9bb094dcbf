internal import Containers

/// The `VOLUME` in which a well-known image keeps its data.
///
/// Docker keeps such a volume although the file does not name it, and many files rely on that. A unit's
/// volumes must be known before any machine has pulled its image, so they cannot be read from there.
enum ImageVolumes {
    private static let paths = [
        "cassandra": "/var/lib/cassandra", "clickhouse-server": "/var/lib/clickhouse",
        "couchdb": "/opt/couchdb/data", "ghost": "/var/lib/ghost/content",
        "jenkins": "/var/jenkins_home", "mariadb": "/var/lib/mysql", "minio": "/data",
        "mongo": "/data/db", "mysql": "/var/lib/mysql", "neo4j": "/data",
        "nextcloud": "/var/www/html", "prometheus": "/prometheus", "rabbitmq": "/var/lib/rabbitmq",
        "registry": "/var/lib/registry", "wordpress": "/var/www/html",
    ]
    /// Their images have the same names and other paths.
    private static let repackagers = ["bitnami", "linuxserver"]

    /// Nil if the service has none, or does not run its image's server.
    static func path(of service: Service) -> String? {
        guard !service.isJob, service.node["entrypoint"] == nil,
            let path = path(in: ImageReference(service.node["image"]?.scalar ?? ""))
        else { return nil }
        return service.tmpfsPaths.contains { Path.overlap($0, path) } ? nil : path
    }

    private static func path(in image: ImageReference) -> String? {
        guard !repackagers.contains(where: { image.repository.contains($0) }) else { return nil }
        // As in "17-alpine" and "2.19-pg16".
        let version = (image.tag ?? "").split(separator: "pg").last ?? ""
        let major = Int(version.prefix { $0.isNumber }) ?? .max
        switch Path.name(image.repository) {
        case "postgres", "postgis", "pgvector", "timescaledb":
            return major < 18 ? "/var/lib/postgresql/data" : "/var/lib/postgresql"
        case "influxdb": return major == 1 ? "/var/lib/influxdb" : "/var/lib/influxdb2"
        case let name: return paths[name]
        }
    }
}

extension Service {
    fileprivate var tmpfsPaths: [String] {
        (node["tmpfs"].map { $0.list ?? [$0] } ?? []).compactMap { $0.scalar?.fields(":")[0] }
    }
}

extension ComposeProject {
    /// One for each `VOLUME` of a service's image at which the service mounts nothing.
    package func warnings(aboutImageVolumes paths: [String], of name: String) -> [ComposeMessage] {
        guard !paths.isEmpty, let service = active.first(where: { $0.name == name }),
            !service.isJob,
            let mounts = try? ConversionContext(self, ComposeConversion.Inputs()).mounts[name]
        else { return [] }
        let mounted = (mounts.map(\.target) + service.tmpfsPaths).map(Path.components)
        let messages = Messages()
        for path in paths where !mounted.contains(Path.components(path)) {
            messages.warn(
                "service '\(name)': its image has a volume at '\(path)', which is emptied at each "
                    + "restart; add that path to 'volumes' to keep it", at: service.node.place)
        }
        return messages.warnings
    }
}

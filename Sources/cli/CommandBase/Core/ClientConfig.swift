internal import Daemon

/// The CLI's config file: where the cluster is, and the certificates to reach it with.
package struct ClientConfig: Equatable {
    var path: String
    var store: String?
    package var ca: String?
    package var certificate: String?
    package var key: String?

    static let machinePath = "/etc/martlet/cluster.conf"

    /// Nil without a home directory.
    static func userPath(_ environment: [String: String]) -> String? {
        environment["HOME"].flatMap { $0.isEmpty ? nil : "\($0)/.config/martlet/config" }
    }

    /// The file given by `--config` or `MARTLET_CONFIG`. Otherwise the first default file that
    /// exists, unless a host was given: the default's certificates may be for another cluster.
    static func find(_ reach: GlobalOptions, _ environment: [String: String]) throws(CommandError)
        -> Self?
    {
        let variable = { environment[$0].flatMap { $0.isEmpty ? nil : $0 } }
        if let named = reach.config ?? variable("MARTLET_CONFIG") { return try Self(path: named) }
        guard reach.host == nil, variable("MARTLET_HOST") == nil,
            let path = [userPath(environment), machinePath].compactMap({ $0 })
                .first(where: Descriptor.exists)
        else { return nil }
        return try Self(path: path)
    }

    /// Relative paths in the file are relative to its folder.
    package init(path: String) throws(CommandError) {
        let keys = ["store", "cert-file", "key-file", "ca-file"].map { ConfigFile.Key($0) }
        let file: ConfigFile
        do {
            file = try ConfigFile.load(path, keys: keys)
        } catch {
            throw .usage(error.faults[0].description)
        }
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
        let resolved = { (key: String) in
            file[key].map { $0.value.hasPrefix("/") ? $0.value : folder + $0.value }
        }
        self.path = path
        store = file["store"]?.value
        (ca, certificate, key) = (resolved("ca-file"), resolved("cert-file"), resolved("key-file"))
    }
}

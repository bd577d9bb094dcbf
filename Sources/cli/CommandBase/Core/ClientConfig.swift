internal import Daemon

/// The CLI's config file: where the cluster is, and the certificates to reach it with.
package struct ClientConfig: Equatable {
    /// The name of the variable, if the settings come from a `credential`.
    package private(set) var path: String
    package private(set) var store: String?
    package var ca: String?
    package var certificate: String?
    package var key: String?
    private(set) var credential: PackedCredential?

    static let machinePath = "/etc/martlet/cluster.conf"

    /// Whether it is a file that belongs to the user, and not to a machine of the cluster.
    package var isUsersFile: Bool { credential == nil && path != ClientConfig.machinePath }

    package static func find(_ session: CommandContext) throws(CommandError) -> Self? {
        try find(session.globalOptions, session.environment)
    }

    /// Flags come before variables, and a file before a credential and a context. Without any of them it
    /// is the first default file that exists, unless a host was given: the default's certificates may be
    /// for another cluster.
    static func find(_ reach: GlobalOptions, _ environment: [String: String]) throws(CommandError)
        -> Self?
    {
        let variable = { environment[$0].flatMap { $0.isEmpty ? nil : $0 } }
        guard reach.config == nil || reach.context == nil else {
            throw .usage("--config and --context each choose a cluster; use one of them")
        }
        let context = try UserContext(reach, environment)
        if reach.context != nil { return try Self(path: context.existingPath()) }
        // A command that is meant for a deployer must not run as the file's user.
        guard
            reach.config != nil || variable("MARTLET_CONFIG") == nil
                || variable(PackedCredential.variable) == nil
        else {
            throw .usage(
                "\(PackedCredential.variable) and MARTLET_CONFIG are both set; unset one of them")
        }
        if let named = reach.config ?? variable("MARTLET_CONFIG") { return try Self(path: named) }
        if let text = variable(PackedCredential.variable) {
            return Self(try PackedCredential(text))
        }
        if context.name != nil { return try Self(path: context.existingPath()) }
        guard reach.host == nil, variable("MARTLET_HOST") == nil,
            let path = [context.path, machinePath].compactMap({ $0 }).first(
                where: Descriptor.exists)
        else { return nil }
        return try Self(path: path)
    }

    private init(_ credential: PackedCredential) {
        (self.credential, path, store) = (credential, PackedCredential.variable, credential.store)
        (ca, certificate, key) = PackedCredential.names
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

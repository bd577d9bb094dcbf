internal import CloudConfig
internal import Daemon
internal import Glibc
internal import Join
internal import NetworkModel
internal import PlatformData

/// Reads the `MachineFacts`.
extension Provisioner {
    func facts() throws(Diagnostic) -> MachineFacts {
        var facts = MachineFacts()
        facts.hostName = isLive ? Provisioner.kernelHostName : try firstWord(Paths.hostName)
        facts.machineID = try firstWord("/etc/machine-id")
        facts.addresses = addresses
        facts.leasedHostName = isLive ? leasedHostName : nil
        facts.accounts = Accounts(
            passwd: try tree.text("/etc/passwd"), group: try tree.text("/etc/group"),
            shadow: (try? tree.text("/etc/shadow")) ?? "")
        facts.variables = variables
        (facts.platformHostName, facts.platformKeys) = (metadata?.hostName, metadata?.sshKeys)
        (facts.importedKeys, facts.formerUsers) = (importedKeys, inventory.users)
        facts.stores = try stores()
        facts.isSelfFounded = tree.exists(Paths.selfFounded)
        if tree.exists(ContainerNetwork.hook) {
            facts.installation =
                tree.exists(ContainerNetwork.bootFirewall) ? .image : .debianPackage
        }
        facts.networkSettings = try networkSettings()
        facts.restoredNetworkSettings = restoredNetworkSettings
        if let settings = try tree.read(Paths.joinSettings) {
            let text = String(decoding: settings, as: UTF8.self)
            let role = Provisioner.value(of: "role", in: text)
            facts.isInEtcdCluster = Provisioner.value(of: "etcd-role", in: text) != nil
            facts.clusterRole = role.flatMap(CloudConfig.Cluster.Role.init)
            facts.wasPromoted = facts.clusterRole == .member && tree.exists(Paths.promotion)
            facts.caCertificate = try tree.read(Paths.caCertificate)
            facts.hasJoined = tree.exists(Paths.clusterSettings)
            facts.rotatedCA = try rotatedCA()
        }
        return facts
    }

    func networkSettings() throws(Diagnostic) -> [String] {
        try tree.text(ContainerNetwork.configFile).split(whereSeparator: \.isNewline)
            .map { String($0.drop { $0.isWhitespace || $0 == "\u{FEFF}" }) }.filter {
                !$0.hasPrefix("#")
            }
    }

    private func rotatedCA() throws(Diagnostic) -> RotatedCA? {
        guard let trust = try tree.read(Paths.trust).flatMap(MachineTrust.init(decoding:)),
            trust.fingerprints.count > 1
        else { return nil }
        return RotatedCA(
            signer: trust.authorities.signer.fingerprint, fingerprints: trust.fingerprints)
    }

    /// Adds the files that the plan for `config` depends on.
    func addingFiles(of config: CloudConfig, to machine: MachineFacts) throws(Diagnostic)
        -> MachineFacts
    {
        var facts = machine
        for path in config.inspectedPaths(for: facts) {
            // A file that cannot be read must not count as empty, unless nothing is written to it.
            do throws(Diagnostic) {
                facts.files[path] = try tree.entry(at: path)
            } catch {
                if config.sshKeys != nil || !config.users.isEmpty
                    || !path.hasSuffix("/authorized_keys")
                {
                    throw error
                }
                facts.platformKeys = nil
            }
        }
        return facts
    }

    /// A tree has no addresses: those of the machine that writes it would be wrong.
    var addresses: [String] { isLive ? ThisMachine.addresses : [] }

    var variables: Variables {
        let names = Variables.Name.allCases.map(\.environment)
        let environment = Environment.own(names)
        var overrides: [String: String] = [:]
        for name in names { overrides[name] = environment[name] }
        return Variables(
            addresses: addresses, environment: overrides, metadata: metadata?.addresses ?? [:])
    }

    /// A store writes its file `identity` when it founds or joins a cluster.
    func stores() throws(Diagnostic) -> [String] {
        try tree.names(in: Paths.storeData).filter {
            tree.exists("\(Paths.storeData)/\($0)/identity")
        }
    }

    /// systemd-networkd passes this name on only later, and only through systemd-hostnamed.
    private var leasedHostName: String? {
        let directory = "/run/systemd/netif/leases"
        return ((try? tree.names(in: directory)) ?? []).compactMap { name in
            (try? tree.text("\(directory)/\(name)")).flatMap {
                Provisioner.value(of: "HOSTNAME", in: $0)
            }
        }.first
    }

    private static var kernelHostName: String {
        let size = Int(HOST_NAME_MAX) + 1
        var name = [CChar](repeating: 0, count: size)
        unsafe gethostname(&name, size)
        return String(decoding: name.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
    }

    private func firstWord(_ path: String) throws(Diagnostic) -> String {
        try tree.text(path).split(whereSeparator: \.isWhitespace).first.map(String.init) ?? ""
    }

    /// The value of the first line `KEY=VALUE` or `key = value`.
    static func value(of key: String, in text: String) -> String? {
        for line in text.split(whereSeparator: \.isNewline) {
            let parts = line.split(separator: "=", maxSplits: 1)
            guard parts.count == 2, parts[0].filter({ $0 != " " }) == key else { continue }
            return String(parts[1].drop { $0 == " " })
        }
        return nil
    }
}

/// The state that a cloud-config asks of one machine.
package struct Plan: Equatable, Sendable {
    /// What is to be at one path.
    package struct Entry: Equatable, Sendable {
        package enum Content: Equatable, Sendable {
            case file([UInt8], mode: UInt32)
            case directory(mode: UInt32)
            case link(String)
            /// A link to /dev/null.
            case mask
            /// Anything but a link to /dev/null.
            case noMask
            case absent
        }

        package var path: String
        package var content: Content
        package var owner: Accounts.Owner
        /// The unit whose definition it is part of.
        package var unit: String?
        package var line: Int
        /// The daemon that is restarted when it changes.
        package var daemon: String?
        /// It has other authors too, or the machine depends on it: no later cloud-config removes it.
        package var isPermanent = false
        /// How many of the directories above it get its owner, if they have to be created.
        package var ownedParents = 0

        package init(
            path: String, content: Content, owner: Accounts.Owner = .root, unit: String? = nil,
            line: Int = 0
        ) {
            self.path = path
            self.content = content
            self.owner = owner
            self.unit = unit
            self.line = line
        }

        /// Whether a reboot removes it.
        package var isVolatile: Bool { isBelow("/run", "/var/run", "/tmp", "/dev/shm") }
        /// Whether every boot writes it, even if the cloud-config has not changed.
        package var isRefreshed: Bool { isVolatile || path == Paths.environment && isPermanent }
        package var isNetworkFile: Bool { isBelow("/etc/systemd/network", "/run/systemd/network") }
        package var isTrustedCertificate: Bool { isBelow(Paths.trustedCertificates) }
        /// Whether systemd reads it only after a daemon-reload. It expands `%l` when it loads a unit.
        package var needsReload: Bool {
            !isNetworkFile && daemon == nil
                && (isBelow("/etc/systemd", "/run/systemd", "/etc/containers/systemd")
                    || path == Paths.hostName)
        }
        var permanent: Entry {
            var entry = self
            entry.isPermanent = true
            return entry
        }
        package var isJoinSetting: Bool {
            [Paths.joinSettings, Paths.caCertificate, Paths.caKey].contains(
                path)
        }

        private func isBelow(_ directories: String...) -> Bool {
            directories.contains { path.utf8.starts(with: ($0 + "/").utf8) }
        }
    }

    /// How the host name is chosen when the cloud-config gives none.
    package enum Naming: Sendable {
        /// The machine keeps whatever it has.
        case leave
        /// The daemons will run, so the machine needs a lasting name of its own.
        case ensure
        /// A later boot: the present name stays, even if the cloud-config gives another.
        case verify
    }

    /// In the order of writing; each path occurs once.
    package internal(set) var entries: [Entry] = []
    package private(set) var hostName: String?
    /// A plan with an error must not be performed.
    package internal(set) var diagnostics: [Diagnostic] = []
    /// One of the errors is that the machine would lose its store data or its identity.
    package private(set) var abandonsData = false
    /// The SSH keys of the users that the machine has.
    package private(set) var sshEntries: [Entry] = []

    package init(_ config: CloudConfig, for machine: MachineFacts, naming: Naming) {
        var config = config
        config.cluster = config.cluster.map { machine.rotatedCA?.current($0) ?? $0 }
        if machine.wasPromoted, config.cluster?.role == .worker { config.cluster = nil }

        let given =
            config.hostName(for: machine.addresses) ?? (machine.isNew ? config.etcdName : nil)
        switch naming {
        case .leave: hostName = given
        case .ensure: hostName = given ?? machine.defaultHostName
        case .verify: hostName = machine.hostName
        }
        guardData(config, machine, naming)
        let keys = SSHKeyPlan(config, for: machine)
        (sshEntries, entries) = (keys.entries, keys.entries)
        diagnostics += keys.diagnostics
        addNetworkFile(config, machine, naming)
        addFiles(config.files, machine)
        entries += config.units.flatMap(Plan.entries)
        addSystemFiles(config, machine)
        entries += (config.cluster.map(Plan.entries) ?? []).map(\.permanent)
        entries += config.etcdCluster.map { [Plan.entry(of: $0).permanent] } ?? []
        resolveConflicts()
    }

    private mutating func guardData(
        _ config: CloudConfig, _ machine: MachineFacts, _ naming: Naming
    ) {
        let cluster = naming == .verify ? nil : config.cluster
        let joinsEtcd = naming != .verify && config.etcdCluster != nil
        let refusal =
            (joinsEtcd ? DataGuard.refusal(joiningEtcdCluster: machine) : nil)
            ?? DataGuard.refusal(cluster: cluster, hostName: hostName, machine: machine)
        guard let refusal else { return }
        diagnostics.append(Diagnostic(.error, refusal))
        abandonsData = true
    }

    private mutating func addFiles(_ files: [CloudConfig.File], _ machine: MachineFacts) {
        var written: [String: Entry] = [:]
        for file in files {
            guard let owner = owner(of: file, machine.accounts) else { continue }
            var entry = Entry(
                path: file.path, content: .file(file.content, mode: file.mode), owner: owner,
                line: file.line)
            entry.daemon = file.daemon
            if owner != .root { entry.ownedParents = machine.accounts.depthInHome(of: file.path) }
            if file.appends {
                let base = written[file.path] ?? machine.files[file.path]?.permanent
                entry = base?.appending(file.content) ?? entry.permanent
            }
            written[file.path] = entry
            entries.append(entry)
        }
    }

    private mutating func owner(of file: CloudConfig.File, _ accounts: Accounts) -> Accounts.Owner?
    {
        guard let name = file.owner else { return .root }
        if let owner = accounts.owner(name) { return owner }
        let subject = "the owner \(quoted(name)) of \(quoted(file.path))"
        guard accounts.isKnown else {
            let message = "\(subject) is not set, because there is no '/etc/passwd'"
            diagnostics.append(Diagnostic(.warning, line: file.line, message))
            return .root
        }
        let message =
            "\(subject) does not exist on this machine; add the user to 'users', or change 'owner'"
        diagnostics.append(Diagnostic(.error, line: file.line, message))
        return nil
    }

    private static func entries(of unit: CloudConfig.Unit) -> [Entry] {
        let path =
            "/\(unit.isRuntime ? "run" : "etc")/systemd/\(unit.isNetwork ? "network" : "system")/"
            + unit.name
        let main: Entry.Content? =
            unit.isMasked == true
            ? .mask
            : unit.content.map { .file(Array($0.utf8), mode: 0o644) }
                ?? (unit.isMasked == false ? .noMask : nil)
        let dropIns = unit.dropIns.map {
            Entry(
                path: "\(path).d/\($0.name)", content: .file(Array($0.content.utf8), mode: 0o644),
                unit: unit.name, line: unit.line)
        }
        return
            (main.map { [Entry(path: path, content: $0, unit: unit.name, line: unit.line)] } ?? [])
            + dropIns
    }

    /// The settings come last: the join daemon acts once they exist.
    package static func entries(of cluster: CloudConfig.Cluster) -> [Entry] {
        let lines =
            [
                DaemonSettings.header,
                "role = \(cluster.role.rawValue)",
            ]
            + cluster.members.map { "member = \($0)" } + ["token = \(cluster.token)"]
            + cluster.storeOptions.map { "store-option = \($0)" }
        let settings = Array((lines.joined(separator: "\n") + "\n").utf8)
        return [
            cluster.caCertificate.map {
                Entry(path: Paths.caCertificate, content: .file($0.bytes, mode: 0o644))
            },
            cluster.caKey.map { Entry(path: Paths.caKey, content: .file($0.bytes, mode: 0o600)) },

            Entry(path: Paths.joinSettings, content: .file(settings, mode: 0o600)),
        ].compactMap { $0 }
    }

    private static func entry(of cluster: CloudConfig.EtcdCluster) -> Entry {
        let settings =
            [("etcd-role", cluster.isProxy ? "proxy" : "member")]
            + cluster.members.map { ("etcd-member", $0) }
            + (cluster.address.map { [("etcd-address", $0)] } ?? [])
            + (cluster.discoveryURL.map { [("etcd-discovery", $0)] } ?? [])
        let lines = [DaemonSettings.header] + settings.map(DaemonSettings.line)
        let text = lines.map { $0 + "\n" }.joined()
        return Entry(path: Paths.joinSettings, content: .file(Array(text.utf8), mode: 0o600))
    }

    /// Keeps the last entry of each path, and reports files that would have to be directories.
    private mutating func resolveConflicts() {
        var paths: Set<String> = []
        entries = entries.reversed().filter { paths.insert($0.path).inserted }.reversed()
        let sorted = entries.map { (components: Names.components(ofPath: $0.path), entry: $0) }
            .sorted { $0.components.lexicographicallyPrecedes($1.components) }
        for (above, below) in zip(sorted, sorted.dropFirst())
        where below.components.starts(with: above.components) {
            if case .directory = above.entry.content { continue }
            let message =
                "\(quoted(above.entry.path)) cannot be both a file and a directory of "
                + quoted(below.entry.path)
            diagnostics.append(
                Diagnostic(.error, line: max(above.entry.line, below.entry.line), message))
        }
    }
}

extension Plan.Entry {
    /// Empty unless it is a file.
    package var bytes: [UInt8] { if case .file(let bytes, _) = content { bytes } else { [] } }

    /// Nil unless it is a file.
    fileprivate func appending(_ more: [UInt8]) -> Plan.Entry? {
        guard case .file(let bytes, let mode) = content else { return nil }
        var entry = self
        if !more.isEmpty, !bytes.contains(more) { entry.content = .file(bytes + more, mode: mode) }
        return entry
    }
}

extension CloudConfig {
    /// The paths whose present content the plan depends on.
    package func inspectedPaths(for machine: MachineFacts) -> [String] {
        var paths: [String] = [Paths.hosts, Paths.environment]
        paths += files.filter(\.appends).map(\.path)
        if let timeZone { paths += [Paths.timeZones, "\(Paths.timeZones)/\(timeZone.value)"] }
        for home in SSHKeyPlan.users(of: self, machine).compactMap(machine.accounts.home) {
            paths += [home, home + SSHKeyPlan.file]
        }
        return paths
    }

    /// The errors of the plan that occur on every machine.
    package var pathConflicts: [Diagnostic] {
        var config = self
        (config.sshKeys, config.users, config.timeZone) = (nil, [], nil)
        for index in config.files.indices { config.files[index].owner = nil }
        return Plan(config, for: MachineFacts(), naming: .leave).diagnostics
    }
}

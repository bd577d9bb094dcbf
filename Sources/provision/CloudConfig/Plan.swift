/// The state that a cloud-config asks of one machine.
package struct Plan: Equatable, Sendable {
    /// What is to be at one path.
    package struct Entry: Equatable, Sendable {
        package enum Content: Equatable, Sendable {
            case file([UInt8], mode: UInt32)
            case directory(mode: UInt32)
            /// A link to /dev/null.
            case mask
            /// Anything but a link to /dev/null.
            case noMask
        }

        package var path: String
        package var content: Content
        package var owner: Accounts.Owner
        /// The unit whose definition it is part of.
        package var unit: String?
        package var line: Int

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
        package var isNetworkFile: Bool { isBelow("/etc/systemd/network", "/run/systemd/network") }
        /// Whether systemd reads it only after a daemon-reload.
        package var needsReload: Bool {
            !isNetworkFile
                && isBelow("/etc/systemd", "/run/systemd", "/etc/containers/systemd")
        }
        package var isJoinSetting: Bool {
            [Paths.joinSettings, Paths.caCertificate, Paths.caKey].contains(path)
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
    package private(set) var entries: [Entry] = []
    package private(set) var hostName: String?
    /// A plan with an error must not be performed.
    package private(set) var diagnostics: [Diagnostic] = []
    /// One of the errors is that the machine would lose its store data or its identity.
    package private(set) var abandonsData = false
    /// The SSH keys, if the machine has the user for them.
    package private(set) var sshEntries: [Entry] = []

    package init(_ config: CloudConfig, for machine: MachineFacts, naming: Naming) {
        let given = config.hostName(for: machine.addresses)
        switch naming {
        case .leave: hostName = given
        case .ensure: hostName = given ?? machine.defaultHostName
        case .verify: hostName = machine.hostName
        }
        let cluster = naming == .verify ? nil : config.cluster
        if let refusal = DataGuard.refusal(cluster: cluster, hostName: hostName, machine: machine) {
            diagnostics.append(Diagnostic(.error, refusal))
            abandonsData = true
        }
        addKeys(config, machine)
        for file in config.files { add(file, machine.accounts) }
        entries += config.units.flatMap(Plan.entries)
        entries += config.cluster.map(Plan.entries) ?? []
        if let hostName {
            entries.append(
                Entry(
                    path: Paths.hostName, content: .file(Array("\(hostName)\n".utf8), mode: 0o644)))
        }
        resolveConflicts()
    }

    private mutating func addKeys(_ config: CloudConfig, _ machine: MachineFacts) {
        guard let keys = config.sshKeys else { return }
        guard let directory = machine.accounts.sshDirectory,
            let owner = machine.accounts.users[AuthorizedKeys.user]?.owner
        else {
            let message =
                "'ssh_authorized_keys' is ignored: this machine has no user 'core'. Create it with "
                + "'useradd --create-home core' and apply again"
            diagnostics.append(Diagnostic(.warning, line: config.sshKeysLine, message))
            return
        }
        let content = AuthorizedKeys.file(machine.authorizedKeys, with: keys)
        sshEntries = [
            Entry(path: directory, content: .directory(mode: 0o700), owner: owner),
            Entry(
                path: directory + "/authorized_keys", content: .file(content, mode: 0o600),
                owner: owner, line: config.sshKeysLine),
        ]
        entries += sshEntries
    }

    private mutating func add(_ file: CloudConfig.File, _ accounts: Accounts) {
        let name = file.owner ?? "root"
        guard let owner = accounts.owner(name) else {
            let message =
                "the owner \(quoted(name)) of \(quoted(file.path)) does not exist on this machine; "
                + "create the user or group, or change 'owner'"
            diagnostics.append(Diagnostic(.error, line: file.line, message))
            return
        }
        entries.append(
            Entry(
                path: file.path, content: .file(file.content, mode: file.mode), owner: owner,
                line: file.line))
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
    private static func entries(of cluster: CloudConfig.Cluster) -> [Entry] {
        let lines =
            [
                "# Written by martlet-provision from the cloud-config.",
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

extension CloudConfig {
    /// The errors of the plan that occur on every machine.
    package var pathConflicts: [Diagnostic] {
        var config = self
        config.sshKeys = nil
        for index in config.files.indices { config.files[index].owner = nil }
        return Plan(config, for: MachineFacts(), naming: .leave).diagnostics
    }
}

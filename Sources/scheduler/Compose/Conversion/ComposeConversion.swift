package import UnitFiles

/// The units of a project.
package struct ComposeConversion: Equatable, Sendable {
    /// What only the cluster knows.
    package struct Inputs: Equatable, Sendable {
        /// By service. One that has none gets the name that its file or its build gives.
        package var images: [String: ServiceImage]
        /// The stored name of each secret, by `ComposeSecret.name`. The default is that name.
        package var secrets: [String: String]
        /// The project's volumes in the cluster. A relative path that has become one of them stays a
        /// volume, whatever the folder holds now.
        package var volumes: Set<UnitVolume>
        /// The latent volumes of the project's present units.
        package var latentVolumes: Set<UnitVolume>
        /// The project's running units that have volumes. Their services keep these names.
        package var unitsWithData: Set<UnitName> = []
        /// By service, the `VOLUME`s of its image that its running replicas do not keep.
        package var unkeptVolumes: [String: [String]] = [:]
        /// A large path that is only read may become a `FileImage`.
        package var mountsImages = true
        /// The reference of each `LocalImage` that was pushed, by its path.
        package var fileImages: [String: String] = [:]
        /// Nil unless the project is confined.
        package var allowedKeys: AllowedKeys?

        package init(
            images: [String: ServiceImage] = [:], secrets: [String: String] = [:],
            volumes: Set<UnitVolume> = [], latentVolumes: Set<UnitVolume> = []
        ) {
            (self.images, self.secrets) = (images, secrets)
            (self.volumes, self.latentVolumes) = (volumes, latentVolumes)
        }
    }

    /// A path of the workstation that is a volume, or becomes one when it is written to.
    package struct LocalVolume: Equatable, Sendable {
        package var path: String
        package var shownPath: String
        package var volume: UnitVolume
        package var services: [String]
        /// The units carry its content, so the volume need not be made ahead of them.
        package var isAttached: Bool
        package var isEmpty: Bool
        package var skipsGit: Bool
    }

    package struct Unit: Equatable, Sendable {
        package var service: String
        /// With the project's namespace. A template has one `Count=` line.
        package var name: UnitName
        package var text: String
        package var dependencies: [ComposeDependency]
        /// The volumes that it names and that the project does not own.
        package var externalVolumes: [String]
        package var localImages: [LocalImage]
        /// The services that are members of one database cluster with it.
        package var peers: [String]
        /// The change to the file with which an update would not interrupt it, if there is one.
        package var remedy: String?
        /// The paths of its volumes without a name.
        package var unnamedVolumes: [String]
        /// It has `auto_update`.
        package var isAutoUpdated: Bool
        /// Those of `environment`. A deployment moves their values from `text` into a secret.
        package var variables: Set<String>
        /// Those of them whose values come from `.env`, `env_file` or the shell.
        package var outsideVariables: Set<String>
        /// Files travel with it.
        package var hasFiles: Bool

        /// Such as "web@.container".
        package var fileName: String {
            "\(name.stem.drop { $0 != ":" }.dropFirst())\(Quadlet.suffix)"
        }
    }

    /// Each comes after those that it depends on.
    package var units: [Unit] = []
    package var localVolumes: [LocalVolume] = []
    /// What the user should know about how the project runs on a cluster.
    package var notices: [ComposeMessage] = []
    package var warnings: [ComposeMessage] = []

    /// Those about these services, and about no single one.
    package func notices(about services: Set<String>) -> [ComposeMessage] {
        notices.filter { $0.service.map(services.contains) ?? true }
    }
}

extension ComposeProject {
    package func convert(_ inputs: ComposeConversion.Inputs = ComposeConversion.Inputs())
        throws(ComposeError) -> ComposeConversion
    {
        try ComposeError.catching {
            let context = try ConversionContext(self, inputs)
            var (conversion, errors) = (ComposeConversion(), [ComposeMessage]())
            for service in active {
                do {
                    conversion.units.append(try ServiceConverter(service, context).convert())
                } catch let error as ComposeError {
                    errors += error.messages.filter { !errors.contains($0) }
                }
            }
            guard errors.isEmpty else { throw ComposeError(messages: errors) }
            conversion.localVolumes = context.bindMounts.volumes
            conversion.notices = context.messages.notices
            conversion.warnings = context.messages.warnings
            return conversion
        }
    }
}

/// What the conversion of one service needs to know about all of them.
struct ConversionContext {
    let project: ComposeProject
    let inputs: ComposeConversion.Inputs
    let messages = Messages()
    /// By service.
    let mounts: [String: [Mount]]
    let bindMounts: BindMounts
    let names: ProjectNames
    /// The conditions that other services wait for, by service.
    let awaited: [String: [ComposeDependency.Condition]]

    init(_ project: ComposeProject, _ inputs: ComposeConversion.Inputs) throws {
        (self.project, self.inputs) = (project, inputs)
        var mounts: [String: [Mount]] = [:]
        let volumes = ImageVolumes(project: project, inputs: inputs, messages: messages)
        for service in project.active {
            mounts[service.name] = try Mount.all(of: service, in: project, volumes, earlier: mounts)
        }
        self.mounts = mounts
        bindMounts = try BindMounts(mounts, of: project, inputs, messages)
        names = try ProjectNames(project.active)
        awaited = Dictionary(grouping: project.active.flatMap(\.dependencies), by: \.service)
            .mapValues { $0.map(\.condition) }
        try checkNetworks()
    }

    private func checkNetworks() throws {
        var used: Set<String> = []
        for service in project.active where service.node["network_mode"] == nil {
            let entries = try service.node.entries("networks")
            used.formUnion(entries.isEmpty ? ["default"] : entries.map(\.key))
            for (name, entry) in entries where name != "default" {
                _ = try project.definition(name, in: "networks", at: entry)
            }
        }
        for (name, network) in try project.root.entries("networks") where used.contains(name) {
            try check(network)
        }
    }

    private func check(_ network: Node) throws {
        let options = ["driver_opts", "enable_ipv4", "enable_ipv6", "ipam", "labels"]
        try network.allow(options + ["name", "external", "driver", "attachable", "internal"])
        var ignored = options.compactMap { network[$0] }
        if let driver = network["driver"], !["bridge", "overlay"].contains(try driver.text()) {
            ignored.append(driver)
        }
        for option in ignored {
            messages.warn(
                "'\(option.key)' of the network '\(network.key)' has no effect: the cluster "
                    + "assigns addresses, and connects the machines",
                at: option.place)
        }
    }
}

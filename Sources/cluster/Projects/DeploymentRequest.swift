package import UnitFiles
package import Wire

/// What `martlet compose up` asks for.
package struct DeploymentRequest {
    package struct Service {
        package let name: String
        package let unit: UnitName
        package internal(set) var text: String
        /// The same as earlier releases have stored it, with less in a secret. These are never stored.
        var openTexts: [String] = []
        package let dependencies: [ServiceDependency]
        /// The volumes that it names, but that do not belong to the project.
        let externalVolumes: [String]
        /// The members of its database cluster, of which one is updated at a time.
        package var peers: [String] = []
        /// The change to the file with which an update would not interrupt it, if there is one.
        package var remedy: String?
        /// It has `auto_update`.
        package var isAutoUpdated = false
        /// As in `ProjectUnitState`; 0 for the number in `text`.
        var count: UInt32 = 0

        package init(
            _ name: String, unit: UnitName, text: String, dependencies: [ServiceDependency] = [],
            externalVolumes: [String] = []
        ) {
            (self.name, self.unit, self.text) = (name, unit, text)
            (self.dependencies, self.externalVolumes) = (dependencies, externalVolumes)
        }
    }

    package let project: String
    package var services: [Service]
    /// The file's other services, such as those of inactive profiles. They stay as they are.
    package var unselected: Set<String> = []
    /// Services that the file no longer has are removed.
    package var removesOrphans = false
    /// The services that the operator has named. Those that have ended run again.
    package var named: Set<String> = []
    /// The services in whose volumes files have been edited. They restart, unless they have ended.
    package var edited: Set<String> = []
    package var secrets = ProjectSecrets()
    /// In a request of `ImageUpdates`, the services that get new images.
    var autoUpdated: [String] = []
    package var origin = DeploymentOrigin()
    /// Nil leaves that of the project.
    package var source: ProjectSource?

    /// Its units come from the cluster, so they say nothing new about a tag.
    var reusesUnits: Bool { origin.verb == .rollback || origin.verb == .scale }

    package init(_ project: String, _ services: [Service]) {
        (self.project, self.services) = (project, services)
    }

    /// Keeps only these services and, `withDependencies`, what they depend on.
    package mutating func select(_ names: Set<String>, withDependencies: Bool = true) {
        let all = services.map { ProjectService(name: $0.name, dependencies: $0.dependencies) }
        let kept = withDependencies ? all.closure(of: names.sorted()) : names
        unselected.formUnion(services.map(\.name).filter { !kept.contains($0) })
        services.removeAll { !kept.contains($0.name) }
    }

    /// What is known about a tag is dropped when `auto_update` changes, so that it is checked again.
    func tags(after earlier: [FollowedTag]) -> [FollowedTag] {
        let kept = earlier.filter { tag in
            services.allSatisfy { $0.name != tag.service || $0.isAutoUpdated == tag.isAutomatic }
        }
        let added = services.filter { service in
            service.isAutoUpdated && !kept.contains { $0.service == service.name }
        }
        return (kept + added.map { FollowedTag(service: $0.name, isAutomatic: true) })
            .sorted { $0.service < $1.service }
    }

    /// The project's volumes after this request, in the form of `ProjectRecord.volumes`.
    func volumes(after earlier: [String]) -> [String] {
        let named = services.flatMap { service in
            let spec = UnitSpec(service.text, of: service.unit)
            let units =
                service.unit.isTemplate
                ? (0..<(spec.count ?? 0)).map { service.unit.instance($0 + 1) } : [service.unit]
            return spec.volumes.flatMap { volume in units.map { volume.resolved(for: $0) } }
        }
        return Set(earlier + named.compactMap { $0.entry(inProject: project) })
            .subtracting(services.flatMap(\.externalVolumes)).sorted()
    }
}

package import ClusterModel
package import UnitFiles
internal import Volumes
internal import Wire

/// The volumes that a member may read and change for the deployer of one project.
///
/// A record in the project's namespace does not prove that a volume is the project's, because a unit
/// may name any. Its name does: a project's own name has neither `_` nor `.`.
package struct ProjectShare {
    private let project: String

    package init(_ project: String) { self.project = project }

    package func isNamedAfterProject(_ volume: UnitVolume) -> Bool {
        let prefixes = volume.kind == .podman ? [project + "_", project + "."] : [project + "."]
        return prefixes.contains(where: volume.name.hasPrefix) && !volume.name.contains("/")
    }

    /// Throws unless the volume and all that moves with it are the project's alone. The view must be
    /// of all namespaces. With `mayBeNew`, the volume need not exist.
    package func check(_ name: String, in view: ClusterView, mayBeNew: Bool) throws(RequestError) {
        let (address, all) = (VolumeAddress(name, namespace: project), view.volumes ?? [])
        let named = all.filter(address.matches)
        let isKnown =
            !named.isEmpty
            || view.volumeTransfers.copies.contains { address.volume(in: $0.contents) != nil }
        guard address.namespace == project, isKnown || mayBeNew else {
            throw .failed("project '\(project)' has no volume '\(name)'. Try 'martlet volume list'")
        }
        let tied = view.volumeGroups.map(\.records).filter { $0.contains(where: address.matches) }
        let own = (named + tied.joined()).compactMap(\.volume).filter { $0.kind != .sticky }
        for volume in own.isEmpty ? [UnitVolume(.podman, address.name)] : own {
            let isShared = all.contains {
                $0.namespace != project && $0.volume?.overlaps(volume) == true
            }
            guard isShared || !isNamedAfterProject(volume) else { continue }
            throw .failed(
                "the role of '\(project)' does not cover the \(volume): it is "
                    + (isShared ? "also used outside the project" : "not named after the project")
                    + ". That takes the role 'root'")
        }
    }
}

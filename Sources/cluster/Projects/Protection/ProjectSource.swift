internal import Base
package import ClusterModel
package import Records
package import Wire

/// Tells a project from a stranger whose directory has the same name.
extension ProjectSource {
    /// `remote` is a URL or has the form of scp. Its login may be a token, and is left out.
    package init(remote: String?, prefix: String, folder: String) {
        self.init(folder: folder)
        guard let remote else { return }
        let parts = remote.split(separator: "://", maxSplits: 1)
        let rest = parts.last ?? ""
        let authority = rest.prefix { $0 != "/" && (parts.count == 2 || $0 != ":") }
        let host = (authority.split(separator: "@").last ?? "").prefix { $0 != ":" }
        var path = rest.dropFirst(authority.count).split { "/:".contains($0) }.joined(
            separator: "/")
        if path.hasSuffix(".git") { path.removeLast(".git".count) }
        let inner = prefix.split(separator: "/").joined(separator: "/")
        repository = "\(host)/\(path)".lowercased() + (inner.isEmpty ? "" : ":\(inner)")
    }

    fileprivate var title: String { repository.isEmpty ? folder : repository }

    fileprivate func isSame(as other: ProjectSource) -> Bool {
        repository.isEmpty || other.repository.isEmpty
            ? folder == other.folder : repository == other.repository
    }

    /// A sentence if the project came from elsewhere, and still has a service or data.
    package func objection(toProject project: String, in view: ClusterView) -> String? {
        guard let record = view.projects[project], let known = record.source,
            !known.isSame(as: self),
            !record.services.isEmpty || !view.volumeEntries(ofProject: project).isEmpty
        else { return nil }
        return "the project '\(project)' was deployed from '\(known.title)', and this is "
            + "'\(title)'. If that is another application, give this one a 'name' in its "
            + "Compose file"
    }
}

extension DeploymentPlan {
    /// A deployment records its source itself. This does so if there is nothing to deploy.
    package func writes(recording source: ProjectSource?) -> [GuardedWrite] {
        guard writes.isEmpty else { return writes }
        guard let source, var record = view.projects[keys.project], !record.isActive,
            record.source?.isSame(as: source) != true
        else { return [] }
        record.source = source
        return [view.write(record, keys)]
    }
}

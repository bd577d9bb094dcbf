internal import Base
package import ClusterModel
package import Plans
package import Wire

/// Finds the services that a user has named.
package enum DeployedServices {
    /// No `names` mean all services.
    package static func named(_ names: [String], of project: String, _ view: ClusterView)
        throws(PlanRefusal) -> [ProjectService]
    {
        let all = view.projects[project]?.services ?? []
        let list = { (names: [String]) in names.map { "'\($0)'" }.joined(separator: ", ") }
        guard !all.isEmpty else {
            let others = view.projects.filter { !$1.services.isEmpty }.keys.sorted()
            throw .failed(
                "project '\(project)' is not deployed. Try 'martlet compose up'"
                    + (others.isEmpty ? "" : ", or choose \(list(others)) with -p"))
        }
        if let unknown = names.first(where: { name in !all.contains { $0.name == name } }) {
            throw .failed(
                "project '\(project)' has no service '\(TerminalText.escape(unknown))'; it has "
                    + list(all.map(\.name)))
        }
        return all.filter { names.isEmpty || names.contains($0.name) }
    }
}

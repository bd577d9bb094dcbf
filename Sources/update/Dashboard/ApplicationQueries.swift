package import Base
internal import ClusterModel
internal import Problems

extension DashboardView {
    package func applications(_ page: Page) -> JSON {
        let found = cluster.applications.filter { application in
            page.matches(
                [application.name, application.image ?? "", application.state] + application.units
                    + application.units.flatMap(cluster.currentLocations).map(\.machine))
        }
        return page.json(found, \.json)
    }

    /// With its problems, and a row for each of its units.
    package func application(_ name: String) -> JSON? {
        guard let application = cluster.applications.first(where: { $0.name == name }) else {
            return nil
        }
        let units = Set(application.units + [name])
        let services = Set(cluster.instances.keys.filter { units.contains($0.unit) }.map(\.service))
        let problems = cluster.problems(at: now).filter { problem in
            let subject = problem.subject
            if subject.kind == .unit { return units.contains(subject.name) }
            return subject.kind == .service && services.contains(subject.name)
        }
        let rows = unitRows.filter { units.contains($0.unit) }
        let details = JSON([
            "problems": .array(problems.prefix(Page.size).map { DashboardView.json($0) }),
            "rows": .array(rows.prefix(Page.size).map(DashboardView.json)),
        ])
        return .object((application.json.members ?? []) + (details.members ?? []))
    }
}

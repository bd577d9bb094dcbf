package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Problems

package struct ApplicationListVerb: Verb {
    package static let examples = [
        Example("List the applications", "martlet ps"),
        Example("List some of them", "martlet ps 'web*'"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "ps", "List the applications, with their health and restarts.",
            more: """
                A template has one row for all its instances. AGE is the time for which its \
                oldest instance has been healthy. For each instance, use 'martlet unit list'.
                """)
    }
    @OptionGroup package var filter: UnitFilter
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let all = try session.clusterSnapshot(with: RecordKind.progress + [.services, .health])
            .applications
        let names = Set(try filter.names(all.map(\.name), session))
        let applications = all.filter { names.contains($0.name) }
        session.print(
            .array(applications.map(\.json)),
            or: applications.isEmpty
                ? "no applications \(all.isEmpty ? "found" : "match")" : table(applications))
    }

    private func table(_ applications: [Application]) -> String {
        var table = Table(["NAME"] + Application.columns, right: [3, 4])
        for application in applications { table.add([application.name] + application.cells) }
        return table.text
    }
}

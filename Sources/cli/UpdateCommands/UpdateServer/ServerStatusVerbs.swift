package import ArgumentParser
internal import Base
internal import ClusterQueries
package import CommandBase
internal import OmahaServer
internal import Wire

extension CommandContext {
    fileprivate func omahaDatabase() throws(CommandError) -> OmahaDatabase {
        var database = OmahaDatabase()
        try scan(OmahaKeys.all, "read the update server's state") { database.apply($0, $0.value) }
        return database
    }

    /// The rows as JSON objects, and as a table with the same names.
    fileprivate func tabulate(_ columns: [String], _ rows: [[JSON]]) -> (json: JSON, text: String) {
        var table = Table(columns.map { $0.uppercased().replacing("_", with: "-") })
        for row in rows { table.add(row.map { $0.text ?? $0.line }.map { $0.isEmpty ? "-" : $0 }) }
        return (.array(rows.map { Rendering.object(Array(zip(columns, $0))) }), table.text)
    }
}

package struct ServerStatusVerb: Verb {
    package static let examples = [
        Example("Show how far each group has come", "martlet update-server status")
    ]
    package static var configuration: CommandConfiguration {
        entry("status", "Show an application's groups, their rollouts, and its releases.")
    }

    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let (found, database) = (
            try application.find(session), try session.omahaDatabase()
        )
        let groups = session.tabulate(
            [
                "group", "channel", "version", "stages", "percent", "machines", "offered",
                "updated", "failed", "installed", "max_silence_s", "state",
            ], found.groups.map { row($0, found, database) })
        let releases = session.tabulate(
            ["release", "delta_from", "channels", "size", "file"],
            found.packages.map { package in
                let channels = found.channels.filter { $0.version == package.version }.map(\.name)
                    .joined(separator: ",")
                return [
                    .string(package.version), .string(package.baseVersion), .string(channels),
                    .integer(Int64(clamping: package.size)), .string(package.location),
                ]
            })
        let extras = session.tabulate(
            ["release", "size", "extra_file"],
            found.extraFiles.map {
                [.string($0.version), .integer(Int64(clamping: $0.size)), .string($0.location)]
            })
        let tables = [groups.text, releases.text] + (found.extraFiles.isEmpty ? [] : [extras.text])
        let others = database.applications.values.map(\.name).filter { $0 != found.name }.sorted()
        session.print(
            Rendering.object([
                ("name", .string(found.name)), ("id", .string(found.id)), ("groups", groups.json),
                ("releases", releases.json), ("extra_files", extras.json),
                ("other_applications", .array(others.map(JSON.string))),
            ]),
            or: (["application '\(found.name)' (\(found.id))"] + tables
                + (others.isEmpty ? [] : ["other applications: \(others.joined(separator: ", "))"]))
                .joined(separator: "\n\n"))
    }

    private func row(
        _ group: OmahaGroup, _ application: OmahaApplication, _ database: OmahaDatabase
    ) -> [JSON] {
        let version = application.target(of: group) ?? ""
        let record = database.stage(application.id, group.name, version) ?? OmahaStageRecord()
        let tally = database.tally(application.id, group.name, version)
        let machines = database.instances.count {
            $0.value.group == group.name && $0.key.hasPrefix(application.id + "/")
        }
        let state =
            !record.halt.isEmpty
            ? "halted: \(record.halt)"
            : group.paused ? "paused" : group.pin.isEmpty ? "active" : "pinned"
        let numbers = [
            Int(group.percent(at: record.stage)), machines, tally.offered, tally.updated,
            tally.failed, tally.installed, Int(group.maxSilence),
        ].map { JSON.integer(Int64($0)) }
        return [group.name, group.channel, version, group.stagesText].map(JSON.string) + numbers + [
            .string(state)
        ]
    }
}

package struct ServerMachinesVerb: Verb {
    package static let examples = [Example("List the clients", "martlet update-server machines")]
    package static var configuration: CommandConfiguration {
        entry(
            "machines", "List an application's clients with their versions.",
            more:
                "The time is updated at most once an hour, unless the client has installed a release. A client is forgotten after 30 days of silence."
        )
    }

    @OptionGroup package var application: ApplicationFlag
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let prefix = try application.find(session).id + "/"
        let instances = try session.omahaDatabase().instances.filter { $0.key.hasPrefix(prefix) }
            .sorted { ($0.value.alias, $0.key) < ($1.value.alias, $1.key) }
        let rows = instances.map { id, instance in
            [
                String(id.dropFirst(prefix.count)), instance.alias, instance.group,
                instance.version, instance.target, instance.stateText,
                UTC.text(seconds: instance.seen),
            ].map(JSON.string)
        }
        let list = session.tabulate(
            ["id", "alias", "group", "version", "offered", "state", "seen"], rows)
        session.print(list.json, or: rows.isEmpty ? "no client has checked in yet" : list.text)
    }
}

extension OmahaPackage {
    fileprivate var location: String { URLText.redacted(url) + name }
}

extension OmahaInstance {
    fileprivate var stateText: String {
        switch state {
        case .idle, .unrecognized: "idle"
        case .offered: "offered"
        case .downloading: "downloading"
        case .downloaded: "downloaded"
        case .installed: "installed"
        case .updated: "updated"
        case .failed: silent ? "failed (silent)" : "failed (code \(errorCode))"
        }
    }
}

package import ArgumentParser
internal import Base
internal import ClusterQueries
package import CommandBase
internal import Omaha
internal import OmahaServer
internal import Records
internal import ReleaseBundle
internal import Wire

package struct UpdateServerNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "update-server", "Manage what martlet-update-server offers to Omaha clients.",
            [
                ServerStatusVerb.self, ServerMachinesVerb.self, AddAppVerb.self,
                AddReleaseVerb.self, SetChannelVerb.self,
                SetGroupVerb.self, PinGroupVerb.self, PauseGroupVerb.self, ResumeGroupVerb.self,
                ServerRemoveVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct ApplicationFlag: ParsableArguments {
    private static let builtIn = OmahaApplication(id: Omaha.martletID, name: "martlet")

    @Option(help: ArgumentHelp("The application's name or ID.", valueName: "name")) package
        var app = "martlet"

    package init() {}

    /// The application, and the revision of its key. Martlet's own exists without being added.
    func find(_ session: CommandContext) throws(CommandError) -> (
        application: OmahaApplication, revision: Int64
    ) {
        let all = try session.omahaApplications() + [(Self.builtIn, 0)]
        guard
            let found = all.first(where: {
                $0.application.name == app || $0.application.id == Omaha.normalize(id: app)
            })
        else {
            throw .failed("application '\(app)' not found. Try 'martlet update-server add-app'")
        }
        return found
    }

    /// `change` returns what it did, for people.
    func change(
        _ session: CommandContext, _ change: (inout OmahaApplication) throws(CommandError) -> String
    ) throws(CommandError) {
        var done = ""
        try session.commit("change application '\(app)'") { () throws(CommandError) in
            var (application, revision) = try find(session)
            done = try change(&application)
            return [
                GuardedWrite(
                    key: application.key, revision: revision,
                    operation: .put(application.key, application.encoded))
            ]
        }
        session.print(Rendering.object([("result", .string(done))]), or: done.printable)
    }

    func changeGroup(
        _ name: String, _ session: CommandContext,
        _ body: (inout OmahaGroup, OmahaApplication) throws(CommandError) -> String
    ) throws(CommandError) {
        try change(session) { application throws(CommandError) in
            guard let index = application.groups.firstIndex(where: { $0.name == name }) else {
                throw .failed("group '\(name)' not found. Try 'martlet update-server status'")
            }
            let unchanged = application
            return "group '\(name)' " + (try body(&application.groups[index], unchanged))
        }
    }
}

extension CommandContext {
    func omahaApplications() throws(CommandError) -> [(
        application: OmahaApplication, revision: Int64
    )] {
        var found: [(application: OmahaApplication, revision: Int64)] = []
        try scan(OmahaKeys.applications, "read the applications") {
            if let application = try? OmahaApplication(decoding: $0.value.span) {
                found.append((application, $0.modRevision))
            }
        }
        return found
    }
}

extension OmahaApplication {
    var key: [UInt8] { OmahaKeys.applications + Array(id.utf8) }

    func requireRelease(_ version: String) throws(CommandError) {
        guard packages.contains(where: { $0.version == version && $0.baseVersion.isEmpty }) else {
            throw .failed(
                "application '\(name)' has no full package of version \(version). Try 'martlet update-server add-release'"
            )
        }
    }

    /// Names end up in keys, URLs and XML.
    static func requireName(_ name: String, of what: String) throws(CommandError) {
        guard ReleaseManifest.isValidName(name) else {
            throw .usage("\(what) must be \(ReleaseManifest.nameRule), not '\(name)'")
        }
    }
}

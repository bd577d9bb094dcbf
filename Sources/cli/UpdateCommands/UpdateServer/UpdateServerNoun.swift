package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import OmahaServer
internal import UserOperations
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
    @Option(help: ArgumentHelp("The application's name or ID.", valueName: "name")) package
        var app = "martlet"

    package init() {}

    func find(_ session: CommandContext) throws(CommandError) -> OmahaApplication {
        let stored = try session.omahaApplications()
        return try CommandError.mapping(OmahaApplication.find(app, among: stored)).application
    }

    func change(_ edit: ApplicationEdit, _ session: CommandContext) throws(CommandError) {
        let done = try OperationRunner(session).run { caller, then in
            caller.replace(
                "change application '\(app)'", below: OmahaKeys.applications,
                deciding: { pairs throws(RequestError) in try edit.apply(to: app, among: pairs) },
                then: then)
        }
        session.print(Rendering.object([("result", .string(done))]), or: done.printable)
    }
}

extension CommandContext {
    func omahaApplications() throws(CommandError) -> [OmahaApplication.Stored] {
        var pairs: [KeyValue] = []
        try scan(OmahaKeys.applications, "read the applications") { pairs.append($0) }
        return OmahaApplication.decode(pairs)
    }
}
